// An instance with data can be replaced only on its own agent. If the new
// definition cannot fit there, stopping the instance would only be an outage.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_GROWTH_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_GROWTH_H_

#include <vector>

#include "core/marathon/engine/context/context.h"

namespace quorate::marathon {

// Fails a verified upgrade and empties `victims` if one of them is such an
// instance. Only Marathon's own instances count as occupants, since other
// tasks may give way.
void RejectGrowthWithoutRoom(Context& context, Workload& workload,
                             std::vector<Instance*>& victims);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_GROWTH_H_
