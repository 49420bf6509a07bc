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

TEST(LogAgreementTest, AViolationShowsTheHistoryOfItsPosition) {
  const std::string cause = Agrees([](LogAgreement& c) {
    log::LogObserver& first = *c.Observe("replica0/disk0");
    log::LogObserver& second = *c.Observe("replica1/disk0");
    first.OnOpened("a");
    second.OnOpened("b");
    first.OnPromised(3, "a");
    first.OnProposed(1, 3, "a", "xx", {"a"});
    first.OnProposed(2, 3, "a", "zz", {"a"});
    first.OnVoted(1, 3, "a", "xx");
    log::LogMessage answer;
    log::SlotReply& reply = *answer.mutable_slot_reply();
    *reply.mutable_ballot() = log::ToProto({3, "b"});
    reply.set_position(1);
    reply.mutable_slot()->set_state(log::SlotProto::FAULTY);
    reply.mutable_slot()->set_hash("xx");
    *reply.mutable_slot()->mutable_ballot() = log::ToProto({3, "a"});
    first.OnSent(answer);
    second.OnProposed(1, 3, "b", "yy", {"a", "b"});
  });
  EXPECT_EQ(cause,
            "ballot 3/replica1 proposed another entry at position 1 than the "
            "one that 3/replica0 has chosen\n"
            "The history of position 1:\n"
            "    0.000000  replica0  starts from replica0/disk0\n"
            "    0.000000  replica1  starts from replica1/disk0\n"
            "    0.000000  replica0  promises 3/replica0\n"
            "    0.000000  replica0  proposes append 7878 in 3/replica0, "
            "which needs 1 of replica0\n"
            "    0.000000  replica0  votes for append 7878 in 3/replica0\n"
            "    0.000000  replica0  reports to 3/replica1: a damaged vote for "
            "append 7878 in 3/replica0\n"
            "    0.000000  replica1  proposes append 7979 in 3/replica1, "
            "which needs 2 of replica0, replica1");
}

TEST(LogAgreementTest, AFailureNamesTheHostOfEachMember) {
  World world(1);
  LogAgreement agreement(world);
  agreement.Observe("replica3/disk0")->OnOpened("0123456789abcdef");
  world.FailStuck("waiting for 30313233");
  EXPECT_EQ(world.failure(), "waiting for replica3:30313233");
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
    return cause.find(LogAgreement::kVoteForgotten) != std::string::npos;
  };
  EXPECT_TRUE(blames({"a", "b"}, /*recent=*/false));
  EXPECT_FALSE(blames({"a", "b"}, /*recent=*/true));
  EXPECT_FALSE(blames({"b", "c"}, /*recent=*/false));
  EXPECT_FALSE(blames({"a", "b", "c"}, /*recent=*/false));
}

}  // namespace
}  // namespace quorate::sim
