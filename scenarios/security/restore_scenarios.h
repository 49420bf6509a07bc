// Backs a joined cluster up and restores it, for scenarios and Swarm.Hosts.

#ifndef QUORATE_SCENARIOS_SECURITY_RESTORE_SCENARIOS_H_
#define QUORATE_SCENARIOS_SECURITY_RESTORE_SCENARIOS_H_

#include "sim/user/hosts/joined_cluster.h"

namespace quorate::scenarios {

// Runs `mesos backup` on a healthy cluster, destroys its masters, and runs
// `mesos restore`. Fails the run if any of the three logs has lost an entry.
void LoseAndRestore(sim::World& world, sim::JoinedCluster& c,
                    bool agents_are_lost);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SECURITY_RESTORE_SCENARIOS_H_
