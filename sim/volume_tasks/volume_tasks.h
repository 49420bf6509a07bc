// Stands in for the actions of Marathon's volume_task.sh that move a volume. A
// copy takes a few seconds, needs a server with the same key on a host that is
// up, and covers the files at the top of each directory.

#ifndef QUORATE_SIM_VOLUME_TASKS_VOLUME_TASKS_H_
#define QUORATE_SIM_VOLUME_TASKS_VOLUME_TASKS_H_

#include <vector>

#include "sim/world/machine.h"

namespace quorate::sim {

// The hosts can then copy from each other.
void AddVolumeTasks(const std::vector<Host*>& hosts);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_VOLUME_TASKS_VOLUME_TASKS_H_
