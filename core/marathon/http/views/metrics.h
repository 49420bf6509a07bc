// The two formats of Marathon's metrics.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_METRICS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_METRICS_H_

#include <map>
#include <string>

#include "core/marathon/http/views/rates.h"

namespace quorate::marathon {

// A name that ends in ".counter" or ".counter.bytes" is a counter, and any
// other name is a gauge.
using MetricValues = std::map<std::string, double>;

struct MetricRates {
  std::map<std::string, MeterReading> meters;
  std::map<std::string, TimerReading> timers;
};

// The JSON layout of Dropwizard Metrics 4.
std::string MetricsJson(const MetricValues& metrics,
                        const MetricRates& rates = {});

// Prometheus' text format. Other characters than letters and digits in a name
// become underscores.
std::string MetricsPrometheus(const MetricValues& metrics,
                              const MetricRates& rates = {});

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_METRICS_H_
