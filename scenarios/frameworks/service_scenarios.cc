// What frameworks that keep services and jobs running get from a cluster.

#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"
#include "sim/workloads/service_framework.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::Cluster;
using sim::MasterNode;
using sim::ServiceFramework;

}  // namespace

// One agent after the other is lost, with what it runs or only out of reach:
// each time the others get as many instances as are missing. Those that come
// back are too many, and go.
SCENARIO(Services, KeepTheirCountWhileAgentsAreLostInTurn) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 3, .network = DrawNetwork(world)});
  auto random = world.NewRandom("story");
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

// A job is due at any time, also while nobody leads: it runs when another
// master does, late, but not too late. Instances do not notice.
SCENARIO(Services, NoJobIsSkippedWhenTheLeaderDies) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom("story");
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
