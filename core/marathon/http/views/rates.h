// Meters and timers, with the figures that Dropwizard Metrics reports for them.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_RATES_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_RATES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "io/clock.h"

namespace quorate::marathon {

struct MeterReading {
  int64_t count = 0;
  // Events per second: since the start, and as exponentially weighted averages
  // over 1, 5 and 15 minutes.
  double mean_rate = 0;
  std::array<double, 3> recent_rates = {};
};

// Counts events and estimates their rate.
class Meter {
 public:
  explicit Meter(io::Instant start) : start_(start), last_(start) {}

  void Mark(io::Instant now);
  MeterReading Read(io::Instant now) const;

 private:
  io::Instant start_;
  io::Instant last_;
  int64_t count_ = 0;
  std::array<double, 3> rates_ = {};  // As of `last_`.
};

struct TimerReading {
  // All are 0 without samples.
  double Quantile(double fraction) const;
  double Mean() const;
  double StandardDeviation() const;

  MeterReading meter;
  std::vector<double> seconds;  // The latest samples, in ascending order.
};

// A meter that also keeps the durations of the latest events.
class DurationMeter {
 public:
  static constexpr size_t kSamples = 1024;

  explicit DurationMeter(io::Instant start) : meter_(start) {}

  void Record(io::Instant began, io::Instant now);
  TimerReading Read(io::Instant now) const;

 private:
  Meter meter_;
  std::vector<double> seconds_;  // A ring.
  size_t oldest_ = 0;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_RATES_H_
