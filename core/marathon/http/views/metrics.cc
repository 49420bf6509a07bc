#include "core/marathon/http/views/metrics.h"

#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/json/object.h"
#include "core/marathon/http/views/metric_help.h"
#include "core/protocol/monitoring/exposition.h"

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

void AddSample(const std::string& name, absl::string_view help, double value,
               monitoring::Exposition& out) {
  out.Add(name, IsCounter(name) ? "counter" : "gauge", help, value);
}

void AddFigures(const std::string& name, const MetricValues& figures,
                monitoring::Exposition& out) {
  for (const auto& [key, value] : figures) {
    AddSample(absl::StrCat(name, "_", key),
              absl::StrCat(MetricHelpOf(name), " ", MetricHelpOf(key)), value,
              out);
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
  monitoring::Exposition out;
  for (const auto& [name, value] : metrics) {
    AddSample(name, MetricHelpOf(name), value, out);
  }
  for (const auto& [name, meter] : rates.meters) {
    AddSample(name + "_count", MetricHelpOf(name),
              static_cast<double>(meter.count), out);
    AddFigures(name, FiguresOf(meter), out);
  }
  for (const auto& [name, timer] : rates.timers) {
    out.StartFamily(name, "summary", MetricHelpOf(name));
    for (const auto& [key, fraction] : kQuantiles) {
      out.AddSample({{"quantile", absl::StrCat(fraction)}},
                    timer.Quantile(fraction));
    }
    out.AddSample({}, static_cast<double>(timer.meter.count), "_count");
    AddFigures(name, FiguresOf(timer), out);
  }
  return out.Take();
}

}  // namespace quorate::marathon
