// Command tasks without an executor process, while their agent is down.

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "core/agent/command_tasks/stand_in_keeper.h"
#include "core/agent/state/model.h"
#include "sim/tests/executor/executor_world.h"

namespace quorate::sim {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

constexpr char kNeedsFile[] = R"("health_check":{"delay_seconds":1,
    "interval_seconds":10,"grace_period_seconds":0,"consecutive_failures":3,
    "command":{"value":"test -e /tmp/ok"}})";
constexpr char kOneMinuteOfGrace[] =
    R"("kill_policy":{"grace_period":{"nanoseconds":60000000000}})";

class StandInTest : public ::testing::Test {
 protected:
  StandInTest() { w.Begin(); }

  // The id of the running stand-in, or "".
  std::string StandInId() {
    std::string id;
    for (const auto& container : w.agent_host.containers().Running()) {
      if (!agent::IsStandIn(container.id)) continue;
      EXPECT_EQ(id, "");
      id = container.id;
    }
    return id;
  }

  bool Runs(const std::string& task) {
    return w.agent_host.containers()
        .LimitsOf(w.Last(task).container_status().container_id().value())
        .ok();
  }

  void KillAgent() {
    w.world.RunFor(seconds(1));
    w.agent_process->Kill();
  }

  void ExpectNothingLeft() {
    w.world.RunFor(seconds(5));
    EXPECT_TRUE(w.agent_host.containers().Running().empty());
    EXPECT_TRUE(w.agent_host.containers().unreaped().empty());
    EXPECT_EQ(w.ReadTree("/work/meta/running"), "");
  }

  ExecutorWorld w;
};

TEST_F(StandInTest, ThereIsOneWhileTasksRun) {
  EXPECT_EQ(StandInId(), "");
  w.Run(MakeTask("a", "sleep 20"));
  w.Run(MakeTask("b", "sleep 30"));
  ASSERT_HISTORY("b", "STARTING RUNNING");
  EXPECT_EQ(w.agent_host.containers().Running().size(), 3u);
  const std::string first = StandInId();
  w.agent_process->containers().Destroy(first);
  w.world.RunFor(seconds(2));
  const std::string second = StandInId();
  EXPECT_TRUE(!second.empty() && second != first);
  // Each agent starts its own, so an upgrade replaces it.
  KillAgent();
  w.StartAgent();
  w.world.RunFor(seconds(2));
  EXPECT_TRUE(!StandInId().empty() && StandInId() != second);
  ASSERT_HISTORY("a", "STARTING RUNNING FINISHED");
  ASSERT_HISTORY("b", "STARTING RUNNING FINISHED");
  ExpectNothingLeft();
}

TEST_F(StandInTest, ExitStatusesOutliveTheAgentAndTheStandIn) {
  w.Run(MakeTask("t", "sleep 10; exit 7"));
  w.Run(MakeTask("in-time", "sleep 10",
                 R"("max_completion_time":{"nanoseconds":20000000000})"));
  ASSERT_HISTORY("in-time", "STARTING RUNNING");
  w.world.RunFor(seconds(1));
  w.agent_host.processes().back()->Kill();
  w.agent_process->Kill();
  w.world.RunFor(minutes(1));
  w.StartAgent();
  ASSERT_HISTORY("t", "STARTING RUNNING FAILED");
  EXPECT_EQ(w.Last("t").message(), "Command exited with status 7");
  ASSERT_HISTORY("in-time", "STARTING RUNNING FINISHED");
  ExpectNothingLeft();
}

TEST_F(StandInTest, ATaskThatHasExitedIsNotRestoredAsRunning) {
  w.Run(MakeTask("t", "sleep 10"));
  ASSERT_HISTORY("t", "STARTING RUNNING");
  KillAgent();
  w.world.RunFor(minutes(1));
  w.StartAgent();
  const agent::Executor* restored = nullptr;
  ASSERT_TRUE(w.RunUntil([&] {
    if (w.agent())
      restored = w.agent()->workload().FindExecutor("framework-1", "t");
    return restored != nullptr;
  }));
  EXPECT_NE(restored->state, agent::Executor::State::kRunning);
  ASSERT_HISTORY("t", "STARTING RUNNING FINISHED");
}

TEST_F(StandInTest, ItContinuesTheCountOfFailuresAndKills) {
  w.WriteFile("/tmp/ok", "");
  w.Run(MakeTask("t", "sleep 1000", kNeedsFile));
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+");
  w.RemoveFile("/tmp/ok");
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+ RUNNING- RUNNING-");
  KillAgent();
  w.world.RunFor(seconds(10));
  EXPECT_TRUE(w.agent_host.containers().Running().empty());
  w.StartAgent();
  ASSERT_HISTORY(
      "t", "STARTING RUNNING RUNNING+ RUNNING- RUNNING- KILLING- KILLED-");
  EXPECT_TRUE(absl::StrContains(w.Last("t").message(),
                                "(consecutive failures: 3). Command term"));
  ExpectNothingLeft();
}

TEST_F(StandInTest, DeadlinesHoldAcrossRestarts) {
  w.Run(MakeTask("killed", "trap '' TERM; sleep 1000", kOneMinuteOfGrace));
  w.Run(MakeTask("late", "sleep 1000",
                 R"("max_completion_time":{"nanoseconds":60000000000})"));
  ASSERT_HISTORY("late", "STARTING RUNNING");
  w.Kill("killed");
  KillAgent();
  w.world.RunFor(seconds(20));
  w.StartAgent();
  w.world.RunFor(seconds(20));
  KillAgent();
  w.world.RunFor(seconds(15));
  EXPECT_TRUE(Runs("killed") && Runs("late"));
  w.world.RunFor(seconds(5));
  EXPECT_FALSE(Runs("killed") || Runs("late"));
  w.StartAgent();
  ASSERT_HISTORY("killed", "STARTING RUNNING KILLING KILLED");
  ASSERT_HISTORY("late", "STARTING RUNNING KILLING FAILED");
  EXPECT_EQ(w.Last("late").reason(),
            mesos::v1::TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED);
}

TEST_F(StandInTest, TasksEndIfTheirAgentStaysAway) {
  w.Run(MakeTask("t", "sleep 10000"));
  ASSERT_HISTORY("t", "STARTING RUNNING");
  KillAgent();
  w.world.RunFor(w.options.recovery_timeout - seconds(1));
  EXPECT_TRUE(Runs("t"));
  w.world.RunFor(seconds(2));
  EXPECT_TRUE(w.agent_host.containers().Running().empty());
  w.StartAgent();
  ASSERT_HISTORY("t", "STARTING RUNNING FAILED");
  EXPECT_TRUE(absl::StrContains(w.Last("t").message(), "--recovery_timeout"));
  ExpectNothingLeft();
}

TEST_F(StandInTest, TasksWithoutCheckpointsEndWithTheirAgent) {
  w.checkpoint = false;
  w.Run(MakeTask("t", "sleep 1000"));
  ASSERT_HISTORY("t", "STARTING RUNNING");
  KillAgent();
  w.world.RunFor(seconds(1));
  EXPECT_TRUE(w.agent_host.containers().Running().empty());
  w.StartAgent();
  ExpectNothingLeft();
}

TEST_F(StandInTest, ALostRecordLosesNoTask) {
  w.WriteFile("/tmp/ok", "");
  w.Run(MakeTask("t", "sleep 100", kNeedsFile));
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+");
  KillAgent();
  w.WriteFile("/work/meta/running/" +
                  w.Last("t").container_status().container_id().value(),
              "damaged");
  w.StartAgent();
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_FINISHED, minutes(2)));
  EXPECT_EQ(w.History("t"), "STARTING RUNNING RUNNING+ FINISHED");
}

TEST_F(StandInTest, TasksKeepTheirKindOfExecutorWhenTheFlagChanges) {
  for (const char* id : {"in-agent", "process", "last"}) {
    w.Run(MakeTask(id, "sleep 1000"));
    ASSERT_HISTORY(id, "STARTING RUNNING");
    KillAgent();
    w.options.executor_processes = !w.options.executor_processes;
    w.StartAgent();
    ASSERT_TRUE(w.AwaitRegistered());
  }
  w.world.RunFor(seconds(5));
  // Three tasks, one executor and the stand-in.
  EXPECT_EQ(w.agent_host.containers().Running().size(), 5u);
  for (const char* id : {"in-agent", "process", "last"}) {
    w.Kill(id);
    ASSERT_HISTORY(id, "STARTING RUNNING KILLING KILLED");
  }
  ExpectNothingLeft();
}

}  // namespace
}  // namespace quorate::sim
