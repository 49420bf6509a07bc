// Swarm.Stack: the whole product under an operator and faults, judged only by
// what its user sees. docs/internals/model.md describes it.

#ifndef QUORATE_SIM_SWARMS_STACK_STACK_SWARM_H_
#define QUORATE_SIM_SWARMS_STACK_STACK_SWARM_H_

#include <cstdint>

#include "sim/swarms/plan/plan.h"
#include "sim/user/model/run.h"
#include "sim/world/world.h"

namespace quorate::sim::stack {

Plan DrawStackPlan(uint64_t seed);
// A plan with the settings of `mesos init`, and without work or faults.
Plan CalmStackPlan(uint64_t agents, uint64_t master_hosts = 0);
void RunStackSwarm(World& world, const Plan& plan);

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_SWARMS_STACK_STACK_SWARM_H_
