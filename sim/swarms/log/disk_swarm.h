// Swarm.ReplicaDisk runs one replica's storage against a model, without a
// network. It interrupts any disk call, damages the files between two starts,
// and ends with the offline commands of mesos-log.

#ifndef QUORATE_SIM_SWARMS_LOG_DISK_SWARM_H_
#define QUORATE_SIM_SWARMS_LOG_DISK_SWARM_H_

#include <cstdint>

#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::sim {

Plan DrawReplicaDiskPlan(uint64_t seed);
void RunReplicaDiskSwarm(World& world, const Plan& plan);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_DISK_SWARM_H_
