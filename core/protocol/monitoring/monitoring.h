// The monitoring endpoints that masters and agents have in common: /metrics,
// /system/stats.json, /logging/toggle and /help.

#ifndef QUORATE_CORE_PROTOCOL_MONITORING_MONITORING_H_
#define QUORATE_CORE_PROTOCOL_MONITORING_MONITORING_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/base/http/message.h"
#include "core/base/metrics/metrics.h"
#include "io/clock.h"

namespace quorate::io {
class System;
}

namespace quorate::monitoring {

// GET /metrics.
http::Response PrometheusResponse(const metrics::Metrics& metrics);

// Registers system/*. `system` outlives `metrics`; if it is null, the metrics
// have no values.
void AddSystemMetrics(const io::System* system, metrics::Metrics& metrics);
// GET /system/stats.json. 501 if `system` is null.
http::Response SystemStatsResponse(const io::System* system);

// The verbosity of VLOG in this process, which operators can raise for a time.
class LoggingLevel {
 public:
  explicit LoggingLevel(io::Clock& clock) : clock_(clock) {}
  // Restores the original level.
  ~LoggingLevel();

  uint32_t level() const;
  // The original level returns after `duration`. InvalidArgument for a level
  // below the original one or a negative duration.
  absl::Status Set(uint32_t level, io::Duration duration);

  // /logging/toggle?level=1&duration=10mins. Without parameters it reports the
  // level.
  http::Response Toggle(const http::Request& request);

 private:
  void Restore();

  io::Clock& clock_;
  int original_ = 0;  // Valid while `raised_`.
  bool raised_ = false;
  io::Timer timer_;
};

struct HelpEntry {
  std::string method;  // "*" for any; empty for a call of the operator API.
  std::string name;    // The path, or the type of the call.
  std::string help;
};

// GET /help lists all entries as text, or as JSON with ?format=json.
// GET /help/PATH lists those below PATH, and answers 404 if there are none.
http::Response HelpResponse(const http::Request& request,
                            std::vector<HelpEntry> entries);

}  // namespace quorate::monitoring

#endif  // QUORATE_CORE_PROTOCOL_MONITORING_MONITORING_H_
