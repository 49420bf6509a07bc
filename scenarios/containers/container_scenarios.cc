// Limits, failed launches and agent crashes. AwaitSettled includes the check
// that no container leaks.

#include <functional>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/agent/state/model.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"
#include "sim/cluster/agent_disks.h"
#include "sim/cluster/workloads/holding_step.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

using mesos::v1::TaskStatus;
using sim::AgentNode;
using sim::Cluster;
using Stage = agent::LaunchStep::Stage;

// Gives the cluster's only agent limits and three slow steps.
AgentNode& ConfigureAgent(Cluster& c, double step_failure = 0) {
  AgentNode& node = *c.agents().front();
  node.process()->Terminate();
  node.ChangeFlags([&](agent::AgentOptions& options) {
    options.isolation.memory = true;
    options.isolation.disk = options.isolation.enforce_disk_quota = true;
    for (const auto& [stage, resource] :
         {std::pair(Stage::kFetch, "download"),
          std::pair(Stage::kImage, "rootfs"),
          std::pair(Stage::kNetwork, "address")}) {
      options.launch_steps.push_back(sim::HoldingStep(
          node.containers(), {.stage = stage,
                              .resource = resource,
                              .failure = step_failure,
                              .overlaps = stage == Stage::kNetwork}));
    }
  });
  node.Restart();
  c.AwaitRegistered(60s);
  return node;
}

const agent::Task* FindTask(Cluster& c, const std::string& id) {
  const agent::Agent* agent = c.agents().front()->role();
  if (agent == nullptr) return nullptr;
  return agent->workload().FindTask(c.framework().id(), id).task;
}

// The terminal status that the agent has for a task that it is expected to end.
TaskStatus AwaitEnd(sim::World& world, Cluster& c, const std::string& id) {
  TaskStatus end;
  world.RunUntil(
      [&] {
        const agent::Task* task = FindTask(c, id);
        if (task == nullptr || task->phase != agent::Task::Phase::kTerminated) {
          return false;
        }
        end = *task->statuses.back();
        return true;
      },
      120s);
  return end;
}

void LaunchToBeKilled(Cluster& c, const std::string& id,
                      const std::string& script) {
  c.framework().Launch(id, script);
  c.AwaitTask(id, "TASK_RUNNING", 60s);
  c.checks().task_truth().KillWanted(c.framework().id(), id);
}

// Launches tasks, and kills the agent after its first, second, ... callback for
// each, until `is_over` says that the kill has come after everything.
void CrashAtEveryTurn(sim::World& world, Cluster& c,
                      const std::function<bool(const std::string&)>& is_over) {
  AgentNode& agent = *c.agents().front();
  bool over = false;
  for (uint64_t turns = 0; !over && !world.failure(); ++turns) {
    const std::string id = absl::StrCat("task", turns);
    c.framework().Launch(id, "sleep 0.1");
    EXPECT_SOON(FindTask(c, id) != nullptr || c.framework().Ended(id), 120s);
    const sim::Process& process = *agent.process();
    const uint64_t last = process.turns() + turns;
    EXPECT_SOON(process.turns() >= last || !process.alive(), 120s);
    over = is_over(id);
    agent.Kill();
    agent.Restart();
    EXPECT_SOON(c.framework().Ended(id), 120s);
    c.AwaitRegistered(120s);
    c.AwaitSettled();
  }
}

}  // namespace

// A task that outgrows its memory fails with the reason and the figures,
// whether its executor or the agent notices first. Its neighbour is unharmed.
SCENARIO(Containers, OutOfMemoryEndsOnlyTheGreedyTask) {
  Cluster c(world, AnyElection(world));
  ConfigureAgent(c);
  c.framework().Launch("modest", "allocate 60; sleep 1000000");
  c.AwaitTask("modest", "TASK_RUNNING", 60s);
  LaunchToBeKilled(c, "greedy", "sleep 20; allocate 600; sleep 1000000");
  const TaskStatus end = AwaitEnd(world, c, "greedy");
  EXPECT_NOW(end.reason() == TaskStatus::REASON_CONTAINER_LIMITATION_MEMORY);
  EXPECT_NOW(end.message() ==
             "Memory limit exceeded: Requested: 64MB Maximum Used: 64MB");
  c.AwaitTask("greedy", "TASK_FAILED", 60s);
  c.AwaitSettled();
  EXPECT_NOW(!c.framework().Ended("modest"));
}

// The disk quota is enforced again for a task that a restarted agent recovers.
SCENARIO(Containers, DiskQuotaHoldsAfterAnAgentRestart) {
  sim::ClusterOptions options = AnyElection(world);
  options.framework.task = "cpus:0.1;mem:32;disk:1";
  Cluster c(world, options);
  AgentNode& agent = ConfigureAgent(c);
  LaunchToBeKilled(c, "hoarder", "sleep 30; fill 2 data; sleep 1000000");
  agent.Kill();
  agent.Restart();
  const TaskStatus end = AwaitEnd(world, c, "hoarder");
  EXPECT_NOW(end.reason() == TaskStatus::REASON_CONTAINER_LIMITATION_DISK);
  c.AwaitTask("hoarder", "TASK_FAILED", 60s);
  c.AwaitSettled();
}

// Steps fail, and tasks are killed while their steps run. Every task ends, and
// whatever its steps had acquired is released.
SCENARIO(Containers, FailedAndCancelledLaunchesAreUndone) {
  auto random = world.NewRandom(kScenarioStream);
  Cluster c(world, AnyElection(world));
  ConfigureAgent(c, /*step_failure=*/0.25);
  for (int i = 0; i < 20; ++i) {
    const std::string id = absl::StrCat("task", i);
    c.framework().Launch(id, "sleep 1");
    EXPECT_SOON(FindTask(c, id) != nullptr || c.framework().Ended(id), 120s);
    world.RunFor(random->Between(0ms, 200ms));
    if (i % 2 == 0) c.framework().KillTask(id);
    EXPECT_SOON(c.framework().Ended(id), 120s);
  }
  c.AwaitSettled();
}

// The agent crashes at every point between a task's arrival and the cleanup of
// its container. The task runs at most once and ends, and nothing leaks.
SCENARIO(Containers, AgentCrashesAtEveryLaunchStep) {
  Cluster c(world, AnyElection(world));
  AgentNode& agent = ConfigureAgent(c);
  CrashAtEveryTurn(world, c, [&](const std::string& id) {
    return c.framework().Ended(id) && agent.containers().held().empty();
  });
}

// An agent that has lost its checkpoints destroys the containers that it finds,
// and releases what they held.
SCENARIO(Containers, OrphansAreDestroyedAndReleased) {
  Cluster c(world, AnyElection(world));
  AgentNode& agent = ConfigureAgent(c);
  LaunchToBeKilled(c, "orphan", "trap '' TERM; sleep 1000000");
  agent.Kill();
  WipeDisk(c, agent);
  agent.Restart();
  EXPECT_SOON(c.framework().Ended("orphan"), 120s);
  c.AwaitRegistered(120s);
  c.AwaitSettled();
  EXPECT_NOW(agent.containers().held().empty());
}

}  // namespace quorate::scenarios
