#include "core/marathon/views/metrics.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "core/marathon/json/object.h"

namespace quorate::marathon {
namespace {

bool IsCounter(const std::string& name) {
  return absl::EndsWith(name, ".counter");
}

}  // namespace

std::string MetricsJson(const MetricValues& metrics) {
  return ObjectText([&](ObjectWriter& out) {
    out.Put("version", "4.0.0");
    for (const bool counters : {false, true}) {
      ObjectWriter section = out.Object(counters ? "counters" : "gauges");
      for (const auto& [name, value] : metrics) {
        if (IsCounter(name) != counters) continue;
        if (counters) {
          section.Object(name).Put("count", static_cast<int64_t>(value));
        } else {
          section.Object(name).Put("value", value);
        }
      }
    }
    for (const char* unused : {"histograms", "meters", "timers"}) {
      out.Object(unused);
    }
  });
}

std::string MetricsPrometheus(const MetricValues& metrics) {
  std::string text;
  for (const auto& [name, value] : metrics) {
    std::string flat = name;
    std::ranges::replace_if(
        flat, [](char c) { return !absl::ascii_isalnum(c); }, '_');
    absl::StrAppendFormat(&text, "# TYPE %s %s\n%s %.17g\n", flat,
                          IsCounter(name) ? "counter" : "gauge", flat, value);
  }
  return text;
}

}  // namespace quorate::marathon
