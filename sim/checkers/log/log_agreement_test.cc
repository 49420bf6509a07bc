#include "sim/checkers/log/log_agreement.h"

#include "gtest/gtest.h"
#include "sim/checkers/testing/chosen_log.h"
#include "sim/checkers/testing/verdict.h"

namespace quorate::sim {
namespace {

std::string Agrees(const std::function<void(LogAgreement&)>& scenario) {
  return Verdict<LogAgreement>(scenario);
}

TEST(LogAgreementTest, AcceptsCorrectBehavior) {
  EXPECT_EQ(Agrees([](LogAgreement& c) {
              Choose(c, 1, AppendOf("x"));
              Learn(c, 1, AppendOf("x"), "b");
              Choose(c, 2, AppendOf("y"));
              c.Observe("a")->OnPromised(3, "m");
              c.Observe("b")->OnPromised(2, "m");
              c.Observe("a")->OnPromised(3, "n");
            }),
            "");
}

TEST(LogAgreementTest, OneEntryAtAPosition) {
  EXPECT_NE(Agrees([](LogAgreement& c) {
              Choose(c, 1, AppendOf("x"));
              Learn(c, 1, AppendOf("y"), "b");
            }),
            "");
  EXPECT_NE(Agrees([](LogAgreement& c) { Learn(c, 1, AppendOf("x"), "a"); }),
            "");
  EXPECT_NE(Agrees([](LogAgreement& c) {
              Vote(c, 1, AppendOf("x"), {"a"}, {"a"});
              Learn(c, 1, AppendOf("y"), "a");
            }),
            "");
  // Less than a majority has voted.
  EXPECT_NE(Agrees([](LogAgreement& c) {
              Vote(c, 1, AppendOf("x"), {"a"}, {"a", "b", "c"});
              Learn(c, 1, AppendOf("x"), "a");
            }),
            "");
  EXPECT_NE(Agrees([](LogAgreement& c) {
              Choose(c, 1, AppendOf("x"));
              Choose(c, 2, AppendOf("x"));
            }),
            "");
}

TEST(LogAgreementTest, PromisesAndVotesNeverDecrease) {
  EXPECT_NE(Agrees([](LogAgreement& c) {
              c.Observe("a")->OnPromised(3, "n");
              c.Observe("a")->OnPromised(3, "m");
            }),
            "");
  EXPECT_EQ(Agrees([](LogAgreement& c) {
              c.Observe("a")->OnPromised(3, "n");
              c.DiskRolledBack("a");
              c.Observe("a")->OnPromised(3, "m");
            }),
            "");
  // Once, and not forever.
  EXPECT_NE(Agrees([](LogAgreement& c) {
              c.Observe("a")->OnPromised(3, "n");
              c.DiskRolledBack("a");
              c.Observe("a")->OnPromised(3, "m");
              c.Observe("a")->OnPromised(2, "m");
            }),
            "");
}

TEST(LogAgreementTest, ALostDiskVotesNoMore) {
  EXPECT_NE(Agrees([](LogAgreement& c) {
              Choose(c, 1, AppendOf("x"));
              c.DiskLost("a");
              c.Observe("a2")->OnOpened("a");
              c.Observe("a2")->OnPromised(3, "m");
            }),
            "");
  // The disk holds a backup, regardless of which member ran from it before.
  EXPECT_EQ(Agrees([](LogAgreement& c) {
              Choose(c, 1, AppendOf("x"));
              const auto backup = c.DiskBackedUp("a");
              c.DiskLost("a");
              c.Observe("a2")->OnOpened("d");
              c.DiskRestored("a2", backup);
              EXPECT_EQ(c.MemberOn("a2"), "a");
              c.Observe("a2")->OnPromised(3, "m");
            }),
            "");
}

TEST(LogAgreementTest, BlamesARestoredDiskOnlyForAVoteThatWasNeeded) {
  const auto blames = [](const std::vector<std::string>& voters, bool recent) {
    const std::string cause = Agrees([&](LogAgreement& c) {
      c.Observe("a")->OnOpened("a");
      const auto old = c.DiskBackedUp("a");
      Vote(c, 1, AppendOf("x"), voters, {"a", "b", "c"});
      c.DiskRestored("a", recent ? c.DiskBackedUp("a") : old);
      c.Observe("c")->OnProposed(1, 99, "c", "another", {"a", "b", "c"});
    });
    EXPECT_NE(cause, "");
    return cause.ends_with(LogAgreement::kVoteForgotten);
  };
  EXPECT_TRUE(blames({"a", "b"}, /*recent=*/false));
  EXPECT_FALSE(blames({"a", "b"}, /*recent=*/true));
  EXPECT_FALSE(blames({"b", "c"}, /*recent=*/false));
  EXPECT_FALSE(blames({"a", "b", "c"}, /*recent=*/false));
}

}  // namespace
}  // namespace quorate::sim
