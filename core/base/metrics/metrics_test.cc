#include "core/base/metrics/metrics.h"

#include <gtest/gtest.h>

namespace quorate::metrics {
namespace {

TEST(MetricsTest, OneFlatObjectSortedByName) {
  Metrics metrics;
  double level = 0.5;
  Counter& launched = metrics.AddCounter("slave/tasks_launched");
  metrics.AddGauge("master/elected", [&] { return level; });
  ++launched;
  ++launched;
  EXPECT_EQ(metrics.ToJson(),
            R"({"master/elected":0.5,"slave/tasks_launched":2.0})");

  level = 1;
  EXPECT_EQ(metrics.Snapshot().at("master/elected"), 1);
}

TEST(MetricsTest, ACounterIsSharedByItsName) {
  Metrics metrics;
  ++metrics.AddCounter("a");
  ++metrics.AddCounter("a");
  EXPECT_EQ(metrics.ToJson(), R"({"a":2.0})");
}

TEST(MetricsDeathTest, NamesAreUsedOnce) {
  Metrics metrics;
  metrics.AddGauge("a", [] { return 1.0; });
  EXPECT_DEATH(metrics.AddGauge("a", [] { return 2.0; }), "two metrics");
}

TEST(MetricsTest, TimersReportTheLatestWindow) {
  Metrics metrics;
  Timer& timer = metrics.AddTimer("store_ms", "Writes.");
  EXPECT_EQ(metrics.ToJson(), R"({"store_ms/count":0.0})");
  timer.Record(1e6);
  for (size_t i = Timer::kWindow; i > 0; --i) timer.Record(i);
  auto values = metrics.Snapshot();
  EXPECT_EQ(values["store_ms"], 1);
  EXPECT_EQ(values["store_ms/count"], Timer::kWindow + 1);
  EXPECT_EQ(values["store_ms/min"], 1);
  EXPECT_EQ(values["store_ms/p50"], 500.5);
  EXPECT_EQ(values["store_ms/max"], Timer::kWindow);
}

TEST(MetricsTest, FamiliesBecomeNamesOrLabels) {
  Metrics metrics;
  double level = 0;
  metrics.BeforeSnapshot([&] { ++level; });
  metrics.AddCounter("master/calls", "All\ncalls.") += 3;
  metrics.AddFamily("master/calls/{type}/{state}", Kind::kCounter, "Some.",
                    [](const auto& emit) { emit({"kill", "ok"}, 2); });
  metrics.AddFamily("roles/{role}/share", Kind::kGauge, "Share.",
                    [&](const auto& emit) { emit({"a/\"b\"\n"}, level); });
  EXPECT_EQ(metrics.ToJson(), R"({"master/calls":3.0,)"
                              R"("master/calls/kill/ok":2.0,)"
                              R"("roles/a/\"b\"\n/share":1.0})");
  EXPECT_EQ(metrics.ToPrometheus(),
            R"(# HELP mesos_master_calls master/calls: All\ncalls.
# TYPE mesos_master_calls counter
mesos_master_calls 3.0
# HELP mesos_master_calls_by_type_state master/calls/{type}/{state}: Some.
# TYPE mesos_master_calls_by_type_state counter
mesos_master_calls_by_type_state{type="kill",state="ok"} 2.0
# HELP mesos_roles_share roles/{role}/share: Share.
# TYPE mesos_roles_share gauge
mesos_roles_share{role="a/\"b\"\n"} 2.0
)");
}

}  // namespace
}  // namespace quorate::metrics
