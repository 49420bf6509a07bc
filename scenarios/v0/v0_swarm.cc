// Swarm.V0: schedulers and executors on v0 drivers launch and kill tasks while
// all nodes have faults. The cluster's checkers judge the tasks.

#include <string>

#include "absl/strings/str_cat.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/swarms/node_faults.h"

namespace quorate::scenarios {
namespace {

sim::Plan DrawV0Plan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("v0 plan");
  sim::Plan plan = sim::NodeFaults::Draw(*random);
  plan.Add({"agents", Kind::kSize, 1 + random->Below(3), 1, 100});
  plan.Add({"launch", Kind::kWork, 100 + random->Below(600), 0, 10000});
  plan.Add({"kill-task", Kind::kWork, random->Below(200), 0, 10000});
  return plan;
}

// An agent waits for a lost executor for longer than the other tasks run.
void CheckCrashesEndNoTask(sim::World& world, sim::Cluster& cluster) {
  const auto random = world.NewRandom("agent crashes");
  cluster.framework().Launch("service", "sleep 100000");
  cluster.AwaitTask("service", "TASK_RUNNING", sim::Cluster::kLaunchBound);
  for (uint64_t left = 1 + random->Below(4); left > 0; --left) {
    for (sim::AgentNode* agent : cluster.agents()) agent->Kill();
    world.RunFor(random->Between(1ms, 2s));
    for (sim::AgentNode* agent : cluster.agents()) agent->Restart();
    world.RunFor(sim::DrawFaultDuration(*random) / 10);
  }
  world.RunFor(2min);
  cluster.AwaitSettled();
  if (cluster.framework().Ended("service")) {
    world.Fail("a task has ended because its agent crashed");
  }
}

void RunV0Swarm(sim::World& world, const sim::Plan& plan) {
  sim::ClusterOptions options = AnyElection(world);
  options.agents = static_cast<int>(plan.at("agents"));
  options.framework.has_executor = true;
  options.framework.v0 = {.scheduler = true, .executor = true};
  sim::Cluster cluster(world, options);
  cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  sim::NodeFaults faults(world, cluster, plan);
  faults.Add(cluster.masters());
  faults.Add(cluster.agents());
  faults.Add(cluster.frameworks());
  uint64_t tasks = 0;
  faults.Recur("launch", [&](io::Random& random) {
    cluster.framework().Launch(absl::StrCat("task", tasks++),
                               absl::StrCat("sleep ", random.Below(40)));
  });
  faults.Recur("kill-task", [&](io::Random& random) {
    if (tasks == 0) return;
    cluster.framework().KillTask(absl::StrCat("task", random.Below(tasks)));
  });
  faults.Run();
  cluster.AwaitService();
  cluster.AwaitSettled();
  CheckCrashesEndNoTask(world, cluster);
}

const Registration v0_swarm({"Swarm.V0", nullptr, DrawV0Plan, RunV0Swarm});

}  // namespace
}  // namespace quorate::scenarios
