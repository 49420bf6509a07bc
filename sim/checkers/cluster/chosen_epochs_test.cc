#include "sim/checkers/cluster/chosen_epochs.h"

#include "gtest/gtest.h"
#include "sim/checkers/testing/chosen_log.h"
#include "sim/checkers/testing/verdict.h"

namespace quorate::sim {
namespace {

TEST(ChosenEpochsTest, NoCommandOfAnEpochThatWasNotChosen) {
  const auto accepts = [](uint64_t epoch) {
    World world(1);
    LogAgreement agreement(world);
    Choose(agreement, 1, LeaderOf(1, "a"));
    Choose(agreement, 2, AppendOf("x"));
    Vote(agreement, 3, LeaderOf(2, "b"), {"a"}, {"a", "b", "c"});
    ChosenEpochs checker(world, agreement);
    checker.Accepts("agent", 1);
    checker.Accepts("agent", epoch);
    return world.failure().value_or("");
  };
  EXPECT_EQ(accepts(1), "");
  EXPECT_NE(accepts(2), "");  // an append
  EXPECT_NE(accepts(3), "");  // proposed, and not chosen
  EXPECT_NE(accepts(7), "");
}

}  // namespace
}  // namespace quorate::sim
