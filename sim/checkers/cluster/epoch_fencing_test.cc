#include "sim/checkers/cluster/epoch_fencing.h"

#include "gtest/gtest.h"
#include "sim/checkers/testing/verdict.h"

namespace quorate::sim {
namespace {

TEST(EpochFencingTest, AnAgentAcceptsNoOlderEpoch) {
  EXPECT_EQ(Verdict<EpochFencing>([](EpochFencing& c) {
              c.Accepts("x", 5);
              c.Accepts("y", 3);
              c.Accepts("x", 5);
              c.Accepts("x", 6);
            }),
            "");
  EXPECT_NE(Verdict<EpochFencing>([](EpochFencing& c) {
              c.Accepts("x", 5);
              c.Accepts("x", 4);
            }),
            "");
}

}  // namespace
}  // namespace quorate::sim
