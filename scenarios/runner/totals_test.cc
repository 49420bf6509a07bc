// The totals are right for more simulated time than one duration can hold.

#include "scenarios/runner/totals.h"

#include <string>

#include "absl/strings/match.h"
#include "gtest/gtest.h"

namespace quorate::scenarios {
namespace {

TEST(TotalsTest, CountsAThousandSimulatedYears) {
  Result year;
  year.simulated = 365 * 24h;
  Totals totals;
  for (int run = 0; run < 1000; ++run) totals.Add(year);

  const std::string line = totals.Line(1);
  EXPECT_TRUE(absl::StrContains(line, " 8760000.0 simulated hours")) << line;
  const std::string row = totals.ScenarioLine(0);
  EXPECT_TRUE(absl::StrContains(row, " 31536000000 simulated s")) << row;
  const std::string json = totals.Json(1, 1, Options());
  EXPECT_TRUE(absl::StrContains(json, "\"simulated_seconds\":31536000000"))
      << json;
  EXPECT_EQ(totals.by_scenario().at(0).simulated, io::Duration::max());
}

}  // namespace
}  // namespace quorate::scenarios
