// The two formats of Marathon's metrics. A name that ends in ".counter" is a
// counter, and any other name is a gauge.

#ifndef QUORATE_CORE_MARATHON_VIEWS_METRICS_H_
#define QUORATE_CORE_MARATHON_VIEWS_METRICS_H_

#include <map>
#include <string>

namespace quorate::marathon {

using MetricValues = std::map<std::string, double>;

// The JSON layout of Dropwizard Metrics 4.
std::string MetricsJson(const MetricValues& metrics);

// Prometheus' text format. Other characters than letters and digits in a name
// become underscores.
std::string MetricsPrometheus(const MetricValues& metrics);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VIEWS_METRICS_H_
