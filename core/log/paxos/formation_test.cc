#include "core/log/paxos/formation.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/log/paxos/messages.h"

namespace quorate::log {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

Config Members(const std::string& letters) {
  Config config;
  for (char letter : letters) {
    config.add_members()->set_id(std::string(1, letter));
  }
  return config;
}

// Feeds one member's formation and says what it asked for.
class Forming {
 public:
  explicit Forming(Formation::Options options,
                   std::optional<Config> pinned = std::nullopt)
      : formation_("A", options, std::move(pinned)) {}

  std::string Receive(const std::string& from, MemberStatus status,
                      const std::string& members = "", int quorum = 2) {
    Hello hello;
    hello.set_status(status);
    hello.set_declared_quorum(quorum);
    *hello.mutable_members() = Members(members);
    Formation::Output output;
    formation_.OnHello(
        now_, from, {status == ACTIVE ? ClusterIdOf(hello.members()) : "", 0},
        hello, &output);
    return Text(output);
  }

  std::string After(io::Duration time) {
    now_ += time;
    Formation::Output output;
    formation_.OnTick(now_, &output);
    return Text(output);
  }

  std::string Explain() const { return formation_.Explain().why; }
  std::string Remedy() const { return formation_.Explain().remedy; }
  void OnRecord(const std::string& id) { formation_.OnRecord(id); }
  void set_others(bool others) { formation_.set_others(others); }

 private:
  std::string Text(const Formation::Output& output) {
    std::string text;
    if (output.pin) {
      text = "pin ";
      for (const MemberId& id : MembersOf(*output.pin)) text += id;
      formation_.OnPinned(*output.pin);
    }
    if (output.genesis) {
      text += "genesis ";
      for (const MemberId& id : MembersOf(output.genesis->members)) text += id;
    }
    return text;
  }

  io::Instant now_{seconds(1)};
  Formation formation_;
};

const Formation::Options kTwoOfThree{.quorum = 2};

TEST(Formation, ThreeThatSeeEachOtherPinTheSameSetAndForm) {
  Forming a(kTwoOfThree);
  EXPECT_EQ(a.Receive("B", FORMATTED), "");
  EXPECT_EQ(a.Receive("C", FORMATTED), "");
  EXPECT_EQ(a.After(milliseconds(500)), "");
  EXPECT_EQ(a.After(milliseconds(500)), "pin ABC");
  // A number of them is not enough: every one has to have pinned this set.
  EXPECT_EQ(a.Receive("B", PINNED, "ABC"), "");
  EXPECT_EQ(a.Receive("C", FORMATTED), "");
  EXPECT_TRUE(absl::StrContains(a.Explain(), "has not agreed yet"));
  EXPECT_EQ(a.Receive("C", PINNED, "ABC"), "genesis ABC");
}

TEST(Formation, TooFewOrTooManyDoNotForm) {
  Forming a(kTwoOfThree);
  EXPECT_EQ(a.Receive("B", FORMATTED), "");
  EXPECT_EQ(a.After(seconds(2)), "");
  EXPECT_TRUE(absl::StrContains(a.Explain(), "2 of 3 members"));
  EXPECT_TRUE(absl::StrContains(a.Remedy(), "same --quorum, 2, for 3"));
  a.Receive("B", FORMATTED);
  a.Receive("C", FORMATTED);
  a.Receive("D", FORMATTED);
  EXPECT_EQ(a.After(seconds(2)), "");
  EXPECT_TRUE(absl::StrContains(a.Explain(), "4 of 3 members"));
  EXPECT_TRUE(absl::StrContains(a.Remedy(), "stop all but 3 masters"));
}

TEST(Formation, TheSetHasToStayTheSameForAWhile) {
  Forming a(kTwoOfThree);
  a.Receive("B", FORMATTED);
  a.Receive("C", FORMATTED);
  a.After(milliseconds(900));
  a.Receive("D", FORMATTED);
  EXPECT_EQ(a.After(milliseconds(2200)), "");
  // Only D has sent a Hello within the last three seconds.
  a.Receive("B", FORMATTED);
  EXPECT_EQ(a.After(milliseconds(700)), "");
  a.Receive("D", FORMATTED);
  EXPECT_EQ(a.After(milliseconds(200)), "");
  EXPECT_EQ(a.After(milliseconds(100)), "pin ABD");
}

TEST(Formation, APinnedSetIsForEver) {
  Forming a(kTwoOfThree, Members("ABC"));
  a.Receive("B", PINNED, "ABC");
  // C was replaced by D before it agreed. There is no way on but to format A
  // and B anew.
  EXPECT_EQ(a.Receive("D", FORMATTED), "");
  EXPECT_EQ(a.After(seconds(2)), "");
  EXPECT_TRUE(absl::StrContains(a.Explain(), "not responding"));
  EXPECT_EQ(a.Receive("D", ACTIVE, "DEF"), "");
}

TEST(Formation, ReplicasThatPinnedAnotherSetAreNotPinned) {
  Forming a(kTwoOfThree);
  a.Receive("B", PINNED, "BCX");
  a.Receive("C", FORMATTED);
  EXPECT_EQ(a.After(seconds(2)), "");
  EXPECT_TRUE(absl::StrContains(a.Explain(), "is waiting for a different set"));
}

TEST(Formation, AnotherQuorumIsNotPinned) {
  Forming a(kTwoOfThree);
  a.Receive("B", FORMATTED);
  a.Receive("C", FORMATTED, "", 3);
  EXPECT_EQ(a.After(seconds(2)), "");
  EXPECT_TRUE(absl::StrContains(a.Explain(), "--quorum=3"));
}

TEST(Formation, AFormedClusterIsFollowedAndNotFormedAgain) {
  Forming a(kTwoOfThree);
  a.Receive("X", FORMATTED);
  // There may be others, of a later generation.
  EXPECT_EQ(a.Receive("B", ACTIVE, "BCD"), "");
  EXPECT_EQ(a.After(seconds(2)), "genesis BCD");
  // So does one that pinned the set and crashed before it learned that all had.
  Forming pinned(kTwoOfThree, Members("ABC"));
  EXPECT_EQ(pinned.Receive("B", ACTIVE, "ABC"), "genesis ABC");
}

TEST(Formation, AMemberThatDoesNotKnowItsClusterStaysOut) {
  Forming a(kTwoOfThree);
  EXPECT_EQ(a.Receive("B", ACTIVE, "ABC"), "");
  EXPECT_EQ(a.After(seconds(10)), "");
  EXPECT_TRUE(absl::StrContains(a.Explain(), "backup"));
  EXPECT_TRUE(absl::StrContains(a.Remedy(), "start it empty"));
}

TEST(Formation, OneMemberFormsAloneAndOnlyIfItMay) {
  Forming alone({.quorum = 1});
  EXPECT_EQ(alone.After(milliseconds(1)), "pin A");
  EXPECT_EQ(alone.After(milliseconds(1)), "genesis A");
  Forming forbidden({.quorum = 1, .auto_initialize = false});
  EXPECT_EQ(forbidden.After(seconds(10)), "");
}

// It may only have the wrong --quorum, and a log may be there.
TEST(Formation, OneMemberWaitsWhereOthersMayBe) {
  Forming a({.quorum = 1});
  a.set_others(true);
  EXPECT_EQ(a.After(milliseconds(1)), "");
  EXPECT_EQ(a.After(milliseconds(999)), "");
  EXPECT_EQ(a.Receive("B", ACTIVE, "BCD"), "");
  EXPECT_EQ(a.After(seconds(1)), "genesis BCD");
  Forming undiscovered({.quorum = 1});
  undiscovered.set_others(true);
  EXPECT_EQ(undiscovered.After(milliseconds(1)), "");
  EXPECT_EQ(undiscovered.After(seconds(1)), "pin A");
}

Formation::Options OnRecordSomewhere() {
  return {.quorum = 2, .record = "/mesos/cluster_id"};
}

TEST(Formation, NothingIsFormedBeforeTheRecordIsKnown) {
  Forming a(OnRecordSomewhere());
  a.Receive("B", FORMATTED);
  a.Receive("C", FORMATTED);
  EXPECT_EQ(a.After(seconds(2)), "");
  EXPECT_TRUE(absl::StrContains(a.Explain(), "is waiting to learn"));
  EXPECT_TRUE(absl::StrContains(a.Remedy(), "ZooKeeper is running"));
  a.OnRecord("");
  EXPECT_EQ(a.After(milliseconds(1)), "pin ABC");
}

// All disks are lost, say: a new log would forget what the old one knew.
TEST(Formation, NothingIsFormedInPlaceOfWhatIsOnRecord) {
  Forming a(OnRecordSomewhere());
  a.OnRecord("another");
  a.Receive("B", FORMATTED);
  a.Receive("C", FORMATTED);
  EXPECT_EQ(a.After(seconds(2)), "");
  EXPECT_TRUE(absl::StrContains(a.Remedy(), "delete /mesos/cluster_id"));
  // Nor is another cluster joined.
  EXPECT_EQ(a.Receive("X", ACTIVE, "XYZ"), "");
  EXPECT_EQ(a.After(seconds(2)), "");
  EXPECT_TRUE(
      absl::StrContains(a.Explain(), "the reachable replicas belong to"));
  // The operator gives the other one up.
  a.OnRecord("");
  EXPECT_EQ(a.After(seconds(2)), "genesis XYZ");
}

TEST(Formation, WhatIsOnRecordIsJoined) {
  const std::string id = ClusterIdOf(Members("BCD"));
  Forming a(OnRecordSomewhere());
  a.Receive("B", ACTIVE, "BCD");
  EXPECT_EQ(a.After(seconds(2)), "");
  a.OnRecord(id);
  EXPECT_EQ(a.After(milliseconds(1)), "genesis BCD");
}

// One that crashed between the two steps of forming it.
TEST(Formation, ThePinnedSetIsFormedIfItIsOnRecord) {
  for (const bool same : {true, false}) {
    Forming a(OnRecordSomewhere(), Members("ABC"));
    a.Receive("B", PINNED, "ABC");
    EXPECT_EQ(a.Receive("C", PINNED, "ABC"), "");
    EXPECT_TRUE(absl::StrContains(a.Explain(), "is waiting to learn"));
    a.OnRecord(same ? ClusterIdOf(Members("ABC")) : "another");
    EXPECT_TRUE(absl::StrContains(
        a.Explain(), same ? "3 members have been chosen" : "names cluster"));
    // There is nothing to do but to wait, or a cluster to give up.
    EXPECT_EQ(a.Remedy().empty(), same);
    EXPECT_EQ(a.After(milliseconds(1)), same ? "genesis ABC" : "");
    EXPECT_EQ(a.Receive("B", ACTIVE, "ABC"), same ? "genesis ABC" : "");
  }
}

// After a forced recovery those that were left behind may still answer.
TEST(Formation, TheLatestGenerationIsJoined) {
  Formation formation("A", kTwoOfThree, std::nullopt);
  const std::string id = ClusterIdOf(Members("BCD"));
  Hello hello;
  hello.set_status(ACTIVE);
  hello.set_declared_quorum(2);
  Formation::Output out;
  const io::Instant begin{seconds(1)};
  for (uint64_t generation : {1, 2, 1}) {
    *hello.mutable_members() = Members(generation == 2 ? "B" : "BCD");
    formation.OnHello(begin, "B", {id, generation}, hello, &out);
  }
  EXPECT_FALSE(out.genesis.has_value());
  formation.OnTick(begin + seconds(2), &out);
  ASSERT_TRUE(out.genesis.has_value());
  EXPECT_EQ(out.genesis->generation, 2u);
  EXPECT_EQ(out.genesis->members.members_size(), 1);
}

// On that replica, mesos-log format was given other members.
TEST(Formation, AReplicaThatPinnedAnotherSetIsNamed) {
  Forming a(kTwoOfThree, Members("ABC"));
  EXPECT_EQ(a.Receive("B", PINNED, "ABC"), "");
  EXPECT_EQ(a.Receive("C", PINNED, "BCD"), "");
  EXPECT_TRUE(absl::StrContains(a.Explain(), "has agreed with others"));
  EXPECT_EQ(a.After(milliseconds(1)), "");
}

TEST(Formation, ManyUnknownPeersDoNotDisplaceKnownOnes) {
  Forming a(kTwoOfThree, Members("ABC"));
  a.Receive("B", PINNED, "ABC");
  a.Receive("C", FORMATTED);
  Forming open(kTwoOfThree);
  for (int i = 0; i < 2 * kMaxMembers; ++i) {
    a.Receive(absl::StrCat("unknown", i), FORMATTED);
    open.Receive(absl::StrCat("unknown", i), FORMATTED);
  }
  EXPECT_EQ(a.Receive("C", PINNED, "ABC"), "genesis ABC");
  EXPECT_TRUE(absl::StrContains(
      open.Explain(), absl::StrCat(kMaxMembers + 1, " of 3 members")));
}

}  // namespace
}  // namespace quorate::log
