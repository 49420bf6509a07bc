// A swarm run over the replicated log alone: replicas and spare hosts handle
// appends, reads, truncations and membership changes under faults of every
// kind. Then either all replicas heal, or only a majority while faults continue
// on the rest. The log must serve again within a bounded time.

#ifndef QUORATE_SIM_SWARMS_LOG_SWARM_H_
#define QUORATE_SIM_SWARMS_LOG_SWARM_H_

#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::sim {

Plan DrawLogPlan(uint64_t seed);
void RunLogSwarm(World& world, const Plan& plan);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_SWARM_H_
