// Each instance of a Compose service has a slot, counted from 1, which passes
// to its replacement. The slot gives it its host name, and the files that its
// predecessor has left on the agent. Unlike an index, it has no influence on
// the order of launches and kills.

#ifndef QUORATE_CORE_MARATHON_STATE_SLOTS_H_
#define QUORATE_CORE_MARATHON_STATE_SLOTS_H_

#include <string>

#include "core/marathon/state/workload.h"

namespace quorate::marathon {

// The slot for an instance that is about to join `workload`, or 0 for none.
int ChooseSlot(const Workload& workload, const Instance& instance);

// Returns PROJECT-SERVICE-SLOT, or "" without a slot or on the host's network.
// The definition's own host name takes precedence on the agent.
std::string HostnameOf(const Instance& instance);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_SLOTS_H_
