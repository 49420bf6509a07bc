// Stands in for Marathon's volume_task.sh, and for restic. An action takes a
// few seconds, and covers the files at the top of each directory. A task that
// is killed leaves behind what the real one would: locks, snapshots without a
// tag, and frozen containers.

#ifndef QUORATE_SIM_VOLUME_TASKS_VOLUME_TASKS_H_
#define QUORATE_SIM_VOLUME_TASKS_VOLUME_TASKS_H_

#include <vector>

#include "sim/world/machine.h"

namespace quorate::sim {

// The hosts can then copy from each other, and share all repositories.
void AddVolumeTasks(const std::vector<Host*>& hosts);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_VOLUME_TASKS_VOLUME_TASKS_H_
