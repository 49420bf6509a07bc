// Explains in words why an app or pod is not yet as its definition says.

#ifndef QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_WAIT_REASON_H_
#define QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_WAIT_REASON_H_

#include <string>

#include "core/marathon/state/state.h"
#include "io/clock.h"

namespace quorate::marathon {

// Says that the master refuses `role`, with the remedy. Empty if it does not.
std::string RoleObstacle(const State& state, const std::string& role);

// Empty if nothing is outstanding.
std::string WaitReason(const State& state, const Workload& workload,
                       io::Instant now);
// Likewise, but does not mention that canaries await their promotion.
std::string ReasonOfInstances(const State& state, const Workload& workload,
                              io::Instant now);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_PLACEMENT_WAIT_REASON_H_
