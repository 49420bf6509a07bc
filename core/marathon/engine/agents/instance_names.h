// Gives the instances of Compose services the names that Docker gives to
// containers: PROJECT-SERVICE-N, and the host name.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENTS_INSTANCE_NAMES_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENTS_INSTANCE_NAMES_H_

#include "core/marathon/state/workload.h"
#include "core/network/overlay/overlay.pb.h"

namespace quorate::marathon {

// An instance keeps its names until its replacement serves.
void AddInstanceNames(const Workload& workload, overlay::Service& service);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENTS_INSTANCE_NAMES_H_
