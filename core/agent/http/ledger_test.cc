#include "core/agent/http/ledger.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"

namespace quorate::agent {
namespace {

constexpr int64_t kDay = 24 * 3600;
constexpr int64_t kStart = 20000 * kDay;

Usage WithMemory(float bytes) {
  Usage usage;
  usage.values[Usage::kMemory] = bytes;
  return usage;
}

json::Value HistoryOf(const UsageLedger& ledger, const std::string& name) {
  std::string text;
  json::JsonWriter out(&text);
  ledger.Write(name, 0, out);
  return *json::Parse(text);
}

TEST(UsageLedger, KeepsAWeekOfMeansAndPeaks) {
  UsageLedger ledger;
  int64_t now = kStart;
  for (; now < kStart + 9 * kDay; now += 150) {
    ledger.Record(UsageLedger::kHost, "", WithMemory(1000), now, 150);
    // The service runs for half of the time.
    if (now % 300 == 0) ledger.Record("/web", "", WithMemory(100), now, 150);
    if (now % kDay == 0) ledger.Trim(now);
  }
  ledger.Trim(now);
  const json::Value history =
      HistoryOf(*UsageLedger::Parse(ledger.Serialize()), "/web");
  ASSERT_EQ(history.items().size(), 6 * 24 + 24 * 12);
  EXPECT_EQ(history.items().front()["time"].AsInt(), (now - 7 * kDay) * 1000);
  for (const json::Value& period : history.items()) {
    EXPECT_EQ(period["mem_bytes"].AsDouble(), 50);
    EXPECT_EQ(period["mem_peak_bytes"].AsDouble(), 100);
    EXPECT_TRUE(period["cpus"].is_null());
  }
}

TEST(UsageLedger, ManyServicesShortenTheirHistory) {
  UsageLedger ledger;
  int64_t now = kStart;
  for (; now < kStart + 7 * kDay; now += 3600) {
    ledger.Record(UsageLedger::kHost, "", WithMemory(1), now, 20);
    for (int i = 0; i < 900; ++i)
      ledger.Record(absl::StrCat("/", i), "", WithMemory(1), now, 20);
  }
  ledger.Trim(now);
  EXPECT_LE(ledger.Serialize().size(), UsageLedger::kMaxBytes);
  EXPECT_EQ(HistoryOf(ledger, UsageLedger::kHost).items().size(), 7 * 24);
  EXPECT_GT(HistoryOf(ledger, "/0").items().size(), 5 * 24);
  EXPECT_FALSE(UsageLedger::Parse("damaged").ok());
}

}  // namespace
}  // namespace quorate::agent
