// Former names of scenarios and mutations keep working. This test links all
// suites.

#include "scenarios/runner/former_names.h"

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "gtest/gtest.h"
#include "scenarios/runner/kept_seeds.h"
#include "scenarios/runner/options.h"
#include "scenarios/scenario.h"
#include "scenarios/tools/mutations.h"

namespace quorate::scenarios {
namespace {

using Names = std::vector<std::string>;

// Returns the scenarios that --scenario=`wanted` selects.
Names Selected(absl::string_view wanted) {
  Names names;
  for (const Scenario& scenario : All()) {
    if (Chosen(scenario.name, std::string(wanted))) {
      names.push_back(scenario.name);
    }
  }
  return names;
}

TEST(FormerNamesTest, EachLeadsToAnExistingScenario) {
  for (const FormerName& alias : FormerNames()) {
    const Scenario* scenario = FindScenario(alias.former);
    ASSERT_NE(scenario, nullptr) << alias.former;
    EXPECT_EQ(scenario->name, alias.current);
    EXPECT_EQ(Selected(alias.former), Names{scenario->name});
  }
  EXPECT_EQ(FindScenario("Storm."), nullptr);
}

TEST(FormerNamesTest, PrefixesSelectTheRenamedScenarios) {
  EXPECT_EQ(Selected("Storm.With"), (Names{"RandomFaults.WithChangingMembers",
                                           "RandomFaults.WithTruncation"}));
  EXPECT_EQ(Selected("Storm.").size(), 8u);
  EXPECT_EQ(Selected("Shell").size(), 8u);
  EXPECT_EQ(Selected("Storm.OfFive,Swarm.Log"),
            (Names{"RandomFaults.FiveReplicas", "Swarm.Log"}));
  EXPECT_EQ(Selected("Storm.Unknown"), Names{});
}

TEST(FormerNamesTest, AreAcceptedInSeedsFiles) {
  const auto kept = ParseKeptSeeds("Storm.OfThree 7  # why\n");
  ASSERT_TRUE(kept.ok()) << kept.status();
  EXPECT_EQ(kept->front().story, "RandomFaults.ThreeReplicas");
}

TEST(MutationNamesTest, CurrentAndFormerNamesFindTheirMutation) {
  for (const Mutation& mutation : Mutations()) {
    EXPECT_EQ(FindMutation(mutation.name), &mutation) << mutation.name;
    if (mutation.former_name == nullptr) continue;
    EXPECT_EQ(FindMutation(mutation.former_name), &mutation) << mutation.name;
  }
  EXPECT_EQ(FindMutation(""), nullptr);
}

TEST(MutationNamesTest, TheTableUsesCurrentScenarioNames) {
  for (const Mutation& mutation : Mutations()) {
    const Scenario* scenario = FindScenario(mutation.story);
    ASSERT_NE(scenario, nullptr) << mutation.story;
    EXPECT_EQ(scenario->name, mutation.story);
  }
}

TEST(MutationNamesTest, TheSwarmsDrawTheKnobsOfTheTable) {
  for (const Mutation& mutation : Mutations()) {
    uint64_t seed = 1;
    while (seed < 2000 && !HasKnobs(mutation, seed)) ++seed;
    EXPECT_LT(seed, 2000) << mutation.name;
  }
}

TEST(MutationNamesTest, BothSpellingsOfTheFlagAreAccepted) {
  EXPECT_EQ(ParseMutationFlag("--mutation=a name"), "a name");
  EXPECT_EQ(ParseMutationFlag("--plant=a name"), "a name");
  EXPECT_FALSE(ParseMutationFlag("--mutations=5"));
  EXPECT_FALSE(ParseMutationFlag("1000"));
}

}  // namespace
}  // namespace quorate::scenarios
