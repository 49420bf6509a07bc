#include "core/marathon/api/request_metrics.h"

#include <iterator>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/gzip.h"

namespace quorate::marathon {

RequestMetrics::RequestMetrics(io::Clock& clock)
    : clock_(clock),
      responses_(5, Meter(clock.Now())),
      durations_(clock.Now()) {
  for (const char* method : {"GET", "POST", "PUT", "DELETE"}) {
    durations_by_method_.emplace(method, clock.Now());
  }
}

RequestMetrics::Pending RequestMetrics::OnRequest(
    const http::Request& request) {
  ++active_;
  request_bytes_ += std::ssize(request.body);
  const std::string coding =
      request.headers.Get("Content-Encoding").value_or("");
  if (absl::EndsWithIgnoreCase(coding, "gzip")) {
    gzip_request_bytes_ += std::ssize(request.body);
  }
  return {.began = clock_.Now(),
          .method = request.method,
          .accepts_gzip =
              http::AcceptsGzip(request.headers.GetJoined("Accept-Encoding"))};
}

void RequestMetrics::OnResponse(const Pending& request,
                                const http::Response& response) {
  const io::Instant now = clock_.Now();
  --active_;
  response_bytes_ += std::ssize(response.body);
  if (request.accepts_gzip) gzip_response_bytes_ += std::ssize(response.body);
  responses_.at(response.status / 100 - 1).Mark(now);
  durations_.Record(request.began, now);
  const auto of_method = durations_by_method_.find(request.method);
  if (of_method != durations_by_method_.end()) {
    of_method->second.Record(request.began, now);
  }
}

MetricValues RequestMetrics::Values() const {
  MetricValues values;
  const auto set = [&](absl::string_view name, int64_t value) {
    values[absl::StrCat("marathon.http.", name)] = static_cast<double>(value);
  };
  set("requests.active.gauge", active_);
  set("requests.size.counter.bytes", request_bytes_);
  set("requests.size.gzipped.counter.bytes", gzip_request_bytes_);
  set("responses.size.counter.bytes", response_bytes_);
  set("responses.size.gzipped.counter.bytes", gzip_response_bytes_);
  for (size_t digit = 2; digit <= responses_.size(); ++digit) {
    set(absl::StrCat("responses.", digit, "xx.counter"),
        responses_[digit - 1].Read(clock_.Now()).count);
  }
  return values;
}

MetricRates RequestMetrics::Rates() const {
  const io::Instant now = clock_.Now();
  MetricRates rates;
  for (size_t digit = 1; digit <= responses_.size(); ++digit) {
    rates.meters[absl::StrCat("marathon.http.responses.", digit,
                              "xx.rate.meter")] =
        responses_[digit - 1].Read(now);
  }
  rates.timers["marathon.http.requests.duration.timer.seconds"] =
      durations_.Read(now);
  for (const auto& [method, durations] : durations_by_method_) {
    rates.timers[absl::StrCat("marathon.http.requests.",
                              absl::AsciiStrToLower(method),
                              ".duration.timer.seconds")] = durations.Read(now);
  }
  return rates;
}

}  // namespace quorate::marathon
