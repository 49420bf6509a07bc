#include "core/marathon/views/metrics.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/marathon/json/object.h"

namespace quorate::marathon {
namespace {

constexpr std::pair<const char*, double> kQuantiles[] = {
    {"p50", 0.5},  {"p75", 0.75}, {"p95", 0.95},
    {"p98", 0.98}, {"p99", 0.99}, {"p999", 0.999}};

bool IsCounter(const std::string& name) {
  return absl::EndsWith(name, ".counter") ||
         absl::EndsWith(name, ".counter.bytes");
}

MetricValues FiguresOf(const MeterReading& meter) {
  return {{"mean_rate", meter.mean_rate},
          {"m1_rate", meter.recent_rates[0]},
          {"m5_rate", meter.recent_rates[1]},
          {"m15_rate", meter.recent_rates[2]}};
}

MetricValues FiguresOf(const TimerReading& timer) {
  MetricValues figures = FiguresOf(timer.meter);
  figures["min"] = timer.Quantile(0);
  figures["max"] = timer.Quantile(1);
  figures["mean"] = timer.Mean();
  figures["stddev"] = timer.StandardDeviation();
  return figures;
}

void PutRates(const MetricRates& rates, ObjectWriter& out) {
  {
    ObjectWriter section = out.Object("meters");
    for (const auto& [name, meter] : rates.meters) {
      ObjectWriter item = section.Object(name);
      item.Put("count", meter.count).Put("units", "events/second");
      for (const auto& [key, value] : FiguresOf(meter)) item.Put(key, value);
    }
  }
  ObjectWriter section = out.Object("timers");
  for (const auto& [name, timer] : rates.timers) {
    ObjectWriter item = section.Object(name);
    item.Put("count", timer.meter.count).Put("duration_units", "seconds");
    item.Put("rate_units", "calls/second");
    for (const auto& [key, value] : FiguresOf(timer)) item.Put(key, value);
    for (const auto& [key, fraction] : kQuantiles) {
      item.Put(key, timer.Quantile(fraction));
    }
  }
}

std::string PrometheusName(std::string name) {
  std::ranges::replace_if(
      name, [](char c) { return !absl::ascii_isalnum(c); }, '_');
  return name;
}

void AppendSample(const std::string& name, double value, std::string& text) {
  const std::string flat = PrometheusName(name);
  absl::StrAppendFormat(&text, "# TYPE %s %s\n%s %.17g\n", flat,
                        IsCounter(name) ? "counter" : "gauge", flat, value);
}

void AppendFigures(const std::string& name, const MetricValues& figures,
                   std::string& text) {
  for (const auto& [key, value] : figures) {
    AppendSample(absl::StrCat(name, "_", key), value, text);
  }
}

}  // namespace

std::string MetricsJson(const MetricValues& metrics, const MetricRates& rates) {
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
    out.Object("histograms");
    PutRates(rates, out);
  });
}

std::string MetricsPrometheus(const MetricValues& metrics,
                              const MetricRates& rates) {
  std::string text;
  for (const auto& [name, value] : metrics) AppendSample(name, value, text);
  for (const auto& [name, meter] : rates.meters) {
    AppendSample(name + "_count", static_cast<double>(meter.count), text);
    AppendFigures(name, FiguresOf(meter), text);
  }
  for (const auto& [name, timer] : rates.timers) {
    const std::string flat = PrometheusName(name);
    absl::StrAppend(&text, "# TYPE ", flat, " summary\n");
    for (const auto& [key, fraction] : kQuantiles) {
      absl::StrAppendFormat(&text, "%s{quantile=\"%g\"} %.17g\n", flat,
                            fraction, timer.Quantile(fraction));
    }
    absl::StrAppend(&text, flat, "_count ", timer.meter.count, "\n");
    AppendFigures(name, FiguresOf(timer), text);
  }
  return text;
}

}  // namespace quorate::marathon
