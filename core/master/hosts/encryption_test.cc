#include "core/master/hosts/encryption.h"

#include <gmock/gmock.h>

#include <array>

namespace quorate::master {
namespace {

using testing::HasSubstr;

// Two public hosts in clear, which have heard each other through WireGuard.
class EncryptionTest : public testing::Test {
 protected:
  EncryptionTest() {
    facts_.stored.set_port(4799);
    for (uint32_t i = 0; i < 2; ++i) {
      facts_.hosts.push_back(
          {.name = i == 0 ? "a" : "b",
           .address = *overlay::ParseAddress("203.0.113.1") + i,
           .subnet = 256 * (i + 1),
           .report = &reports_[i]});
      reports_[i].mutable_encryption()->add_heard(256 * (2 - i));
    }
  }

  // Takes the next step, and returns the new state.
  std::string Advance() {
    step_ = NextEncryptionStep(facts_);
    facts_.stored.set_encrypted(step_.encrypted);
    facts_.stored.set_encryption_pending(step_.pending);
    if (step_.pending) return step_.encrypted ? "switching" : "trying";
    return step_.encrypted ? "encrypted" : "clear";
  }

  std::array<overlay::Report, 2> reports_;
  EncryptionFacts facts_;
  EncryptionStep step_;
};

TEST_F(EncryptionTest, ClearTrafficIsAcceptedUntilEveryHostEncrypts) {
  EXPECT_EQ(Advance(), "switching");
  reports_[0].mutable_encryption()->set_sends_encrypted(true);
  EXPECT_EQ(Advance(), "switching");
  reports_[1].mutable_encryption()->set_sends_encrypted(true);
  EXPECT_EQ(Advance(), "encrypted");
  facts_.hosts[0].report = nullptr;
  facts_.hosts[1].reachable = false;
  EXPECT_EQ(Advance(), "encrypted");
}

TEST_F(EncryptionTest, OnlySeveralHostsWithAPublicOneEncryptUnasked) {
  facts_.flag = false;
  EXPECT_EQ(Advance(), "clear");
  facts_.flag.reset();
  facts_.hosts[1].reachable = false;
  EXPECT_EQ(Advance(), "clear");
  facts_.hosts[1].reachable = true;
  for (auto& host : facts_.hosts)
    host.address = *overlay::ParseAddress("10.0.0.0") + host.subnet;
  EXPECT_EQ(Advance(), "clear");
  facts_.flag = true;
  EXPECT_EQ(Advance(), "switching");
}

TEST_F(EncryptionTest, AnUnreachableHostDelaysTheUnaskedSwitch) {
  facts_.hosts.push_back({.name = "away", .reachable = false});
  EXPECT_EQ(Advance(), "trying");
  EXPECT_NE(step_.obstacle.find("away is not connected"), std::string::npos);
  facts_.flag = true;
  EXPECT_EQ(Advance(), "switching");
}

TEST_F(EncryptionTest, ANetworkWithoutHostsEncryptsAtOnce) {
  facts_.hosts.clear();
  facts_.flag = true;
  EXPECT_EQ(Advance(), "encrypted");
}

TEST_F(EncryptionTest, AClosedPortOrAMissingToolIsAFault) {
  reports_[1].mutable_encryption()->clear_heard();
  EXPECT_EQ(Advance(), "trying");
  EXPECT_THAT(step_.obstacle,
              HasSubstr("from a reaches b; open UDP port 4800"));
  EXPECT_TRUE(step_.is_fault);
  reports_[1].set_encryption_obstacle("wg is missing");
  EXPECT_EQ(Advance(), "trying");
  EXPECT_THAT(step_.obstacle, HasSubstr("host b: wg is missing"));
  EXPECT_TRUE(step_.is_fault);
  reports_[1].mutable_encryption()->set_exempt(true);
  EXPECT_EQ(Advance(), "switching");
}

TEST_F(EncryptionTest, AnUpgradeIsAwaitedWithoutAFault) {
  facts_.older_masters = {"203.0.113.9:5050"};
  EXPECT_EQ(Advance(), "trying");
  EXPECT_THAT(step_.obstacle, HasSubstr("masters at 203.0.113.9:5050"));
  EXPECT_FALSE(step_.is_fault);
  reports_[1].clear_encryption();
  EXPECT_EQ(Advance(), "trying");
  EXPECT_THAT(step_.obstacle, HasSubstr("the agent of b runs 3.5"));
  EXPECT_FALSE(step_.is_fault);
  facts_.hosts[1].report = nullptr;
  EXPECT_EQ(Advance(), "trying");
  EXPECT_THAT(step_.obstacle, HasSubstr("the agent of b is not connected"));
  EXPECT_FALSE(step_.is_fault);
}

}  // namespace
}  // namespace quorate::master
