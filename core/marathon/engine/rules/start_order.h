// A definition shares a step of its deployment with the dependencies that need
// only have started, and waits for them within that step.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_START_ORDER_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_START_ORDER_H_

#include <string>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// Whether the instance has got as far as such a dependency must.
bool HasStarted(const Instance& instance);

// The id whose start keeps `workload` from launching and killing, or empty.
std::string UnstartedDependency(const State& state, const Workload& workload);

// The id of a direct or indirect dependency that keeps the one-shot app
// `workload` from running, or empty. Such a dependency has volumes, and waits
// for them or is still starting. The run would fail, and is not repeated.
std::string AwaitedDataService(const State& state, const Workload& workload,
                               io::Instant now);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_START_ORDER_H_
