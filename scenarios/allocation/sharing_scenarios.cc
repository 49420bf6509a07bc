// How frameworks share a cluster: weights, guarantees and limits of roles.

#include <string>

#include "scenarios/scenario.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

using sim::Cluster;
using sim::FrameworkNode;

// Two roles with one framework each. A task takes one CPU; an agent has four.
sim::ClusterOptions TwoRoles(int agents) {
  sim::ClusterOptions options{.masters = 1, .quorum = 1, .agents = agents};
  options.frameworks = 2;
  options.framework.task = "cpus:1;mem:32";
  options.roles = {"eng", "ops"};
  return options;
}

void LaunchMany(FrameworkNode& framework, int count, const char* command) {
  for (int i = 0; i < count; ++i) {
    framework.Launch(absl::StrCat(framework.name(), "-", i), command);
  }
}

}  // namespace

// Two roles that could each use the whole cluster get shares in proportion to
// their weights.
SCENARIO(Sharing, FollowsTheWeights) {
  Cluster c(world, TwoRoles(4));
  c.AwaitRegistered(60s);
  const auto weight = c.console().SetWeight("eng", 3);
  EXPECT_SOON(weight->status == 200, 30s);
  FrameworkNode& eng = *c.frameworks()[0];
  FrameworkNode& ops = *c.frameworks()[1];
  constexpr int kTasks = 200;
  LaunchMany(eng, kTasks, "sleep 20");
  LaunchMany(ops, kTasks, "sleep 20");
  EXPECT_SOON(eng.Waiting() <= kTasks - 100, 300s);
  const int launched = kTasks - ops.Waiting();
  EXPECT_NOW(launched >= 20);
  EXPECT_NOW(launched <= 50);
  EXPECT_NOW(c.checks().fair_shares().compared() > 0);
}

// Three of eight CPUs are guaranteed to an idle role, so the other role gets
// five. The first role gets its CPUs when it wants them, and never more than
// its limit.
SCENARIO(Quota, IsHeldBackForItsRoleAndNotExceeded) {
  Cluster c(world, TwoRoles(2));
  c.AwaitRegistered(60s);
  const auto quota = c.console().SetQuota("eng", {.guarantee = 3, .limit = 6});
  EXPECT_SOON(quota->status == 200, 30s);
  FrameworkNode& eng = *c.frameworks()[0];
  FrameworkNode& ops = *c.frameworks()[1];
  LaunchMany(ops, 10, "sleep 1000");
  EXPECT_SOON(ops.Waiting() == 5, 60s);
  world.RunFor(30s);
  EXPECT_NOW(ops.Waiting() == 5);
  LaunchMany(eng, 10, "sleep 1000");
  EXPECT_SOON(eng.Waiting() == 7, 60s);
  for (int i = 0; i < 10; ++i) ops.KillTask(absl::StrCat(ops.name(), "-", i));
  EXPECT_SOON(eng.Waiting() == 4, 60s);
  world.RunFor(30s);
  EXPECT_NOW(eng.Waiting() == 4);
}

}  // namespace quorate::scenarios
