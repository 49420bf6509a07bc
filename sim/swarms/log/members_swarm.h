// Swarm.Members is an operator who grows, shrinks, repairs and recovers a log,
// one step at a time and without other faults.

#ifndef QUORATE_SIM_SWARMS_LOG_MEMBERS_SWARM_H_
#define QUORATE_SIM_SWARMS_LOG_MEMBERS_SWARM_H_

#include <cstdint>

#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::sim {

Plan DrawMembersPlan(uint64_t seed);
void RunMembersSwarm(World& world, const Plan& plan);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_MEMBERS_SWARM_H_
