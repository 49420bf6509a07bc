// Runs a sequence of real commands on a cluster without faults. After each, it
// compares the exit status, the processes, the ports and the output of `mesos
// history`, `projects` and `status` with sim/user/specification.
//
// Every sequence begins with a project of three services and three versions.
// The knobs command-1 to command-12 choose among the commands in sequences.cc.

#ifndef QUORATE_SIM_USER_SEQUENCES_SEQUENCES_H_
#define QUORATE_SIM_USER_SEQUENCES_SEQUENCES_H_

#include <cstdint>

#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::sim::stack {

// Any 4,913 consecutive seeds give every sequence of three commands.
Plan EnumerateThreeCommands(uint64_t seed);
Plan DrawTwelveCommands(uint64_t seed);

void RunCommands(World& world, const Plan& plan);

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_USER_SEQUENCES_SEQUENCES_H_
