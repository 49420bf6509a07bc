// An operator takes snapshots of the members' disks, and reverts any of them at
// any time, while a witness comes and goes. The run checks that:
//
// * no write is acknowledged by a history that lacks a write which the present
//   witness has seen, unless the operator has accepted that loss;
// * no loss is reported unless a member's disk was reverted;
// * a member that still has the missing writes keeps them;
// * after the remedy, the log works again.

#ifndef QUORATE_SIM_SWARMS_LOG_REVERTS_H_
#define QUORATE_SIM_SWARMS_LOG_REVERTS_H_

#include <cstdint>

#include "sim/world/world.h"

namespace quorate::sim {

void RevertDisks(World& world, int members, uint64_t steps, bool truncates);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_REVERTS_H_
