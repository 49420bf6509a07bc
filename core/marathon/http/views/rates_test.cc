#include "core/marathon/http/views/rates.h"

#include <chrono>
#include <cmath>

#include "gtest/gtest.h"

namespace quorate::marathon {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST(Meter, ApproachesASteadyRateAndDecaysAfterIt) {
  io::Instant now;
  Meter meter(now);
  for (int i = 0; i < 6000; ++i) meter.Mark(now += milliseconds(100));
  EXPECT_NEAR(meter.Read(now).mean_rate, 10, 0.001);
  EXPECT_NEAR(meter.Read(now).recent_rates[0], 10, 0.1);
  EXPECT_NEAR(meter.Read(now + seconds(60)).recent_rates[0], 10 / M_E, 0.1);
}

TEST(DurationMeter, DescribesTheLatestSamplesAndCountsAll) {
  const io::Instant start;
  DurationMeter meter(start);
  EXPECT_EQ(meter.Read(start).Quantile(0.5), 0);
  for (int i = 1; i <= 2024; ++i) meter.Record(start, start + seconds(i));
  const TimerReading reading = meter.Read(start + seconds(2024));
  EXPECT_EQ(reading.meter.count, 2024);
  EXPECT_EQ(reading.Quantile(0), 1001);
  EXPECT_EQ(reading.Quantile(0.5), 1513);
  EXPECT_EQ(reading.Quantile(1), 2024);
  EXPECT_EQ(reading.Mean(), 1512.5);
  EXPECT_NEAR(reading.StandardDeviation(), 1024 / std::sqrt(12), 0.01);
}

}  // namespace
}  // namespace quorate::marathon
