#include "scenarios/runner/totals.h"

#include <string>

#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "sim/report/check_counts.h"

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

TEST(TotalsTest, RatesOnlyTheRunsThatTookSteps) {
  Result result;
  result.cpu_seconds = 0.5;
  Totals totals;
  totals.Add(result);
  EXPECT_EQ(totals.StepsLine(), "");
  sim::World world(1);
  for (const char* check : {sim::kStepIsTaken, sim::kStepIsTaken, "it works"})
    sim::CountJudged(world, check, false);
  result.tolerated = world.tolerated();
  totals.Add(result);

  EXPECT_EQ(totals.StepsLine(), "2 steps in 1 run, 4.0 per CPU second\n");
  EXPECT_EQ(totals.ToleratedTable(),
            "    judged  under faults  check\n"
            "         1             0  it works\n");
  const std::string json = totals.Json(1, 1, Options());
  EXPECT_TRUE(absl::StrContains(json, R"("steps_per_cpu_second":4)")) << json;
}

TEST(TotalsTest, ListsEachCheckWithItsExemptions) {
  sim::World world(1);
  for (const bool under_faults : {false, true, true, true})
    sim::CountJudged(world, "it works", under_faults);
  sim::CountExempted(world, "it works", "a host is down", true);
  sim::CountCovered(world, "it works", "a host is down", /*has_failed=*/false);
  world.Tolerate("a leader stepped down");
  Result result;
  result.tolerated = world.tolerated();
  Totals totals;
  totals.Add(result);

  const std::string table = totals.ToleratedTable();
  EXPECT_TRUE(absl::StrContains(table, " 75 %  it works\n")) << table;
  const std::string json = totals.Json(1, 1, Options());
  EXPECT_TRUE(absl::StrContains(
      json,
      R"("tolerated":{"a leader stepped down":1},"checks":{"it works":)"
      R"({"judged":4,"judged_under_faults":3,"exempted_under_faults":1,)"
      R"("exempted":{"a host is down":1},"covered":{"a host is down":0}}})"))
      << json;
}

}  // namespace
}  // namespace quorate::scenarios
