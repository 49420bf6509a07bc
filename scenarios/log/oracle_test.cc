// The oracle must often give each verdict: a scenario in which the log always
// has to recover, or never can, would prove little.

#include <glog/logging.h>

#include <cstdio>
#include <map>
#include <string>

#include "gtest/gtest.h"
#include "scenarios/scenario.h"
#include "sim/checkers/log/recoverability.h"

namespace quorate::scenarios {
namespace {

class VerdictCounter final : public sim::WorldObserver {
 public:
  void OnNote(const Note& note) override {
    if (note.who == "oracle") ++verdicts[note.what];
  }
  std::map<std::string, int> verdicts;
};

TEST(OracleTest, GivesEachVerdictOften) {
  FLAGS_minloglevel = google::FATAL;
  const Scenario* scenario = FindScenario("RandomFaults.WithDataLoss");
  ASSERT_NE(scenario, nullptr);
  VerdictCounter counter;
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    const Outcome outcome =
        scenarios::Run(*scenario, seed, {.observer = &counter});
    ASSERT_FALSE(outcome.failure) << *outcome.failure;
  }
  const auto times = [&](sim::Recovery recovery) {
    return counter.verdicts[ToString(recovery)];
  };
  // Each run begins with one verdict of kMust.
  EXPECT_GT(times(sim::Recovery::kMust), 200 + 50);
  EXPECT_GT(times(sim::Recovery::kMay), 10);
  EXPECT_GT(times(sim::Recovery::kMustNot), 20);
  for (const auto& [verdict, count] : counter.verdicts) {
    std::printf("%s: %d\n", verdict.c_str(), count);
  }
}

}  // namespace
}  // namespace quorate::scenarios
