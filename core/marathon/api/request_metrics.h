// Marathon's metrics of the API's requests, for one term of leadership.

#ifndef QUORATE_CORE_MARATHON_API_REQUEST_METRICS_H_
#define QUORATE_CORE_MARATHON_API_REQUEST_METRICS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/http/message.h"
#include "core/marathon/http/views/metrics.h"
#include "core/marathon/http/views/rates.h"
#include "io/clock.h"

namespace quorate::marathon {

class RequestMetrics {
 public:
  // What is kept of a request until it is answered.
  struct Pending {
    io::Instant began;
    std::string method;
    bool accepts_gzip = false;
  };

  // `clock` outlives this object.
  explicit RequestMetrics(io::Clock& clock);

  Pending OnRequest(const http::Request& request);
  void OnResponse(const Pending& request, const http::Response& response);

  MetricValues Values() const;
  MetricRates Rates() const;

 private:
  io::Clock& clock_;
  int64_t active_ = 0;
  // Bodies are counted uncompressed.
  int64_t request_bytes_ = 0;
  int64_t gzip_request_bytes_ = 0;
  int64_t response_bytes_ = 0;
  int64_t gzip_response_bytes_ = 0;
  std::vector<Meter> responses_;  // From 1xx to 5xx.
  DurationMeter durations_;
  std::map<std::string, DurationMeter> durations_by_method_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_API_REQUEST_METRICS_H_
