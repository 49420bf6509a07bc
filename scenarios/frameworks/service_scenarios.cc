// Guarantees for frameworks that run services and periodic jobs.

#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"
#include "sim/cluster/service_framework.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::Cluster;
using sim::MasterNode;
using sim::ServiceFramework;

}  // namespace

// The agents die or are partitioned in turn. Each time, the missing instances
// are relaunched on other agents. Surplus instances that return are killed.
SCENARIO(Services, KeepTheirCountWhileAgentsAreLostInTurn) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 3, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  ServiceFramework services(world, c, {.instances = 5});
  services.AwaitInstances(60s);
  for (AgentNode* agent : c.agents()) {
    if (random->Below(2) == 0) {
      agent->LosePower();
    } else {
      c.Cut({*agent}, c.Others(*agent));
    }
    world.RunFor(random->Between(100s, 200s));
    services.AwaitInstances(60s);
    c.Heal();
    agent->Restart();
    c.AwaitRegistered(90s);
  }
  c.AwaitSettled();
  services.AwaitOrder();
}

// A job that becomes due while no master leads runs after the failover, with a
// bounded delay. Service instances are not disturbed.
SCENARIO(Services, NoJobIsSkippedWhenTheLeaderDies) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  ServiceFramework services(world, c, {.interval = 10s, .epsilon = 90s});
  services.AwaitInstances(60s);
  services.Insist();
  world.RunFor(random->Between(10s, 30s));
  MasterNode& old = c.AwaitLeader(60s);
  old.Kill();
  c.AwaitLeaderOtherThan(old, 60s);
  services.AwaitJobs(20);
}

}  // namespace quorate::scenarios
