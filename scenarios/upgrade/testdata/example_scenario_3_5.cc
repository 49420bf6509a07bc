#include "scenarios/scenario.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

// Five masters shrink to three during a partition. The two that are cut off
// never lead, and the other three then survive the loss of their leader.
SCENARIO(Example, FiveBecomeThreeDuringAPartition) {
  sim::Cluster c(world, {.masters = 5, .quorum = 3});
  c.Supervise();  // Restarts each program that ends.
  c.AwaitRegistered(60s);

  const auto& masters = c.masters();
  const sim::Cluster::Side minority = {*masters[3], *masters[4]};
  c.Cut(minority, c.Others(minority));
  for (sim::MasterNode* master : {masters[0], masters[1], masters[2]}) {
    master->ChangeFlags([](master::MasterOptions& flags) { flags.quorum = 2; });
    master->Kill();
    world.RunFor(20s);
  }
  EXPECT_SOON(c.Members().size() == 3, 2min);
  EXPECT_NOW(!masters[3]->leads());
  EXPECT_NOW(!masters[4]->leads());

  sim::MasterNode& old = c.AwaitLeader(60s);
  old.PowerOff();  // Only Restart boots it again.
  c.AwaitLeaderOtherThan(old, 60s);
  c.AwaitService();  // The agents register, and a task runs.
  EXPECT_NOW(!old.running());
}

}  // namespace
}  // namespace quorate::scenarios
