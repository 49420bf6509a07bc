#include "core/agent/http/ledger.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "core/agent/http/usage.pb.h"

namespace quorate::agent {
namespace {

constexpr int32_t kShortPeriod = 300;
constexpr int32_t kLongPeriod = 3600;
constexpr int64_t kShortPeriodsSpan = 24 * 3600;
// Upper bounds on their sizes in the file.
constexpr size_t kStoredPeriodBytes = 68;
constexpr size_t kStoredSeriesBytes = 16;

constexpr const char* kQuantityKeys[Usage::kQuantities] = {
    "instances",
    "cpus",
    "mem_bytes",
    "disk_bytes",
    "net_rx_bytes_per_sec",
    "net_tx_bytes_per_sec",
    "cpus_reserved",
    "mem_reserved_bytes",
    "disk_reserved_bytes",
    "cpus_peak",
    "mem_peak_bytes"};

}  // namespace

Usage::Usage() { values.fill(std::numeric_limits<float>::quiet_NaN()); }

void Usage::Add(const Usage& other) {
  for (int i = 0; i < kQuantities; ++i) {
    const float sum = values[i] + other.values[i];
    // fmax ignores a NaN.
    values[i] = i >= kCpusPeak || std::isnan(sum)
                    ? std::fmax(values[i], other.values[i])
                    : sum;
  }
}

Usage Usage::Times(double factor) const {
  Usage product = *this;
  for (int i = 0; i < kCpusPeak; ++i)
    product.values[i] = static_cast<float>(values[i] * factor);
  return product;
}

void Usage::Write(json::JsonWriter& out) const {
  for (int i = 0; i < kQuantities; ++i) {
    if (!std::isfinite(values[i])) continue;
    out.Key(kQuantityKeys[i]).Double(std::round(values[i] * 1e3) / 1e3);
  }
}

void UsageLedger::Series::Add(const Period& period) {
  const auto place =
      std::ranges::lower_bound(periods, period.start, {}, &Period::start);
  if (place == periods.end() || place->start != period.start) {
    periods.insert(place, period);
    return;
  }
  place->measured_seconds += period.measured_seconds;
  place->sums.Add(period.sums);
}

void UsageLedger::Record(const std::string& name, const std::string& user,
                         Usage usage, int64_t now, double seconds) {
  usage.values[Usage::kCpusPeak] = usage.values[Usage::kCpus];
  usage.values[Usage::kMemoryPeak] = usage.values[Usage::kMemory];
  Series& series = series_[name];
  series.user = user;
  series.Add({now - now % kShortPeriod, kShortPeriod,
              static_cast<float>(seconds), usage.Times(seconds)});
}

void UsageLedger::Trim(int64_t now) {
  const int64_t recent = now - now % kLongPeriod - kShortPeriodsSpan;
  for (auto& [name, series] : series_) {
    for (Period period : std::exchange(series.periods, {})) {
      if (period.start < recent) {
        period.start -= period.start % kLongPeriod;
        period.length = kLongPeriod;
      }
      // A period in the future is from a clock that was wrong.
      if (period.start + period.length > now - kSpan &&
          period.start < now + kSpan)
        series.Add(period);
    }
  }
  for (int64_t span = kSpan;; span -= kLongPeriod) {
    size_t bytes = 0;
    for (auto it = series_.begin(); it != series_.end();) {
      auto& [name, series] = *it;
      std::erase_if(series.periods, [&](const Period& period) {
        return name != kHost &&
               (span < 0 || period.start + period.length <= now - span);
      });
      if (series.periods.empty()) {
        it = series_.erase(it);
        continue;
      }
      bytes += kStoredSeriesBytes + name.size() + series.user.size() +
               series.periods.size() * kStoredPeriodBytes;
      ++it;
    }
    if (bytes <= kMaxBytes || span < 0) return;
  }
}

const std::string* UsageLedger::UserOf(const std::string& name) const {
  const auto found = series_.find(name);
  return found == series_.end() ? nullptr : &found->second.user;
}

void UsageLedger::Write(const std::string& name, int64_t since,
                        json::JsonWriter& out) const {
  out.StartArray();
  if (series_.contains(name) && series_.contains(kHost)) {
    const std::vector<Period>& hosts = series_.at(kHost).periods;
    for (const Period& period : series_.at(name).periods) {
      const auto host =
          std::ranges::lower_bound(hosts, period.start, {}, &Period::start);
      if (period.start + period.length <= since || host == hosts.end())
        continue;
      out.StartObject().Key("time").Int(period.start * 1000);
      out.Key("seconds").Int(period.length);
      period.sums.Times(1.0 / host->measured_seconds).Write(out);
      out.EndObject();
    }
  }
  out.EndArray();
}

std::string UsageLedger::Serialize() const {
  StoredUsage stored;
  for (const auto& [name, series] : series_) {
    StoredUsage::Series& each = *stored.add_series();
    each.set_name(name);
    each.set_user(series.user);
    for (const Period& period : series.periods) {
      StoredUsage::Period& out = *each.add_periods();
      out.set_start(period.start);
      out.set_length(period.length);
      out.set_measured_seconds(period.measured_seconds);
      for (const float sum : period.sums.values) out.add_sums(sum);
    }
  }
  return stored.SerializeAsString();
}

absl::StatusOr<UsageLedger> UsageLedger::Parse(const std::string& bytes) {
  const absl::Status damaged = absl::DataLossError("the file is damaged");
  StoredUsage stored;
  if (!stored.ParseFromString(bytes)) return damaged;
  UsageLedger ledger;
  for (const StoredUsage::Series& each : stored.series()) {
    Series& series = ledger.series_[each.name()];
    series.user = each.user();
    for (const StoredUsage::Period& in : each.periods()) {
      if (in.start() >> 40 != 0 || !(in.measured_seconds() > 0)) return damaged;
      Period period{in.start(), in.length(), in.measured_seconds()};
      std::copy_n(in.sums().begin(),
                  std::min<int>(in.sums_size(), Usage::kQuantities),
                  period.sums.values.begin());
      series.Add(period);
    }
  }
  return ledger;
}

}  // namespace quorate::agent
