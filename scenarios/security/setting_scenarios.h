// The part of Swarm.Hosts that changes settings and labels.

#ifndef QUORATE_SCENARIOS_SECURITY_SETTING_SCENARIOS_H_
#define QUORATE_SCENARIOS_SECURITY_SETTING_SCENARIOS_H_

#include "sim/user/hosts/joined_cluster.h"

namespace quorate::scenarios {

// Changes a label, and begins a change of settings, which may be a wrong one.
void BeginRandomChange(sim::JoinedCluster& c, io::Random& random);

// Waits until no change runs, and each host with power has the stored settings
// and labels. Fails the run if a wrong value is stored, or a change is lost.
void AwaitSettings(sim::World& world, sim::JoinedCluster& c);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SECURITY_SETTING_SCENARIOS_H_
