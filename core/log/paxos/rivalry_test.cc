#include "core/log/paxos/rivalry.h"

#include "absl/strings/match.h"
#include "core/log/paxos/usage.h"
#include "gtest/gtest.h"

namespace quorate::log {
namespace {

using enum Ruling;

constexpr uint64_t kProcessAtFork = 7;

void AddMark(uint64_t process, bool is_move, Usage& usage) {
  Truncation truncation;
  truncation.set_to(0);
  Usage::Mark& mark = *truncation.mutable_usage()->add_marks() =
      LastMark(usage);
  mark.set_position(mark.position() + 2);
  mark.set_process(process);
  is_move ? mark.set_moved_at(mark.position())
          : mark.set_changed_at(mark.position());
  mark.set_changes(mark.changes() + (is_move ? 0 : 1));
  mark.set_request("PUT /a\nb");
  EntryProto entry;
  entry.set_type(TRUNCATE);
  entry.add_payload(truncation.SerializeAsString());
  EXPECT_FALSE(FreesSpace(entry));
  RecordUsage(mark.position(), entry, usage);
}

// The words say what has happened on a host since the fork.
Claim ClaimWith(const std::string& words, uint64_t process) {
  const auto has = [&](const char* word) {
    return absl::StrContains(words, word);
  };
  Claim claim = {.boot_nonce = has("throughout") ? kProcessAtFork : process,
                 .follows_host = has("follows")};
  Standing& standing = claim.standing;
  standing.set_members(has("majority") ? 3 : 1);
  standing.set_alone(!has("majority"));
  standing.set_leads(true);
  standing.set_has_leader(true);
  standing.set_length(has("longer") ? 1000 : 100);
  if (has("unmarked")) return claim;
  standing.set_survey(has("partial")  ? Standing::PARTIAL
                      : has("asking") ? Standing::ASKING
                                      : Standing::WHOLE);
  Usage& own = *standing.add_usage();
  Usage& marathon = *standing.add_usage();
  marathon.set_log("Marathon");
  AddMark(kProcessAtFork, /*is_move=*/false, own);
  if (has("moved")) AddMark(claim.boot_nonce, /*is_move=*/true, own);
  if (has("changed")) AddMark(claim.boot_nonce, /*is_move=*/false, own);
  if (has("deployed")) AddMark(process, /*is_move=*/false, marathon);
  if (has("partial")) standing.mutable_usage()->RemoveLast();
  standing.set_host_waits(has("waits"));
  return claim;
}

TEST(RivalryTest, TheHistoryThatPeopleUseGoesOn) {
  const struct {
    const char* winner;
    const char* loser;
    Ruling of_loser = kGiveWay;
    Ruling of_winner = kGoOn;
  } kCases[] = {
      {"changed", "longer throughout moved"},
      {"deployed", "longer throughout moved"},
      {"changed moved", "changed longer throughout"},
      {"changed throughout", "changed deployed longer"},
      {"throughout", "moved longer"},
      {"moved", "longer"},
      {"longer", ""},
      {"changed longer", "deployed"},
      {"majority changed", "majority longer"},
      {"majority changed", "changed longer moved follows"},
      {"changed", "majority longer", kGiveWay, kWait},
      {"changed", "follows", kWait},
      {"changed", "partial", kWait},
      {"changed partial", "", kWait},
      {"changed", "asking", kHold},
      {"follows", "follows changed waits", kWait},
      {"deployed throughout", "changed partial", kWait},
      {"unmarked longer", "deployed", kWait},
      {"unmarked longer", "changed", kWait},
      {"longer", "unmarked"},
  };
  for (const auto& each : kCases) {
    SCOPED_TRACE(std::string(each.winner) + " against " + each.loser);
    const Claim winner = ClaimWith(each.winner, 1),
                loser = ClaimWith(each.loser, 2);
    EXPECT_EQ(Judge(Relation::kFork, winner, loser), each.of_winner);
    EXPECT_EQ(Judge(Relation::kFork, loser, winner), each.of_loser);
  }
}

// Each side may judge by a Hello from before the other's changes and move.
TEST(RivalryTest, OneSideStopsAndNeverBothForGood) {
  constexpr const char* kWords[] = {" changed",  " moved",    " longer",
                                    " majority", " unmarked", " partial"};
  constexpr int kGrowing = 7, kSets = 1 << std::size(kWords);
  const auto claim = [&](int set, uint64_t process) {
    std::string words;
    for (size_t i = 0; i < std::size(kWords); ++i)
      words += (set >> i & 1) != 0 ? kWords[i] : "";
    return ClaimWith(words, process);
  };
  for (const uint64_t process : {uint64_t{1}, kProcessAtFork}) {
    std::vector<Claim> as, bs;
    for (int set = 0; set < kSets; ++set) {
      as.push_back(claim(set, process));
      bs.push_back(claim(set, 2));
    }
    for (int pair = 0; pair < kSets * kSets; ++pair) {
      const int a = pair / kSets, b = pair % kSets;
      ASSERT_TRUE(Judge(Relation::kFork, as[a], bs[b]) != kGoOn ||
                  Judge(Relation::kFork, bs[b], as[a]) != kGoOn)
          << a << " " << b;
      bool a_gives_way = false, b_gives_way = false;
      for (int unheard = 0; unheard <= kGrowing; ++unheard) {
        a_gives_way |=
            Judge(Relation::kFork, as[a], bs[b & ~unheard]) == kGiveWay;
        b_gives_way |=
            Judge(Relation::kFork, bs[b], as[a & ~unheard]) == kGiveWay;
      }
      ASSERT_FALSE(a_gives_way && b_gives_way) << a << " " << b;
    }
  }
}

TEST(UsageTest, AStragglerIsNoForkHoweverManyLeadersItMisses) {
  Usage straggler;
  AddMark(1, /*is_move=*/false, straggler);
  AddMark(2, /*is_move=*/false, straggler);
  Usage leader = straggler;
  for (int i = 0; i < 6 * kMaxMarks; ++i) {
    AddMark(2 + i / 3, /*is_move=*/false, leader);
    ASSERT_TRUE(IsUsage(leader));
    ASSERT_FALSE(LacksLastMark(leader, 1000, straggler)) << i;
    ASSERT_FALSE(LacksLastMark(straggler, 5, leader)) << i;
  }
}

TEST(UsageTest, AShorterHistoryWithAChangeOfItsOwnIsAFork) {
  const Usage own = ClaimWith("changed", 1).standing.usage(0);
  EXPECT_TRUE(
      LacksLastMark(ClaimWith("changed", 2).standing.usage(0), 1000, own));
}

TEST(UsageTest, MessagesNameTheChangesThatWouldBeLost) {
  const Standing used = ClaimWith("changed", 1).standing;
  const Standing idle = ClaimWith("moved", 2).standing;
  EXPECT_EQ(
      DescribeOwnChanges(used, idle),
      "only it has 1 change by a user (PUT /a\\nb at 1970-01-01T00:00:00Z)");
  EXPECT_EQ(DescribeOwnChanges(idle, used),
            "it has recorded no user's change that the other lacks");
  EXPECT_TRUE(DescribeOwnChanges(used, {}).starts_with(
      "the other may lack its 2 changes"));
}

}  // namespace
}  // namespace quorate::log
