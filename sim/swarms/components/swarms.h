// Swarms that run one component without a cluster around it. A run takes
// milliseconds, uses all of the component's interface, and can hold it to
// tighter bounds than a whole cluster allows.

#ifndef QUORATE_SIM_SWARMS_COMPONENTS_SWARMS_H_
#define QUORATE_SIM_SWARMS_COMPONENTS_SWARMS_H_

#include <cstdint>

#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::sim {

// An operator loads, truncates, backs up and restores a log.
Plan DrawLogUpkeepPlan(uint64_t seed);
void RunLogUpkeepSwarm(World& world, const Plan& plan);

// Empty replicas form a log under faults, but not after an operator's mistake.
Plan DrawFormationPlan(uint64_t seed);
void RunFormationSwarm(World& world, const Plan& plan);

// Registrars apply every kind of operation, and take snapshots in small parts.
Plan DrawRegistryPlan(uint64_t seed);
void RunRegistrySwarm(World& world, const Plan& plan);

// Candidates, detectors and lookups of the cluster record use ZooKeeper.
Plan DrawElectionPlan(uint64_t seed);
void RunElectionSwarm(World& world, const Plan& plan);

// Detectors follow the masters' announcements, by address, by name or by a
// file, while the leader changes and masters move.
Plan DrawDetectorPlan(uint64_t seed);
void RunDetectorSwarm(World& world, const Plan& plan);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_COMPONENTS_SWARMS_H_
