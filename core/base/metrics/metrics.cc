#include "core/base/metrics/metrics.h"

#include <glog/logging.h>

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/json/writer.h"
#include "core/base/text/text.h"

namespace quorate::metrics {
namespace {

using Labels = std::initializer_list<absl::string_view>;

constexpr struct {
  const char* suffix;
  double quantile;
} kQuantiles[] = {{"min", 0},        {"p50", 0.5},  {"p90", 0.9},
                  {"p95", 0.95},     {"p99", 0.99}, {"p999", 0.999},
                  {"p9999", 0.9999}, {"max", 1}};

// `sorted` is not empty.
double Quantile(const std::vector<double>& sorted, double quantile) {
  const double position = quantile * static_cast<double>(sorted.size() - 1);
  const auto below = static_cast<size_t>(position);
  const size_t above = std::min(below + 1, sorted.size() - 1);
  return std::lerp(sorted[below], sorted[above],
                   position - static_cast<double>(below));
}

std::vector<double> Sorted(std::vector<double> samples) {
  std::sort(samples.begin(), samples.end());
  return samples;
}

// A name, split at its braces: text, placeholder, text, ..., text.
class Pattern {
 public:
  explicit Pattern(absl::string_view name)
      : parts_(absl::StrSplit(name, absl::ByAnyChar("{}"))) {}

  std::string Substitute(Labels labels) const {
    CHECK_EQ(labels.size(), parts_.size() / 2) << parts_[0];
    std::string name(parts_[0]);
    size_t next = 2;
    for (absl::string_view label : labels) {
      absl::StrAppend(&name, label, parts_[next]);
      next += 2;
    }
    return name;
  }

  // Placeholders at the end stay in the name: "calls" and "calls/{type}" become
  // "calls" and "calls_by_type", so that a sum over one counts nothing twice.
  std::string PrometheusName() const {
    std::string name = "mesos_";
    for (size_t i = 0; i < parts_.size(); i += 2) {
      for (const char c : parts_[i]) {
        const bool plain = absl::ascii_isalnum(static_cast<unsigned char>(c));
        if (plain || name.back() != '_') name.push_back(plain ? c : '_');
      }
    }
    if (name.back() == '_') name.pop_back();
    if (!parts_.back().empty()) return name;
    std::string last;
    for (size_t end = parts_.size() - 1;
         end > 0 && parts_[end - 2].back() == '/'; end -= 2) {
      last = absl::StrCat("_", parts_[end - 1], last);
      if (parts_[end - 2] != "/") break;
    }
    return last.empty() ? name : absl::StrCat(name, "_by", last);
  }

  std::string PrometheusLabels(Labels labels) const {
    CHECK_EQ(labels.size(), parts_.size() / 2) << parts_[0];
    std::string text;
    size_t next = 1;
    for (absl::string_view label : labels) {
      absl::StrAppend(
          &text, text.empty() ? "{" : ",", parts_[next], "=\"",
          absl::StrReplaceAll(text::ValidUtf8(label),
                              {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}),
          "\"");
      next += 2;
    }
    if (!text.empty()) text.push_back('}');
    return text;
  }

 private:
  std::vector<absl::string_view> parts_;
};

void WriteHeader(absl::string_view name, const Description& description,
                 std::string* out) {
  // The text begins with the metric's name in /metrics/snapshot.
  absl::StrAppend(
      out, "# HELP ", name, " ", description.name, ": ",
      absl::StrReplaceAll(description.help, {{"\\", "\\\\"}, {"\n", "\\n"}}),
      "\n");
  const char* type = "gauge";
  if (description.kind == Kind::kCounter) type = "counter";
  if (description.kind == Kind::kTimer) type = "summary";
  absl::StrAppend(out, "# TYPE ", name, " ", type, "\n");
}

void WriteSample(absl::string_view name, absl::string_view suffix, double value,
                 std::string* out) {
  absl::StrAppend(out, name, suffix, " ");
  if (std::isfinite(value)) {
    out->append(json::DoubleToText(value));
  } else if (std::isnan(value)) {
    out->append("NaN");
  } else {
    out->append(value > 0 ? "+Inf" : "-Inf");
  }
  out->push_back('\n');
}

}  // namespace

void Timer::Record(double milliseconds) {
  if (window_.size() < kWindow) window_.emplace_back();
  window_[count_++ % kWindow] = milliseconds;
  sum_ += milliseconds;
}

void Metrics::CheckUnused(absl::string_view name) const {
  CHECK(!counters_.contains(name) && !gauges_.contains(name) &&
        !timers_.contains(name) && !families_.contains(name))
      << "two metrics are called " << name;
}

Counter& Metrics::AddCounter(absl::string_view name) {
  const auto known = counters_.find(name);
  if (known != counters_.end()) return known->second;
  CheckUnused(name);
  return counters_[std::string(name)];
}

Counter& Metrics::AddCounter(absl::string_view name, absl::string_view help) {
  Describe(name, help);
  return AddCounter(name);
}

void Metrics::AddGauge(absl::string_view name, Gauge gauge) {
  CheckUnused(name);
  gauges_.emplace(std::string(name), std::move(gauge));
}

void Metrics::AddGauge(absl::string_view name, absl::string_view help,
                       Gauge gauge) {
  Describe(name, help);
  AddGauge(name, std::move(gauge));
}

Timer& Metrics::AddTimer(absl::string_view name) {
  const auto known = timers_.find(name);
  if (known != timers_.end()) return known->second;
  CheckUnused(name);
  return timers_[std::string(name)];
}

Timer& Metrics::AddTimer(absl::string_view name, absl::string_view help) {
  Describe(name, help);
  return AddTimer(name);
}

void Metrics::AddFamily(absl::string_view name, Kind kind,
                        absl::string_view help, Collector collector) {
  CHECK(kind != Kind::kTimer) << name;
  CheckUnused(name);
  Describe(name, help);
  families_.emplace(std::string(name), Family{kind, std::move(collector)});
}

void Metrics::Describe(absl::string_view name, absl::string_view help) {
  help_[std::string(name)] = std::string(help);
}

void Metrics::BeforeSnapshot(std::function<void()> prepare) {
  preparations_.push_back(std::move(prepare));
}

std::map<std::string, double> Metrics::Snapshot() const {
  for (const auto& prepare : preparations_) prepare();
  std::map<std::string, double> values;
  for (const auto& [name, counter] : counters_) {
    values[name] = static_cast<double>(counter.value());
  }
  for (const auto& [name, gauge] : gauges_) values[name] = gauge();
  for (const auto& [name, timer] : timers_) {
    values[name + "/count"] = static_cast<double>(timer.count_);
    if (timer.count_ == 0) continue;
    values[name] = timer.window_[(timer.count_ - 1) % Timer::kWindow];
    const std::vector<double> sorted = Sorted(timer.window_);
    for (const auto& [suffix, quantile] : kQuantiles) {
      values[absl::StrCat(name, "/", suffix)] = Quantile(sorted, quantile);
    }
  }
  for (const auto& [name, family] : families_) {
    const Pattern pattern(name);
    family.collector([&](Labels labels, double value) {
      values[pattern.Substitute(labels)] = value;
    });
  }
  return values;
}

std::string Metrics::ToJson() const {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  for (const auto& [name, value] : Snapshot()) writer.Key(name).Double(value);
  writer.EndObject();
  return text;
}

std::string Metrics::ToPrometheus() const {
  for (const auto& prepare : preparations_) prepare();
  std::string text;
  for (const Description& description : Descriptions()) {
    const std::string& key = description.name;
    const Pattern pattern(key);
    const std::string name = pattern.PrometheusName();
    WriteHeader(name, description, &text);
    if (auto counter = counters_.find(key); counter != counters_.end()) {
      WriteSample(name, "", static_cast<double>(counter->second.value()),
                  &text);
    } else if (auto gauge = gauges_.find(key); gauge != gauges_.end()) {
      WriteSample(name, "", gauge->second(), &text);
    } else if (auto timer = timers_.find(key); timer != timers_.end()) {
      const std::vector<double> sorted = Sorted(timer->second.window_);
      for (const auto& [suffix, quantile] : kQuantiles) {
        WriteSample(name, absl::StrCat("{quantile=\"", quantile, "\"}"),
                    sorted.empty() ? NAN : Quantile(sorted, quantile), &text);
      }
      WriteSample(name, "_sum", timer->second.sum_, &text);
      WriteSample(name, "_count", static_cast<double>(timer->second.count_),
                  &text);
    } else {
      families_.at(key).collector([&](Labels labels, double value) {
        WriteSample(name, pattern.PrometheusLabels(labels), value, &text);
      });
    }
  }
  return text;
}

std::vector<Description> Metrics::Descriptions() const {
  std::vector<Description> all;
  const auto add = [&](const std::string& name, Kind kind) {
    const auto help = help_.find(name);
    all.push_back({name, kind, help == help_.end() ? "" : help->second});
  };
  for (const auto& [name, counter] : counters_) add(name, Kind::kCounter);
  for (const auto& [name, gauge] : gauges_) add(name, Kind::kGauge);
  for (const auto& [name, timer] : timers_) add(name, Kind::kTimer);
  for (const auto& [name, family] : families_) add(name, family.kind);
  std::sort(all.begin(), all.end(),
            [](const auto& a, const auto& b) { return a.name < b.name; });
  return all;
}

}  // namespace quorate::metrics
