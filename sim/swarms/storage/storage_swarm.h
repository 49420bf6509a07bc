// A swarm in which frameworks create, resize, use and destroy persistent
// volumes and an operator reserves and drains, under the faults of
// sim/swarms/fault_injector.h.

#ifndef QUORATE_SIM_SWARMS_STORAGE_STORAGE_SWARM_H_
#define QUORATE_SIM_SWARMS_STORAGE_STORAGE_SWARM_H_

#include <cstdint>

#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::sim {

Plan DrawStoragePlan(uint64_t seed);
void RunStorageSwarm(World& world, const Plan& plan);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_STORAGE_STORAGE_SWARM_H_
