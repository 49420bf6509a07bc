// The help texts of Marathon's metrics.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_METRIC_HELP_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_METRIC_HELP_H_

#include <string>

#include "absl/strings/string_view.h"

namespace quorate::marathon {

// `name` is that of a metric, such as "marathon.apps.active.gauge", or of a
// figure of a meter or timer, such as "m1_rate". Empty if it is unknown.
std::string MetricHelpOf(absl::string_view name);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_METRIC_HELP_H_
