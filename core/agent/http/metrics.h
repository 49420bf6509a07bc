// The agent's metrics. AddGauges is declared in views.h.

#ifndef QUORATE_CORE_AGENT_HTTP_METRICS_H_
#define QUORATE_CORE_AGENT_HTTP_METRICS_H_

#include "core/base/metrics/metrics.h"

namespace quorate::agent {

// Adds help texts to the metrics that were registered without one.
void DescribeMetrics(metrics::Metrics* metrics);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_HTTP_METRICS_H_
