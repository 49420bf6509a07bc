// The table of mutations names existing scenarios and knobs. This test links
// all suites.

#include <cstdint>

#include "gtest/gtest.h"
#include "scenarios/scenario.h"
#include "scenarios/tools/mutations.h"

namespace quorate::scenarios {
namespace {

TEST(MutationTableTest, EachNameFindsItsMutation) {
  for (const Mutation& mutation : Mutations())
    EXPECT_EQ(FindMutation(mutation.name), &mutation) << mutation.name;
  EXPECT_EQ(FindMutation(""), nullptr);
}

TEST(MutationTableTest, EachScenarioExists) {
  for (const Mutation& mutation : Mutations())
    EXPECT_NE(FindScenario(mutation.scenario), nullptr) << mutation.scenario;
}

TEST(MutationTableTest, TheSwarmsDrawTheKnobsOfTheTable) {
  for (const Mutation& mutation : Mutations()) {
    uint64_t seed = 1;
    while (seed < 2000 && !HasKnobs(mutation, seed)) ++seed;
    EXPECT_LT(seed, 2000) << mutation.name;
  }
}

TEST(MutationTableTest, OnlyTheFlagIsParsed) {
  EXPECT_EQ(ParseMutationFlag("--mutation=a name"), "a name");
  EXPECT_FALSE(ParseMutationFlag("--mutations=5"));
  EXPECT_FALSE(ParseMutationFlag("1000"));
}

}  // namespace
}  // namespace quorate::scenarios
