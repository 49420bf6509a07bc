#include "core/marathon/http/views/rates.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <numeric>

namespace quorate::marathon {
namespace {

constexpr std::array<double, 3> kRateWindowSeconds = {60, 300, 900};

double SecondsBetween(io::Instant from, io::Instant to) {
  return std::chrono::duration<double>(to - from).count();
}

}  // namespace

void Meter::Mark(io::Instant now) {
  rates_ = Read(now).recent_rates;
  for (size_t i = 0; i < rates_.size(); ++i) {
    rates_[i] += 1 / kRateWindowSeconds[i];
  }
  last_ = now;
  ++count_;
}

MeterReading Meter::Read(io::Instant now) const {
  MeterReading reading{.count = count_};
  if (now > start_) {
    reading.mean_rate =
        static_cast<double>(count_) / SecondsBetween(start_, now);
  }
  for (size_t i = 0; i < rates_.size(); ++i) {
    reading.recent_rates[i] = rates_[i] * std::exp(-SecondsBetween(last_, now) /
                                                   kRateWindowSeconds[i]);
  }
  return reading;
}

double TimerReading::Quantile(double fraction) const {
  if (seconds.empty()) return 0;
  const auto rank =
      static_cast<size_t>(fraction * static_cast<double>(seconds.size()));
  return seconds[std::min(rank, seconds.size() - 1)];
}

double TimerReading::Mean() const {
  if (seconds.empty()) return 0;
  return std::accumulate(seconds.begin(), seconds.end(), 0.0) /
         static_cast<double>(seconds.size());
}

double TimerReading::StandardDeviation() const {
  if (seconds.empty()) return 0;
  const double mean = Mean();
  double squares = 0;
  for (const double sample : seconds) squares += std::pow(sample - mean, 2);
  return std::sqrt(squares / static_cast<double>(seconds.size()));
}

void DurationMeter::Record(io::Instant began, io::Instant now) {
  meter_.Mark(now);
  if (seconds_.size() < kSamples) {
    seconds_.push_back(SecondsBetween(began, now));
    return;
  }
  seconds_[oldest_] = SecondsBetween(began, now);
  oldest_ = (oldest_ + 1) % kSamples;
}

TimerReading DurationMeter::Read(io::Instant now) const {
  TimerReading reading{.meter = meter_.Read(now), .seconds = seconds_};
  std::ranges::sort(reading.seconds);
  return reading;
}

}  // namespace quorate::marathon
