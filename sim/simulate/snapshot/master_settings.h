// The masters of an export: their number, their flags and their registry.

#ifndef QUORATE_SIM_SIMULATE_SNAPSHOT_MASTER_SETTINGS_H_
#define QUORATE_SIM_SIMULATE_SNAPSHOT_MASTER_SETTINGS_H_

#include "sim/simulate/snapshot/snapshot.h"

namespace quorate::whatif {

// Sets `masters`, `master`, `servers` and `operator_calls`. The agents must be
// read.
void ReadMasterSettings(const migration::Export& file, Snapshot& snapshot);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_SNAPSHOT_MASTER_SETTINGS_H_
