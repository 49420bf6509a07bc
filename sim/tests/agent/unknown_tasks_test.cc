// What an agent says of tasks that it does not know, or is done with; also when
// their ids are used again.

#include <gtest/gtest.h>

#include "sim/tests/agent/agent_world.h"

namespace quorate::sim {
namespace {

using mesos::v1::TaskStatus;
using std::chrono::minutes;
using std::chrono::seconds;

// The master believes that the task is there.
void Reconcile(AgentWorld& w, const std::string& task_id) {
  wire::AgentMessage message;
  wire::ReconcileTasks& reconcile = *message.mutable_reconcile_tasks();
  *reconcile.mutable_term() = w.master().Term();
  *reconcile.mutable_framework_info() = w.Framework();
  reconcile.add_task_ids()->set_value(task_id);
  w.master().Send(message);
}

TEST(UnknownTasksTest, AnswersForTasksThatItDoesNotKnow) {
  AgentWorld w(1);
  w.Begin();
  Reconcile(w, "unknown");
  ASSERT_TRUE(w.AwaitState("unknown", mesos::v1::TASK_DROPPED));
  EXPECT_EQ(w.Last("unknown").reason(), TaskStatus::REASON_RECONCILIATION);
}

// These updates would never be acknowledged.
TEST(UnknownTasksTest, UpdatesOfAFrameworkThatIsShutDownAreGivenUp) {
  AgentWorld w(1);
  w.script.acknowledges = false;
  w.Begin();
  // The framework has no executor here.
  Reconcile(w, "unknown");
  ASSERT_TRUE(w.AwaitState("unknown", mesos::v1::TASK_DROPPED));
  wire::AgentMessage message;
  *message.mutable_shutdown_framework()->mutable_term() = w.master().Term();
  message.mutable_shutdown_framework()->mutable_framework_id()->set_value(
      "framework-1");
  w.master().Send(message);
  w.world.RunFor(std::chrono::hours(1));
  EXPECT_EQ(w.script.repetitions, 0);
}

// The old answer may be on its way: the framework would take it for the end of
// the new task.
TEST(UnknownTasksTest, AnIdIsRefusedUntilItsFormerEndIsAcknowledged) {
  AgentWorld w(1);
  w.script.acknowledges = false;
  w.Begin();
  Reconcile(w, "t");
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_DROPPED));
  w.Launch("t", "sleep 1000");
  ASSERT_TRUE(w.RunUntil([&] { return w.States("t").size() == 2; }));
  EXPECT_EQ(w.Last("t").state(), mesos::v1::TASK_DROPPED);
  EXPECT_TRUE(w.agent()->view().tasks.empty());
  w.script.acknowledges = true;
  w.world.RunFor(seconds(15));
  w.Launch("t", "sleep 1000");
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_RUNNING));
}

// The end of task "t" is acknowledged, and the disk takes half a minute to keep
// that.
void AcknowledgeOnASlowDisk(AgentWorld& w) {
  w.Begin();
  w.Launch("t", "sleep 1");
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_RUNNING));
  w.world.RunFor(std::chrono::milliseconds(500));
  w.script.acknowledges = false;
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_FINISHED));
  w.agent_host.SetDiskStall(seconds(30));
  w.script.acknowledges = true;
  ASSERT_TRUE(w.RunUntil([&] { return w.script.repetitions == 1; }));
  w.world.RunFor(std::chrono::milliseconds(100));
  ASSERT_EQ(w.agent()->view().tasks.size(), 1u);
}

// The next master would wait for an acknowledgement that is never resent.
TEST(UnknownTasksTest, ATaskWhoseEndIsAcknowledgedIsNotListed) {
  AgentWorld w(1);
  AcknowledgeOnASlowDisk(w);
  w.master_process->Kill();
  w.StartMaster();
  ASSERT_TRUE(w.RunUntil(
      [&] { return w.script.received.back().has_reregister_agent(); }));
  EXPECT_EQ(w.agent()->view().tasks.size(), 1u);
  EXPECT_EQ(w.script.received.back().reregister_agent().tasks_size(), 0);
  // It can only mean another task of that id, whose launch was lost.
  ASSERT_TRUE(w.AwaitRegistered());
  Reconcile(w, "t");
  EXPECT_TRUE(w.AwaitState("t", mesos::v1::TASK_DROPPED, seconds(5)));
}

TEST(UnknownTasksTest, AnIdIsRefusedUntilItsFormerEndIsDurable) {
  AgentWorld w(1);
  AcknowledgeOnASlowDisk(w);
  const size_t former = w.script.updates.size();
  for (size_t refused = 1; refused <= 2; ++refused) {
    w.Launch("t", "sleep 1000");
    w.world.RunFor(seconds(1));
    ASSERT_EQ(w.script.updates.size(), former + refused);
    EXPECT_EQ(w.Last("t").state(), mesos::v1::TASK_DROPPED);
    // That is the state of the former task.
    EXPECT_FALSE(w.script.received.back().status_update().has_latest_state());
  }
  w.agent_host.SetDiskStall({});
  w.world.RunFor(minutes(2));
  ASSERT_TRUE(w.agent_process->alive());
  w.Launch("t", "sleep 1000");
  w.world.RunFor(seconds(5));
  EXPECT_EQ(w.Last("t").state(), mesos::v1::TASK_RUNNING);
}

}  // namespace
}  // namespace quorate::sim
