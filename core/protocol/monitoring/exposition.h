// Prometheus' text format, version 0.0.4.
//
//   monitoring::Exposition out;
//   out.StartFamily("marathon_app_instances", "gauge", "Running instances.");
//   out.AddSample({{"app", "/shop/db"}}, 3);
//   std::string text = out.Take();

#ifndef QUORATE_CORE_PROTOCOL_MONITORING_EXPOSITION_H_
#define QUORATE_CORE_PROTOCOL_MONITORING_EXPOSITION_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/http/message.h"

namespace quorate::monitoring {

// At most this many apps, or jobs, have series of their own in one response.
inline constexpr size_t kMaxLabelValues = 5000;

class Exposition {
 public:
  // Names and values. A value may be any bytes; invalid UTF-8 is escaped.
  using Labels = std::vector<std::pair<absl::string_view, absl::string_view>>;

  // `type` is "counter", "gauge" or "summary". Each character of `name` that is
  // not a letter or a digit becomes an underscore.
  void StartFamily(absl::string_view name, absl::string_view type,
                   absl::string_view help);
  // Adds a sample to the latest family. `suffix` is "_sum" or "_count" for
  // those samples of a summary.
  void AddSample(const Labels& labels, double value,
                 absl::string_view suffix = "");

  // A family with one sample and no labels.
  void Add(absl::string_view name, absl::string_view type,
           absl::string_view help, double value);

  std::string Take() { return std::move(text_); }

 private:
  std::string family_;
  std::string text_;
};

// A 200 with the format's content type.
http::Response ExpositionResponse(std::string text);

// Whether the Accept header is that of a Prometheus scraper. Clients that
// accept anything, or that name JSON, are not.
bool IsScraper(const http::Request& request);

}  // namespace quorate::monitoring

#endif  // QUORATE_CORE_PROTOCOL_MONITORING_EXPOSITION_H_
