// Health checks, checks and kill policies of command tasks.

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/tests/executor/executor_world.h"

namespace quorate::sim {
namespace {

using mesos::v1::TaskStatus;
using std::chrono::hours;
using std::chrono::seconds;

constexpr char kFileProbe[] = R"("command":{"value":"test -e /tmp/ok"})";

std::string HealthCheck(const std::string& probe, int failures = 2,
                        int grace_seconds = 0) {
  return absl::StrCat(R"("health_check":{"delay_seconds":1,
      "interval_seconds":1,"timeout_seconds":2,"consecutive_failures":)",
                      failures, R"(,"grace_period_seconds":)", grace_seconds,
                      ",", probe, "}");
}

// The parameter says whether each task has an executor process.
class ChecksTest : public ::testing::TestWithParam<bool> {
 protected:
  ChecksTest() {
    w.options.executor_processes = GetParam();
    w.Begin();
  }
  ExecutorWorld w;
};

INSTANTIATE_TEST_SUITE_P(BothExecutors, ChecksTest, ::testing::Bool());

TEST_P(ChecksTest, KillsATaskAfterConsecutiveFailures) {
  w.WriteFile("/tmp/ok", "");
  w.Run(MakeTask("t", "sleep 1000", HealthCheck(kFileProbe)));
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+");
  EXPECT_EQ(w.Last("t").reason(),
            TaskStatus::REASON_TASK_HEALTH_CHECK_STATUS_UPDATED);
  w.world.RunFor(seconds(30));
  // One failure does not kill, and a success resets the count.
  w.RemoveFile("/tmp/ok");
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+ RUNNING-");
  w.WriteFile("/tmp/ok", "");
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+ RUNNING- RUNNING+");
  w.RemoveFile("/tmp/ok");
  ASSERT_HISTORY("t",
                 "STARTING RUNNING RUNNING+ RUNNING- RUNNING+ RUNNING- "
                 "RUNNING- KILLING- KILLED-");
  EXPECT_EQ(w.Last("t").message(),
            "COMMAND health check failed: the command exited with status 1 "
            "(consecutive failures: 2). Command terminated with signal "
            "Terminated");
}

TEST_P(ChecksTest, TheGracePeriodEndsWithTimeOrTheFirstSuccess) {
  w.Run(MakeTask("never", "sleep 1000",
                 HealthCheck(R"("command":{"value":"false"})", 1, 60)));
  w.Run(MakeTask("once", "touch ok; sleep 5; rm ok; sleep 1000",
                 HealthCheck(R"("command":{"value":"test -e ok"})", 1, 60)));
  w.world.RunFor(seconds(55));
  EXPECT_EQ(w.History("never"), "STARTING RUNNING");
  EXPECT_EQ(w.History("once"),
            "STARTING RUNNING RUNNING+ RUNNING- KILLING- KILLED-");
  ASSERT_HISTORY("never", "STARTING RUNNING RUNNING- KILLING- KILLED-");
}

TEST_P(ChecksTest, ZeroFailuresNeverKillsAndFallsSilent) {
  w.Run(MakeTask("t", "sleep 1000", HealthCheck(kFileProbe, 0)));
  w.world.RunFor(seconds(100));
  EXPECT_EQ(w.States("t").size(), 12u);
  w.WriteFile("/tmp/ok", "");
  EXPECT_TRUE(w.RunUntil([&] { return w.Last("t").healthy(); }));
}

TEST_P(ChecksTest, AHangingCommandTimesOutAndIsKilled) {
  w.Run(MakeTask("t", "sleep 1000",
                 HealthCheck(R"("command":{"value":"sleep 500"})", 0)));
  // The task's command ends after this function, with its host.
  const auto ended = std::make_shared<int>(0);
  w.agent_host.containers().on_command_ended = [=](auto&&...) { ++*ended; };
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING- RUNNING-");
  EXPECT_EQ(w.Last("t").message(),
            "COMMAND health check failed: timed out after 2 s");
  EXPECT_EQ(*ended, 2);
}

TEST_P(ChecksTest, HttpIsHealthyFrom200To399) {
  int status = 302;
  w.Serve(8080, &status);
  w.Run(MakeTask("t", "sleep 1000",
                 HealthCheck(R"("http":{"port":8080,"path":"/ping"})", 9)));
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+");
  status = 400;
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+ RUNNING-");
  EXPECT_EQ(w.Last("t").message(), "HTTP health check failed: status 400");
  status = 0;
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+ RUNNING- RUNNING-");
  EXPECT_TRUE(absl::StrContains(w.Last("t").message(), "timed out"));
}

TEST_P(ChecksTest, AWrongPathIsReportedOnceWithinTheGracePeriod) {
  const int status = 404;
  w.Serve(8080, &status);
  w.Run(MakeTask("t", "sleep 1000",
                 HealthCheck(R"("http":{"port":8080,"path":"/no"})", 1, 300)));
  w.world.RunFor(seconds(60));
  EXPECT_EQ(w.History("t"), "STARTING RUNNING RUNNING");
  EXPECT_EQ(w.Last("t").message(), "HTTP health check failed: status 404");
}

TEST_P(ChecksTest, TcpIsHealthyWhileThePortIsOpen) {
  const int status = 0;
  Process& server = w.Serve(8080, &status);
  w.Run(MakeTask("t", "sleep 1000", HealthCheck(R"("tcp":{"port":8080})", 1)));
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+");
  server.Kill();
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+ RUNNING- KILLING- KILLED-");
}

TEST_P(ChecksTest, ACheckReportsChangesAndNeverKills) {
  w.Run(MakeTask("t", "sleep 1000", R"("check":{"type":"HTTP",
      "http":{"port":8080},"delay_seconds":1,"interval_seconds":1})"));
  w.world.RunFor(seconds(30));
  EXPECT_EQ(w.History("t"), "STARTING RUNNING");
  EXPECT_EQ(w.Last("t").check_status().ShortDebugString(),
            "type: HTTP http { }");
  const int status = 503;
  w.Serve(8080, &status);
  w.world.RunFor(seconds(30));
  EXPECT_EQ(w.History("t"), "STARTING RUNNING RUNNING");
  EXPECT_EQ(w.Last("t").check_status().http().status_code(), 503u);
  EXPECT_EQ(w.Last("t").reason(), TaskStatus::REASON_TASK_CHECK_STATUS_UPDATED);
}

TEST_P(ChecksTest, ResultsDoNotPileUpWhileTheAgentIsDown) {
  w.Run(MakeTask("t", "sleep 1000", HealthCheck(kFileProbe, 1000, 10)));
  ASSERT_HISTORY("t", "STARTING RUNNING");
  w.world.RunFor(seconds(1));
  w.agent_process->Kill();
  w.world.RunFor(seconds(100));
  w.WriteFile("/tmp/ok", "");
  w.world.RunFor(seconds(5));
  w.StartAgent();
  // An executor's process has sent its first result before it holds one back.
  ASSERT_HISTORY("t", GetParam() ? "STARTING RUNNING RUNNING- RUNNING+"
                                 : "STARTING RUNNING RUNNING+");
}

// The agent holds at most 1,000 updates of a task for an absent framework.
TEST_P(ChecksTest, AFullQueueAtTheAgentDoesNotEndTheTask) {
  w.checkpoint = false;
  w.script.acknowledges = false;
  w.Run(MakeTask("t", "sleep 100000", HealthCheck(kFileProbe, 100000)));
  w.world.RunFor(seconds(1200));
  w.WriteFile("/tmp/ok", "");
  w.script.acknowledges = true;
  ASSERT_TRUE(
      w.RunUntil([&] { return w.script.updates.back().healthy(); }, hours(1)));
  EXPECT_EQ(w.Last("t").state(), mesos::v1::TASK_RUNNING);
  EXPECT_LT(w.States("t").size(), 1010u);
}

TEST_P(ChecksTest, MaxCompletionTimeOfZeroIsNoLimit) {
  w.Run(MakeTask("zero", "sleep 10",
                 R"("max_completion_time":{"nanoseconds":0})"));
  w.Run(
      MakeTask("huge", "sleep 10",
               R"("max_completion_time":{"nanoseconds":9223372036854775807})"));
  w.Run(MakeTask("short", "sleep 10",
                 R"("max_completion_time":{"nanoseconds":1000000000})"));
  ASSERT_HISTORY("zero", "STARTING RUNNING FINISHED");
  ASSERT_HISTORY("huge", "STARTING RUNNING FINISHED");
  ASSERT_HISTORY("short", "STARTING RUNNING KILLING FAILED");
  EXPECT_EQ(w.Last("short").reason(),
            TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED);
}

TEST_P(ChecksTest, TheKillPolicyOutlastsTheShutdownGracePeriod) {
  w.Run(MakeTask(
      "t", "trap '' TERM; sleep 1000",
      R"("kill_policy":{"grace_period":{"nanoseconds":60000000000}})"));
  ASSERT_HISTORY("t", "STARTING RUNNING");
  w.ShutDownFramework();
  w.world.RunFor(seconds(59));
  EXPECT_EQ(w.agent_host.containers().Running().size(), 2u);
  w.world.RunFor(seconds(4));
  EXPECT_EQ(w.agent_host.containers().Running().size(), 0u);
}

TEST_P(ChecksTest, WhatCannotRunFailsWithAMessage) {
  w.Run(MakeTask("empty", ""));
  w.Run(MakeTask("ipv6", "true",
                 HealthCheck(R"("tcp":{"port":1,"protocol":"IPv6"})")));
  ASSERT_TRUE(w.AwaitState("empty", mesos::v1::TASK_FAILED));
  EXPECT_TRUE(absl::StrContains(w.Last("empty").message(), "command.value"));
  ASSERT_TRUE(w.AwaitState("ipv6", mesos::v1::TASK_FAILED));
  EXPECT_TRUE(absl::StrContains(w.Last("ipv6").message(), "IPv6"));
  EXPECT_TRUE(w.commands.empty());
}

TEST_P(ChecksTest, AStallOfTheAgentFailsNoTaskAndNoCheck) {
  w.Run(MakeTask("checked", "sleep 20",
                 HealthCheck(R"("command":{"value":"sleep 1"})", 1)));
  w.Run(MakeTask("t", "sleep 4",
                 R"("max_completion_time":{"nanoseconds":5000000000})"));
  ASSERT_HISTORY("t", "STARTING RUNNING");
  w.world.RunFor(std::chrono::milliseconds(1500));  // A check is running.
  w.agent_process->Pause();
  w.world.RunFor(seconds(7));
  w.agent_process->Resume();
  ASSERT_HISTORY("t", "STARTING RUNNING FINISHED");
  ASSERT_TRUE(w.AwaitState("checked", mesos::v1::TASK_FINISHED));
}

}  // namespace
}  // namespace quorate::sim
