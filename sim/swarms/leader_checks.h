// The last checks of Swarm.Cluster, on a cluster that has healed and whose
// masters have lost no data. It keeps its leader. With the knob
// `aimed-failover`, it then meets a pair of faults that independent ones hardly
// ever produce:
//
// * With ZooKeeper, a standby is cut off from the masters alone, and the leader
//   dies. The next leader must come in the usual time.
// * Without it, an agent restarts and reaches only a deposed leader, which has
//   just woken. EpochFencing checks that the agent refuses it.

#ifndef QUORATE_SIM_SWARMS_LEADER_CHECKS_H_
#define QUORATE_SIM_SWARMS_LEADER_CHECKS_H_

#include "sim/cluster.h"
#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::sim {

void CheckLeaders(World& world, Cluster& cluster, const Plan& plan);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LEADER_CHECKS_H_
