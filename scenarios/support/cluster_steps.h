// Steps that scenarios of whole clusters share.

#ifndef QUORATE_SCENARIOS_SUPPORT_CLUSTER_STEPS_H_
#define QUORATE_SCENARIOS_SUPPORT_CLUSTER_STEPS_H_

#include <string>
#include <vector>

#include "sim/cluster.h"
#include "sim/world/world.h"

namespace quorate::scenarios {

// Draws latencies between those of a rack and those of a continent.
sim::NetworkOptions DrawNetwork(sim::World& world);

// Returns three masters and one agent. The seed selects the built-in election
// or ZooKeeper.
sim::ClusterOptions AnyElection(sim::World& world);

// True if `states` holds only the states of a task that runs normally.
bool Undisturbed(const std::vector<std::string>& states);

// Returns the ZooKeeper hosts, as one side of a partition.
sim::Cluster::Side ZooKeepers(sim::Cluster& c);
// Returns all masters except `one`.
sim::Cluster::Side OtherMasters(sim::Cluster& c, const sim::MasterNode& one);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_SUPPORT_CLUSTER_STEPS_H_
