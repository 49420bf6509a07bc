// Command tasks whose executor is a process of its own.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "sim/tests/agent/agent_world.h"

namespace quorate::sim {
namespace {

using mesos::v1::TaskStatus;
using std::chrono::seconds;

TEST(ExecutorProcessTest, TheEndOfAnExecutorFailsItsTask) {
  AgentWorld w(1);
  w.options.executor_processes = true;
  w.Begin();
  w.Launch("t", "sleep 100");
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_RUNNING));
  // By its container, as the kernel might when memory is short.
  std::vector<io::ContainerInfo> running;
  w.agent_process->containers().List([&](const auto& all) { running = *all; });
  ASSERT_TRUE(w.RunUntil([&] { return !running.empty(); }));
  w.agent_process->containers().Destroy(running[0].id);
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_FAILED));
  EXPECT_EQ(w.Last("t").reason(), TaskStatus::REASON_EXECUTOR_TERMINATED);
  EXPECT_EQ(w.Last("t").source(), TaskStatus::SOURCE_AGENT);
}

TEST(ExecutorProcessTest, AnExecutorThatNeverRegistersIsKilled) {
  AgentWorld w(1);
  w.options.executor_processes = true;
  class Mute final : public Program {};
  w.agent_host.containers().Register("mesos-executor", [](const auto&) {
    return [](io::Environment&) { return std::make_unique<Mute>(); };
  });
  w.Begin();
  w.Launch("t", "true");
  EXPECT_FALSE(w.AwaitState("t", mesos::v1::TASK_FAILED, seconds(59)));
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_FAILED, seconds(2)));
  EXPECT_EQ(w.Last("t").reason(),
            TaskStatus::REASON_EXECUTOR_REGISTRATION_TIMEOUT);
}

TEST(ExecutorProcessTest, WhatHappenedWhileTheAgentWasDownIsReported) {
  AgentWorld w(1);
  w.options.executor_processes = true;
  w.Begin();
  w.Launch("ends", "sleep 2");
  w.Launch("dies", "sleep 100");
  ASSERT_TRUE(w.AwaitState("ends", mesos::v1::TASK_RUNNING));
  ASSERT_TRUE(w.AwaitState("dies", mesos::v1::TASK_RUNNING));
  // An executor dies with the agent; the other one waits for it.
  std::vector<io::ContainerInfo> running;
  w.agent_process->containers().List([&](const auto& all) { running = *all; });
  ASSERT_TRUE(w.RunUntil([&] { return !running.empty(); }));
  const std::string dies =
      w.Last("dies").container_status().container_id().value();
  w.agent_process->containers().Destroy(dies);
  w.agent_process->Kill();
  w.world.RunFor(seconds(5));
  w.StartAgent();
  ASSERT_TRUE(w.AwaitState("ends", mesos::v1::TASK_FINISHED));
  ASSERT_TRUE(w.AwaitState("dies", mesos::v1::TASK_FAILED));
  EXPECT_EQ(w.Last("dies").reason(), TaskStatus::REASON_EXECUTOR_TERMINATED);
}

// A paused executor learns at the same time that its command has ended and that
// it must subscribe. The state in its subscription is older than the end.
TEST(ExecutorProcessTest, WhatEndsWhileItsExecutorSubscribesIsReported) {
  AgentWorld w(1);
  w.options.executor_processes = true;
  w.Begin();
  w.Launch("t", "sleep 5");
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_RUNNING));
  Process& executor = *w.agent_host.processes().back();
  ASSERT_NE(&executor, w.agent_process);
  w.agent_process->Kill();
  w.world.RunFor(seconds(1));
  executor.Pause();
  w.world.RunFor(seconds(6));
  w.StartAgent();
  w.world.RunFor(seconds(1));
  executor.Resume();
  EXPECT_TRUE(w.AwaitState("t", mesos::v1::TASK_FINISHED));
}

TEST(ExecutorProcessTest, AnExecutorThatDoesNotComeBackIsGivenUp) {
  AgentWorld w(1);
  w.options.executor_processes = true;
  w.Begin();
  w.Launch("t", "sleep 1000");
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_RUNNING));
  // It cannot reach an agent that has moved.
  w.agent_process->Kill();
  w.options.bind.port = 6000;
  w.StartAgent();
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_FAILED));
  EXPECT_EQ(w.Last("t").reason(),
            TaskStatus::REASON_EXECUTOR_REREGISTRATION_TIMEOUT);
}

}  // namespace
}  // namespace quorate::sim
