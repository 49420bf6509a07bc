// Uses each header and name that the manual of 3.5 shows for the simulator and
// the log, as a user's file would. Do not adapt it to a renaming.

#include <type_traits>

#include "core/log/log_node.h"
#include "scenarios/scenario.h"
#include "sim/cluster.h"
#include "sim/log_cluster.h"

namespace quorate::scenarios {
namespace {

static_assert(std::is_destructible_v<log::LogNode>);
static_assert(std::is_destructible_v<sim::LogCluster>);
static_assert(std::is_base_of_v<sim::Node, sim::MasterNode>);
static_assert(requires(sim::World& world, sim::Cluster& c, sim::Node& node) {
  world.Took(sim::Fault::kUpgrade, "master0");
  world.Fail("cause");
  c.Add<sim::Node>("mine0");
  c.AwaitExit(node, 0, 60s);
});

SCENARIO(Example, UsesTheDocumentedNames) {
  sim::Cluster c(
      world,
      {.masters = 3, .spares = 1, .quorum = 2, .builtin_election = true});
  c.Supervise();
  sim::MasterNode& first = c.AwaitLeader(60s);
  c.AwaitRegistered(first, 60s);

  const sim::Cluster::Side side = {first};
  c.CutOneWay(side, c.Others(side));
  c.Cut(side, c.Others(first));
  EXPECT_SAFE(c.AwaitLeaderOtherThan(first, 60s).leads());
  c.Heal();

  sim::MasterNode& any =
      *c.masters()[world.NewRandom(kScenarioStream)->Below(3)];
  any.ChangeFlags([](master::MasterOptions& flags) { flags.quorum = 2; });
  any.Kill();
  world.RunFor(5s);
  any.LosePower();
  world.RunFor(5s);
  any.PowerOff();
  EXPECT_NOW(!any.running());
  any.Restart();

  sim::MasterNode& added = c.AddMaster(2);
  EXPECT_SOON(added.running(), 60s);
  c.AwaitRegistered(60s);
  c.framework().Launch("service", "sleep 100000");
  c.AwaitTask("service", "TASK_RUNNING", 60s);
  c.AwaitService();
  c.AwaitSettled();
  EXPECT_NOW(c.Members().size() == 3);
}

}  // namespace
}  // namespace quorate::scenarios
