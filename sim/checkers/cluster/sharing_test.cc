// The checkers of shares and quotas see what they are there for, and nothing in
// what is right.

#include "sim/checkers/cluster/sharing.h"

#include <string>

#include "gtest/gtest.h"
#include "sim/checkers/cluster/fair_shares.h"
#include "sim/checkers/cluster/quota.h"
#include "sim/world/world.h"

namespace quorate::sim {
namespace {

constexpr int64_t kCpu = 1000;

// Ten cpus, on agents that are named as they are used.
class SharingTest : public testing::Test {
 protected:
  SharingTest() {
    sharing_.total = {{"cpus", 10 * kCpu}};
    sharing_.free = sharing_.total;
    sharing_.line = {{"a", "f"}, {"b", "g"}};
  }

  void Hold(const Sharing::Taker& taker, const std::string& agent, int cpus,
            uint64_t offer = 0) {
    const Sharing::Scalars amounts = {{"cpus", cpus * kCpu}};
    sharing_.holdings.push_back({.taker = taker,
                                 .agent = agent,
                                 .all = amounts,
                                 .unreserved = amounts,
                                 .offer = offer});
    sharing_.free["cpus"] -= cpus * kCpu;
    sharing_.offerable = sharing_.free;
  }
  std::string Said() { return world_.failure().value_or(""); }

  World world_{1};
  Sharing sharing_{.first_new_offer = 5};
};

using QuotaKeptTest = SharingTest;
using FairSharesTest = SharingTest;

TEST_F(QuotaKeptTest, OffersStayBelowLimits) {
  sharing_.quotas["a"] = {.limits = {{"cpus", 3 * kCpu}}};
  QuotaKept quota(world_);
  Hold({"a", "f"}, "1", 2);
  Hold({"a/x", "f"}, "2", 1, 5);
  quota.Offered("m", sharing_);
  EXPECT_EQ(Said(), "");
  // What is reserved counts as well.
  sharing_.reserved["a"] = {{"cpus", 1}};
  quota.Offered("m", sharing_);
  EXPECT_EQ(Said(),
            "m offers cpus to role a, which has 3.001 then; its limit is 3");
}

TEST_F(QuotaKeptTest, WhatIsThereForOtherReasonsMayBeAboveTheLimit) {
  sharing_.quotas["a"] = {.limits = {{"cpus", 1 * kCpu}}};
  Hold({"a", "f"}, "1", 2);
  Hold({"a", "f"}, "2", 2, 4);
  Hold({"b", "g"}, "3", 2, 5);
  QuotaKept(world_).Offered("m", sharing_);
  EXPECT_EQ(Said(), "");
}

TEST_F(QuotaKeptTest, OffersLeaveHeadroomForGuarantees) {
  sharing_.quotas["a"] = {.guarantees = {{"cpus", 4 * kCpu}}};
  QuotaKept quota(world_);
  Hold({"b", "g"}, "1", 6, 5);
  quota.Offered("m", sharing_);
  EXPECT_EQ(Said(), "");
  // Its own guarantee is its to take.
  Hold({"a", "f"}, "2", 2, 6);
  quota.Offered("m", sharing_);
  EXPECT_EQ(Said(), "");
  Hold({"b", "g"}, "3", 1, 7);
  quota.Offered("m", sharing_);
  EXPECT_NE(Said(), "");
}

TEST_F(QuotaKeptTest, AGuaranteeThatCanBeMetIs) {
  sharing_.quotas["a"] = {.guarantees = {{"cpus", 4 * kCpu}}};
  Hold({"b", "g"}, "1", 6);
  const auto wait = [this](QuotaKept& quota) {
    for (int i = 0; i < QuotaKept::kWaitLimit; ++i) quota.Sample("m", sharing_);
  };
  QuotaKept quota(world_);
  wait(quota);
  Hold({"a", "f"}, "2", 1, 5);
  quota.Offered("m", sharing_);
  wait(quota);
  EXPECT_EQ(Said(), "");
  // No framework wants it.
  const auto line = sharing_.line;
  sharing_.line.clear();
  wait(quota);
  sharing_.line = line;
  wait(quota);
  // Nothing is free.
  sharing_.offerable.clear();
  wait(quota);
  EXPECT_EQ(Said(), "");
  sharing_.offerable = sharing_.free;
  wait(quota);
  EXPECT_EQ(Said(), "");
  quota.Sample("m", sharing_);
  EXPECT_NE(Said(), "");
}

TEST_F(FairSharesTest, TheLowerShareComesFirst) {
  Hold({"a", "f"}, "1", 2);
  Hold({"b", "g"}, "2", 1, 5);
  Hold({"b", "g"}, "3", 1, 6);
  Hold({"b", "g"}, "4", 1, 7);
  FairShares shares(world_);
  shares.Check("m", world_.now(), sharing_);
  EXPECT_EQ(Said(), "");
  EXPECT_EQ(shares.compared(), 3);
  Hold({"b", "g"}, "5", 1, 8);
  FairShares(world_).Check("m", world_.now(), sharing_);
  EXPECT_EQ(Said(),
            "m offers agent 5 to framework g in role b, although f in role a "
            "has less");
}

TEST_F(FairSharesTest, WeightsCount) {
  sharing_.weights["a"] = 2;
  Hold({"a", "f"}, "1", 2);
  Hold({"b", "g"}, "2", 2);
  Hold({"a", "f"}, "3", 1, 5);
  FairShares(world_).Check("m", world_.now(), sharing_);
  EXPECT_EQ(Said(), "");
  sharing_.weights["a"] = 0.5;
  FairShares(world_).Check("m", world_.now(), sharing_);
  EXPECT_NE(Said(), "");
}

TEST_F(FairSharesTest, RolesAreComparedWhereTheyPart) {
  sharing_.line = {{"a", "f"}, {"a/x", "f"}, {"a/x", "g"}, {"b", "h"}};
  // Role a has more than b; that is between those two.
  Hold({"b", "h"}, "1", 5);
  Hold({"a", "f"}, "2", 2);
  Hold({"a/x", "f"}, "3", 1);
  Hold({"a/x", "g"}, "4", 1, 5);
  FairShares(world_).Check("m", world_.now(), sharing_);
  EXPECT_EQ(Said(), "");
  Hold({"a/x", "g"}, "5", 1, 6);
  FairShares(world_).Check("m", world_.now(), sharing_);
  EXPECT_EQ(Said(), "");
  // Now a/x has more than a's own frameworks.
  Hold({"a/x", "f"}, "6", 1, 7);
  FairShares(world_).Check("m", world_.now(), sharing_);
  EXPECT_NE(Said(), "");
}

TEST_F(FairSharesTest, AFrameworkWithAFilterIsSkipped) {
  FairShares shares(world_);
  Hold({"a", "f"}, "1", 2, 5);
  shares.Check("m", world_.now(), sharing_);
  sharing_.holdings.clear();
  sharing_.first_new_offer = 6;
  Hold({"b", "g"}, "2", 1);
  Hold({"b", "g"}, "1", 2, 6);
  shares.Check("m", world_.now(), sharing_);
  EXPECT_EQ(Said(), "");
  // More than it has refused.
  sharing_.holdings.back().all["cpus"] = 3 * kCpu;
  shares.Check("m", world_.now(), sharing_);
  EXPECT_NE(Said(), "");
}

TEST_F(FairSharesTest, ALongFilterIsRememberedUntilItEnds) {
  sharing_.long_filters["f"] = std::chrono::minutes(2);
  FairShares shares(world_);
  Hold({"a", "f"}, "1", 2, 5);
  shares.Check("m", world_.now(), sharing_);
  sharing_.holdings.clear();
  sharing_.first_new_offer = 6;
  Hold({"b", "g"}, "2", 1);
  Hold({"b", "g"}, "1", 2, 6);
  shares.Check("m", world_.now(), sharing_);
  shares.Check("m", world_.now() + std::chrono::seconds(119), sharing_);
  EXPECT_EQ(Said(), "");
  shares.Check("m", world_.now() + std::chrono::seconds(121), sharing_);
  EXPECT_NE(Said(), "");
}

TEST(OfferNumberTest, IsTheLastPartOfTheId) {
  EXPECT_EQ(OfferNumber("4a1c8f0e-O-O41"), 42);
  EXPECT_EQ(OfferNumber("4a1c8f0e-S1"), 0);
  EXPECT_EQ(OfferNumber(""), 0);
}

TEST_F(FairSharesTest, APauseIsToleratedOnlyBriefly) {
  FairShares shares(world_);
  Hold({"a", "f"}, "1", 2);
  Hold({"a", "f"}, "2", 2, 5);
  world_.Took(Fault::kPause, "m");
  shares.Check("m", world_.now(), sharing_);
  EXPECT_EQ(Said(), "");
  shares.Check("m", world_.now() + 2 * FairShares::kLongestFilter, sharing_);
  EXPECT_NE(Said(), "");
}

}  // namespace
}  // namespace quorate::sim
