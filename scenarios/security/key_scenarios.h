// The steps of `mesos keys rotate` and `mesos recover` that scenarios and
// Swarm.Hosts share. Each repeats its requests through faults.

#ifndef QUORATE_SCENARIOS_SECURITY_KEY_SCENARIOS_H_
#define QUORATE_SCENARIOS_SECURITY_KEY_SCENARIOS_H_

#include <functional>

#include "sim/user/hosts/joined_cluster.h"

namespace quorate::scenarios {

// Stores a secret, and replaces the keys. Returns a master's former files.
hosts::Files RotateKeys(
    sim::JoinedCluster& c, const std::function<void()>& meanwhile = [] {});
// Checks that a master that has left lacks the keys, unless it is said to have
// them.
void ExpectKeysWithheld(sim::World& world, sim::JoinedCluster& c,
                        sim::JoinedHost& removed);
// Checks that no member of a healed cluster accepts or uses any of them.
void ExpectKeysReplaced(sim::World& world, sim::JoinedCluster& c,
                        const hosts::Files& former);

// Returns the generation of the host's master, or "" if that does not answer.
std::string GenerationOn(sim::JoinedHost& host);
// Runs `mesos recover` until it succeeds. Returns false if it refuses a host
// that was cut off while it caught up, and so has nothing to recover from.
bool RecoverOn(sim::JoinedCluster& c, sim::JoinedHost& host, bool may_force);

// Cuts `survivor` off from the other masters, and recovers there while those
// run. It needs three masters and the host `agent`, which prevents the recovery
// while it reaches both sides, and later stops the old one. The network then
// heals.
void RecoverInPartition(sim::World& world, sim::JoinedCluster& c,
                        sim::JoinedHost& survivor, sim::JoinedHost& agent);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SECURITY_KEY_SCENARIOS_H_
