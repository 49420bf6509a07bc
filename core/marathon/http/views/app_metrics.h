// The Prometheus series of each app and pod.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_APP_METRICS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_APP_METRICS_H_

#include <string>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The families marathon_app_*, with the label `app`, for the first
// monitoring::kMaxLabelValues ids.
std::string AppMetrics(const State& state);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_APP_METRICS_H_
