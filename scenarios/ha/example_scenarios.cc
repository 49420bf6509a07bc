#include "scenarios/scenario.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

// Five masters become three: two are stopped, and the others restart with a
// smaller --quorum. A partition meanwhile only delays that.
SCENARIO(Example, FiveBecomeThreeDuringAPartition) {
  sim::Cluster c(world, {.masters = 5, .quorum = 3});
  c.Supervise();  // Restarts each program that ends.
  c.framework().Launch("web", "sleep 86400");
  c.AwaitTask("web", "TASK_RUNNING", 2min);

  const auto& masters = c.masters();
  masters[3]->PowerOff();  // Only Restart boots it again.
  masters[4]->PowerOff();
  c.Cut({*masters[2]}, c.Others(*masters[2]));
  for (sim::MasterNode* master : {masters[0], masters[1], masters[2]}) {
    master->ChangeFlags([](master::MasterOptions& flags) { flags.quorum = 2; });
    master->Kill();
    world.RunFor(10s);
  }
  EXPECT_THROUGHOUT(c.Leader() == nullptr, 30s);  // Two of five are too few.
  c.Heal();
  EXPECT_SOON(c.Members().size() == 3, 3min);

  sim::MasterNode& old = c.AwaitLeader(60s);
  old.PowerOff();
  c.AwaitLeaderOtherThan(old, 60s);
  c.AwaitService();  // The agents register, and a new task runs.
  EXPECT_NOW(c.framework().States("web").back() == "TASK_RUNNING");
}

}  // namespace
}  // namespace quorate::scenarios
