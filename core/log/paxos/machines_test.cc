#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/enable_mutation.h"
#include "core/log/paxos/messages.h"
#include "core/log/testing/transcript.h"
#include "io/random.h"

namespace quorate::log {
namespace {

using testing::Transcript;

std::string Script(const std::string& name) {
  std::ifstream file(absl::StrCat("core/log/paxos/testdata/", name, ".txt"));
  std::stringstream text;
  text << file.rdbuf();
  return text.str();
}

class Transcripts : public ::testing::TestWithParam<const char*> {};

TEST_P(Transcripts, AreAsWritten) {
  const std::string script = Script(GetParam());
  ASSERT_FALSE(script.empty());
  const std::string outcome = Transcript().Run(script);
  // To see in a diff what a change of the machines does:
  // QUORATE_REWRITE=1 bazel run //core/log/paxos:machines_test
  // tidy-allow(environment): bazel run passes the source directory
  const char* sources = std::getenv("BUILD_WORKSPACE_DIRECTORY");
  // tidy-allow(environment): bazel run passes the source directory
  if (std::getenv("QUORATE_REWRITE") != nullptr && sources != nullptr) {
    std::ofstream(
        absl::StrCat(sources, "/core/log/paxos/testdata/", GetParam(), ".txt"))
        << outcome;
    return;
  }
  EXPECT_EQ(outcome, script);
}

INSTANTIATE_TEST_SUITE_P(
    Machines, Transcripts,
    ::testing::Values("a_known_position_is_fetched",
                      "a_member_that_knows_is_gone",
                      "a_damaged_vote_is_not_forgotten",
                      "a_new_leader_keeps_what_may_be_chosen",
                      "a_rejected_candidate_gives_up", "a_straggler_catches_up",
                      "an_overtaken_leader_stops", "deposed_leader_is_rejected",
                      "duplicates_count_once", "election_and_append",
                      "nothing_before_durable", "retries_are_answered_again",
                      "two_candidates"),
    [](const auto& info) { return std::string(info.param); });

class MutationTest : public ::testing::Test {
 protected:
  ~MutationTest() override { EnableMutation(Bug::kNone); }
};

TEST_F(MutationTest, AnAcceptorThatKeepsItsPromiseReplacesAChosenEntry) {
  EnableMutation(Bug::kAcceptKeepsPromise);
  // The script has no step of its own for the wrong path: A writes B's entry.
  const std::string outcome =
      Transcript().Run(Script("deposed_leader_is_rejected"));
  EXPECT_TRUE(absl::StrContains(
      outcome, "A learns @1 leader B\n  others have learned leader C there"))
      << outcome;
}

TEST_F(MutationTest, AnswersThatDoNotWaitForTheDiskShow) {
  const std::string script = Script("nothing_before_durable");
  for (Bug bug : {Bug::kPromiseBeforeDurable, Bug::kWriteAckBeforeDurable}) {
    EnableMutation(bug);
    EXPECT_NE(Transcript().Run(script), script);
  }
}

// One step of a random walk over everything that may happen to replicas.
std::string RandomStep(const Transcript& replicas, io::Random& random,
                       int step) {
  const auto routes = replicas.routes();
  const auto& members = replicas.members();
  const MemberId& at = members[random.Below(members.size())];
  const uint64_t kind = random.Below(200);
  if (kind < 120 && !routes.empty()) {
    const auto& [from, to] = routes[random.Below(routes.size())];
    const std::string route = absl::StrCat(from, ">", to);
    if (random.Below(20) == 0) return absl::StrCat("drop ", route);
    return random.Below(20) == 0 ? absl::StrCat(route, " again") : route;
  }
  if (kind < 130 && replicas.CanAppend(at)) {
    return absl::StrCat(at, " appends v", step);
  }
  if (kind < 133) return absl::StrCat(at, " elects ", replicas.NextRound(at));
  if (kind < 173) return absl::StrCat(at, " syncs\n", at, " waits");
  if (kind < 180) return absl::StrCat(at, " retries");
  if (kind < 183) return absl::StrCat(at, " leaves");
  if (kind < 194) return absl::StrCat(at, " returns");
  // Its disk does not wait for a while.
  return absl::StrCat(at, " restarts");
}

// The first walk in which replicas disagree: its seed and its last step.
std::string FirstDisagreement(int walks) {
  for (int seed = 1; seed <= walks; ++seed) {
    io::SeededRandom random(seed);
    Transcript replicas;
    replicas.Run(random.Below(4) == 0 ? "replicas ABCDE" : "replicas ABC");
    for (const MemberId& at : replicas.members()) {
      replicas.Run(absl::StrCat(at, " waits"));
    }
    for (int step = 0; step < 500; ++step) {
      const std::string script =
          replicas.Run(RandomStep(replicas, random, step));
      if (replicas.disagreement()) {
        return absl::StrCat("seed ", seed, ", step ", step, ":\n", script);
      }
    }
  }
  return "";
}

TEST(RandomWalks, NeverDisagree) { EXPECT_EQ(FirstDisagreement(1000), ""); }

TEST_F(MutationTest, RandomWalksFindVotesThatDoNotWaitForTheDisk) {
  EnableMutation(Bug::kWriteAckBeforeDurable);
  EXPECT_NE(FirstDisagreement(2000), "");
}

Entry Text(const std::string& payload) {
  auto entry = std::make_shared<EntryProto>();
  entry->set_type(APPEND);
  entry->add_payload(payload);
  return entry;
}

absl::Status Learn(Acceptor& acceptor, uint64_t position,
                   const std::string& payload) {
  const Entry entry = Text(payload);
  return acceptor.OnLearned(position, entry, EntryHash(*entry));
}

TEST(Acceptor, TwoValuesAtOnePositionAreAnError) {
  Acceptor acceptor("A", {});
  EXPECT_TRUE(Learn(acceptor, 3, "x").ok());
  EXPECT_TRUE(Learn(acceptor, 3, "x").ok());
  EXPECT_TRUE(absl::IsDataLoss(Learn(acceptor, 3, "y")));
}

TEST(Acceptor, LearnsAPrefixWithoutGaps) {
  Acceptor acceptor("A", {});
  ASSERT_TRUE(Learn(acceptor, 1, "1").ok());
  EXPECT_EQ(acceptor.learned_upto(), 0u);
  EXPECT_EQ(acceptor.TakeLearned().size(), 1u);
  ASSERT_TRUE(Learn(acceptor, 0, "0").ok());
  EXPECT_EQ(acceptor.learned_upto(), 2u);
  const auto learned = acceptor.TakeLearned();
  ASSERT_EQ(learned.size(), 1u);
  EXPECT_EQ(learned[0].position, 0u);
  EXPECT_EQ(learned[0].entry->payload(0), "0");
}

TEST(Acceptor, KeepsOnlySoManyPositionsAhead) {
  Acceptor acceptor("A", {});
  std::vector<Outgoing> answers;
  for (uint64_t position : {Acceptor::kMaxAhead, Acceptor::kMaxAhead - 1}) {
    Write write;
    *write.mutable_ballot() = ToProto({1, "B"});
    *write.mutable_entry() = *Text("x");
    write.set_position(position);
    acceptor.OnWrite("B", &write, &answers);
  }
  ASSERT_EQ(answers.size(), 2u);
  EXPECT_EQ(answers[0].message.write_reply().result(), NOT_READY);
  EXPECT_EQ(answers[1].message.write_reply().result(), OK);
  ASSERT_TRUE(Learn(acceptor, Acceptor::kMaxAhead, "y").ok());
  EXPECT_EQ(acceptor.end(), Acceptor::kMaxAhead);
}

// The acceptor has not voted for it before, so the reply waits for the disk:
// the proposer relies on the vote surviving a crash.
TEST(Acceptor, AVoteForWhatItLearnedElsewhereIsDurable) {
  Acceptor acceptor("A", {});
  ASSERT_TRUE(Learn(acceptor, 3, "x").ok());
  Write write;
  *write.mutable_ballot() = ToProto({2, "B"});
  *write.mutable_entry() = *Text("x");
  write.set_position(3);
  std::vector<Outgoing> answers;
  acceptor.OnWrite("B", &write, &answers);
  ASSERT_EQ(answers.size(), 1u);
  EXPECT_EQ(answers[0].message.write_reply().result(), OK);
  EXPECT_EQ(acceptor.voted_end(), 4u);
  const DurableWrite durable = acceptor.TakeWrite();
  EXPECT_EQ(answers[0].after_write, durable.number);
  ASSERT_EQ(durable.accepted.count(3), 1u);
  EXPECT_EQ(durable.accepted.at(3).ballot, (Ballot{2, "B"}));
  EXPECT_TRUE(durable.promised.has_value());
}

// The disk shows a vote of round 1 and has lost others, up to round 3: one of
// them may be for another entry at the same position.
TEST(Acceptor, AnOlderVoteIsNotTakenForTheLatest) {
  const auto state_of = [](uint64_t round, Slot::State found) {
    ReplicaState state;
    state.promised = state.lost_votes_promise = {3, "B"};
    state.lost_votes_below = 10;
    Slot slot;
    slot.state = found;
    slot.ballot = {round, "B"};
    slot.entry = Text("v");
    slot.hash = EntryHash(*slot.entry);
    if (found == Slot::State::kFaulty) slot.entry.reset();
    state.slots[6] = slot;
    return Acceptor("A", state).Describe(6).state();
  };
  EXPECT_EQ(state_of(1, Slot::State::kAccepted), SlotProto::UNKNOWN);
  EXPECT_EQ(state_of(1, Slot::State::kFaulty), SlotProto::UNKNOWN);
  EXPECT_EQ(state_of(1, Slot::State::kLearned), SlotProto::LEARNED);
  EXPECT_EQ(state_of(3, Slot::State::kAccepted), SlotProto::ACCEPTED);
}

Result Vote(Acceptor& acceptor, const Ballot& ballot, uint64_t position,
            const std::string& payload) {
  Write write;
  *write.mutable_ballot() = ToProto(ballot);
  *write.mutable_entry() = *Text(payload);
  write.set_position(position);
  std::vector<Outgoing> answers;
  acceptor.OnWrite(ballot.member, &write, &answers);
  return answers.at(0).message.write_reply().result();
}

// The vote may have come from a checkpoint, and be missing in the journal.
TEST(Acceptor, AnInheritedVoteIsWrittenOnceMore) {
  ReplicaState state;
  state.promised = {2, "B"};
  state.slots[0] = {Slot::State::kAccepted, state.promised, Text("x"),
                    EntryHash(*Text("x"))};
  Acceptor acceptor("A", state);
  for (const size_t written : {1, 0}) {
    EXPECT_EQ(Vote(acceptor, {2, "B"}, 0, "x"), OK);
    EXPECT_EQ(acceptor.TakeWrite().accepted.size(), written);
  }
}

// Five records in a row are damaged. Each may come back by itself, and what is
// truncated meanwhile need not.
TEST(Acceptor, AHoleIsFilledInAnyOrder) {
  ReplicaState state;
  state.settled = 10;
  state.holes = {{2, 7}};
  Acceptor acceptor("A", state);
  EXPECT_EQ(acceptor.learned_upto(), 2u);
  // Something was learned there: no vote may put another entry in its place.
  EXPECT_EQ(Vote(acceptor, {1, "B"}, 4, "x"), NOT_READY);
  ASSERT_TRUE(Learn(acceptor, 4, "4").ok());
  EXPECT_EQ(Vote(acceptor, {1, "B"}, 4, "x"), KNOWN);
  EXPECT_EQ(acceptor.damaged(), 4u);
  EXPECT_EQ(acceptor.learned_upto(), 2u);
  ASSERT_TRUE(Learn(acceptor, 2, "2").ok() && Learn(acceptor, 3, "3").ok());
  EXPECT_EQ(acceptor.learned_upto(), 5u);
  acceptor.AdoptBase(6);
  acceptor.AdoptBase(3);
  EXPECT_EQ(acceptor.base(), 6u);
  EXPECT_EQ(acceptor.FirstDamaged(0), 6u);
  acceptor.CheckInvariants();
  ASSERT_TRUE(Learn(acceptor, 6, "6").ok());
  EXPECT_EQ(acceptor.learned_upto(), 10u);
}

TEST(Acceptor, OfWhatItHasLearnedItVotesForNothingElse) {
  Acceptor acceptor("A", {});
  acceptor.set_max_pending_bytes(10);
  ASSERT_TRUE(Learn(acceptor, 3, "x").ok());
  EXPECT_EQ(Vote(acceptor, {1, "B"}, 3, "y"), KNOWN);
  // Its own vote for it has to be written, and the write is full.
  EXPECT_EQ(Vote(acceptor, {1, "B"}, 5, "a long entry"), OK);
  EXPECT_EQ(Vote(acceptor, {1, "B"}, 3, "x"), NOT_READY);
  acceptor.TakeWrite();
  EXPECT_EQ(Vote(acceptor, {1, "B"}, 3, "x"), OK);
  EXPECT_EQ(acceptor.TakeWrite().accepted.count(3), 1u);
}

TEST(Acceptor, FarBehindItCatchesUpBeforeItVotes) {
  Acceptor acceptor("A", {});
  acceptor.set_max_votes_ahead(2);
  EXPECT_EQ(Vote(acceptor, {1, "B"}, 1, "x"), OK);
  EXPECT_EQ(Vote(acceptor, {1, "B"}, 2, "y"), NOT_READY);
  ASSERT_TRUE(Learn(acceptor, 0, "w").ok());
  EXPECT_EQ(Vote(acceptor, {1, "B"}, 2, "y"), OK);
}

TEST(Acceptor, WhatIsChosenIsLearnedOnce) {
  const Ballot ballot{1, "B"};
  const std::string x = EntryHash(*Text("x"));
  Acceptor acceptor("A", {});
  ASSERT_EQ(Vote(acceptor, ballot, 3, "x"), OK);
  for (size_t learned : {1, 0}) {
    EXPECT_TRUE(acceptor.OnChosen(3, ballot, x).ok());
    EXPECT_EQ(acceptor.TakeLearned().size(), learned);
  }
  EXPECT_TRUE(
      absl::IsDataLoss(acceptor.OnChosen(3, {2, "C"}, EntryHash(*Text("y")))));
  // Only the identifier of a damaged vote is left, so the entry must be
  // fetched.
  ReplicaState state;
  state.promised = ballot;
  state.slots[3] = {Slot::State::kFaulty, ballot, nullptr, x};
  Acceptor damaged("A", state);
  EXPECT_TRUE(damaged.OnChosen(3, ballot, x).ok());
  EXPECT_TRUE(damaged.TakeLearned().empty());
  EXPECT_EQ(damaged.damaged(), 1u);
}

// Others would miss it after a crash that came before the base was durable,
// and take the disk for a backup.
TEST(Acceptor, ABaseThatItAdoptsIsNoVote) {
  Acceptor acceptor("A", {});
  acceptor.AdoptBase(50);
  EXPECT_EQ(acceptor.learned_upto(), 50u);
  EXPECT_EQ(acceptor.voted_end(), 0u);
}

TEST(Proposer, GoesOnWhenItLearnsThatFewerPromisesAreNeeded) {
  Proposer proposer("A", {"A", "B", "C"}, {1, "A"}, 1);
  Proposer::Output out;
  proposer.Start(&out);
  PromiseReply reply;
  *reply.mutable_ballot() = ToProto({1, "A"});
  *reply.mutable_promised() = ToProto({1, "A"});
  reply.set_result(OK);
  proposer.OnPromiseReply("A", reply, &out);
  EXPECT_EQ(proposer.phase(), Proposer::Phase::kPromise);
  proposer.OnLearned(2, {"A"}, &out);
  EXPECT_EQ(proposer.phase(), Proposer::Phase::kWrite);
}

// A leads ABC in round 1 and epoch 1, and has begun to raise its ballot above
// round 4.
class RaisingLeader {
 public:
  RaisingLeader() {
    proposer.Start(&out);
    Promise("A", 1, /*end=*/1);
    Promise("B", 1, /*end=*/1);
    for (const char* member : {"A", "B"}) Vote(member, OK);
    proposer.OnLearned(2, {"A", "B", "C"}, &out);
    out = {};
    proposer.Raise(4, &out);
  }

  void Promise(const MemberId& from, uint64_t round, uint64_t end = 2,
               uint64_t lost_votes_below = 0, Result result = OK) {
    PromiseReply reply;
    *reply.mutable_ballot() = *reply.mutable_promised() = ToProto({round, "A"});
    reply.set_result(result);
    reply.set_end(end);
    reply.set_lost_votes_below(lost_votes_below);
    proposer.OnPromiseReply(from, reply, &out);
  }
  void Vote(const MemberId& from, Result result) {
    WriteReply reply;
    *reply.mutable_ballot() = ToProto({1, "A"});
    reply.set_position(1);
    reply.set_result(result);
    proposer.OnWriteReply(from, reply, &out);
  }

  Proposer proposer{"A", {"A", "B", "C"}, {1, "A"}, 1};
  Proposer::Output out;
};

TEST(Raise, KeepsTheEpochAndPromisesLocallyFirst) {
  RaisingLeader leader;
  ASSERT_EQ(leader.out.messages.size(), 1u);
  EXPECT_EQ(leader.out.messages[0].to, "A");
  leader.Promise("A", 5);
  EXPECT_EQ(leader.proposer.ballot().round, 1u);
  // The new promises reject a late write.
  for (const char* member : {"B", "C"}) leader.Vote(member, REJECT);
  leader.Promise("C", 5);
  EXPECT_TRUE(leader.proposer.idle());
  EXPECT_EQ(leader.proposer.ballot().round, 5u);
  EXPECT_EQ(leader.proposer.epoch(), 1u);
}

TEST(Raise, CountsOnlyAMemberThatHoldsNothingNew) {
  const std::pair<const char*, void (*)(RaisingLeader&)> kCases[] = {
      {"a later vote", [](RaisingLeader& a) { a.Promise("B", 5, 3); }},
      {"lost votes", [](RaisingLeader& a) { a.Promise("B", 5, 2, 3); }},
      {"the old ballot", [](RaisingLeader& a) { a.Promise("B", 1); }},
      {"no member", [](RaisingLeader& a) { a.Promise("D", 5); }},
      {"a repetition", [](RaisingLeader& a) { a.Promise("A", 5); }},
      {"a rejection",
       [](RaisingLeader& a) { a.Promise("B", 5, 2, 0, REJECT); }}};
  for (const auto& [name, answer] : kCases) {
    RaisingLeader leader;
    leader.Promise("A", 5);
    answer(leader);
    EXPECT_EQ(leader.proposer.phase(), Proposer::Phase::kRaise) << name;
  }
}

// To force a candidate that is only behind would lose what the other one knows.
TEST(BlockedProposerTest, AdvisesForceOnlyWhenNoMemberCanDecide) {
  for (const SlotProto::State third :
       {SlotProto::NONE, SlotProto::LEARNED, SlotProto::TRUNCATED}) {
    Proposer proposer("A", {"A", "B", "C"}, {1, "A"}, 1);
    Proposer::Output out;
    proposer.Start(&out);
    for (const MemberId member : {"A", "B", "C"}) {
      PromiseReply reply;
      *reply.mutable_ballot() = ToProto(Ballot{1, "A"});
      reply.set_result(OK);
      reply.set_from_position(1);
      reply.mutable_slot()->set_state(member == "C" ? third
                                                    : SlotProto::UNKNOWN);
      proposer.OnPromiseReply(member, reply, &out);
    }
    EXPECT_EQ(proposer.Blocked().find("force") != std::string::npos,
              third == SlotProto::NONE)
        << proposer.Blocked();
  }
}

TEST(BlockedProposerTest, NamesThePositionWhoseOnlyCopyIsDamaged) {
  Proposer proposer("A", {"A", "B", "C"}, {2, "A"}, 1);
  Proposer::Output out;
  proposer.Start(&out);
  PromiseReply reply;
  *reply.mutable_ballot() = ToProto(Ballot{2, "A"});
  reply.set_result(OK);
  reply.set_from_position(1);
  reply.mutable_slot()->set_state(SlotProto::NONE);
  proposer.OnPromiseReply("A", reply, &out);
  reply.mutable_slot()->set_state(SlotProto::FAULTY);
  *reply.mutable_slot()->mutable_ballot() = ToProto(Ballot{1, "C"});
  proposer.OnPromiseReply("B", reply, &out);
  EXPECT_EQ(proposer.Blocked(),
            "every copy of position 1 that is reachable is damaged");
}

TEST(Quorums, Intersect) {
  for (size_t members = 1; members <= 9; ++members) {
    EXPECT_GT(WriteQuorum(members) + PromiseQuorum(members), members);
    EXPECT_GT(2 * WriteQuorum(members), members);
  }
}

// Messages.

LogMessage Base() {
  LogMessage message;
  message.set_cluster_id("");
  message.set_generation(0);
  message.set_from(std::string(kMemberIdBytes, 'a'));
  message.set_to("");
  message.set_incarnation(1);
  message.set_boot_nonce(1);
  message.set_learned_upto(0);
  message.set_config_position(0);
  return message;
}

bool Parses(const LogMessage& message) {
  LogMessage parsed;
  return ParseMessage(message.SerializePartialAsString(), &parsed);
}

TEST(Messages, BadOnesAreDropped) {
  LogMessage parsed;
  EXPECT_FALSE(ParseMessage("garbage", &parsed));
  EXPECT_FALSE(Parses(Base()));

  LogMessage promise = Base();
  promise.mutable_promise()->set_from_position(1);
  EXPECT_FALSE(Parses(promise));
  BallotProto& ballot = *promise.mutable_promise()->mutable_ballot();
  ballot = ToProto({1, std::string(kMemberIdBytes, 'b')});
  EXPECT_TRUE(Parses(promise));
  ballot.set_round(0);
  EXPECT_FALSE(Parses(promise));
  ballot.set_round(~uint64_t{0});
  EXPECT_FALSE(Parses(promise));
  ballot = ToProto({1, "short"});
  EXPECT_FALSE(Parses(promise));
  ballot = ToProto({1, std::string(kMemberIdBytes, 'b')});
  promise.set_from("");
  EXPECT_FALSE(Parses(promise));
}

using Change = std::function<void(LogMessage&)>;

// The message is good, and no more after any one of the changes.
void ExpectBadAfter(const LogMessage& good,
                    const std::vector<Change>& changes) {
  EXPECT_TRUE(Parses(good)) << good.ShortDebugString();
  for (const Change& change : changes) {
    LogMessage bad = good;
    change(bad);
    EXPECT_FALSE(Parses(bad)) << bad.ShortDebugString();
  }
}

EntryProto EntryWith(EntryType type, const std::vector<std::string>& payloads) {
  EntryProto entry;
  entry.set_type(type);
  for (const std::string& payload : payloads) entry.add_payload(payload);
  return entry;
}

TEST(Messages, EachPartOfAWriteIsChecked) {
  const BallotProto ballot = ToProto({1, std::string(kMemberIdBytes, 'b')});
  LogMessage write = Base();
  *write.mutable_write()->mutable_ballot() = ballot;
  write.mutable_write()->set_position(7);
  *write.mutable_write()->mutable_entry() = EntryWith(APPEND, {"x"});
  write.mutable_write()->set_previous_hash(std::string(kHashBytes, 'h'));
  MemberEnd& acked = *write.mutable_write()->add_acked();
  acked.set_id(std::string(kMemberIdBytes, 'a'));
  acked.set_end(7);
  const auto entry = [](const EntryProto& entry) -> Change {
    return [entry](auto& m) { *m.mutable_write()->mutable_entry() = entry; };
  };
  const std::string member(kMemberIdBytes, 'b');
  ExpectBadAfter(
      write,
      {[](auto& m) { m.mutable_write()->set_position(kMaxNumber); },
       [](auto& m) { m.mutable_write()->set_previous_hash("short"); },
       [](auto& m) { m.mutable_write()->mutable_acked(0)->set_id("short"); },
       [](auto& m) {
         m.mutable_write()->mutable_acked(0)->set_end(kMaxNumber);
       },
       [](auto& m) {
         for (int i = 0; i < kMaxMembers; ++i) {
           *m.mutable_write()->add_acked() = m.write().acked(0);
         }
       },
       entry(EntryWith(NOOP, {"x"})), entry(EntryWith(APPEND, {})),
       entry(EntryWith(TRUNCATE, {"x"})), entry(EntryWith(CONFIG, {"x"})),
       entry(EntryWith(LEADER, {member})),
       entry(EntryWith(LEADER, {member, "x"}))});
}

// Any number of members may come and go, and vote, during one term.
TEST(Messages, AWriteIsGoodHoweverManyHaveVoted) {
  const MemberId me(kMemberIdBytes, 'a');
  const BallotProto ballot = ToProto({1, me});
  Proposer proposer(me, {me}, {1, me}, 1);
  Proposer::Output out;
  proposer.Start(&out);
  PromiseReply promised;
  *promised.mutable_ballot() = *promised.mutable_promised() = ballot;
  promised.set_result(OK);
  promised.set_end(1);
  proposer.OnPromiseReply(me, promised, &out);
  WriteReply vote;
  *vote.mutable_ballot() = *vote.mutable_promised() = ballot;
  vote.set_result(OK);
  vote.set_position(1);
  proposer.OnWriteReply(me, vote, &out);
  for (char next = 'b'; next <= 'z'; ++next) {
    const MemberId other(kMemberIdBytes, next);
    proposer.OnLearned(vote.position() + 1, {me, other}, &out);
    ASSERT_TRUE(proposer.leading() && proposer.idle());
    vote.set_position(proposer.position());
    out = {};
    proposer.Propose(std::make_shared<EntryProto>(EntryWith(NOOP, {})), &out);
    ASSERT_EQ(out.messages.size(), 2u);
    LogMessage write = out.messages[1].message;
    write.MergeFrom(Base());
    EXPECT_TRUE(Parses(write)) << write.ShortDebugString();
    for (const MemberId& member : {me, other}) {
      proposer.OnWriteReply(member, vote, &out);
    }
  }
}

TEST(Messages, EachPartOfAPromiseIsChecked) {
  const BallotProto ballot = ToProto({1, std::string(kMemberIdBytes, 'b')});
  LogMessage message = Base();
  PromiseReply& reply = *message.mutable_promise_reply();
  *reply.mutable_ballot() = *reply.mutable_promised() = ballot;
  reply.set_result(OK);
  reply.set_end(7);
  reply.set_from_position(6);
  reply.mutable_slot()->set_state(SlotProto::ACCEPTED);
  *reply.mutable_slot()->mutable_ballot() = ballot;
  *reply.mutable_slot()->mutable_entry() = EntryWith(APPEND, {"x"});
  const auto slot =
      [](const std::function<void(SlotProto&)>& change) -> Change {
    return [change](LogMessage& m) {
      change(*m.mutable_promise_reply()->mutable_slot());
    };
  };
  ExpectBadAfter(
      message,
      {[](auto& m) { m.mutable_promise_reply()->clear_slot(); },
       [](auto& m) { m.mutable_promise_reply()->clear_end(); },
       [](auto& m) {
         m.mutable_promise_reply()->mutable_promised()->set_member("short");
       },
       slot([](SlotProto& s) { s.clear_ballot(); }),
       slot([](SlotProto& s) { s.clear_entry(); }),
       slot([](SlotProto& s) { s.set_state(SlotProto::NONE); }),
       slot([](SlotProto& s) { s.mutable_ballot()->set_round(0); }),
       slot([](SlotProto& s) { s.mutable_entry()->clear_payload(); }),
       slot([](SlotProto& s) {
         s.set_state(SlotProto::FAULTY);
         s.clear_ballot();
       })});
}

TEST(Messages, WhatIsFetchedIsChecked) {
  LogMessage message = Base();
  FetchReply& reply = *message.mutable_fetch_reply();
  reply.set_position(7);
  *reply.add_entries() = EntryWith(APPEND, {"x"});
  reply.mutable_base()->set_position(7);
  reply.mutable_base()->set_config_position(6);
  reply.mutable_base()->mutable_config()->add_members()->set_id(
      std::string(kMemberIdBytes, 'b'));
  ExpectBadAfter(
      message,
      {[](auto& m) {
         m.mutable_fetch_reply()->mutable_entries(0)->clear_payload();
       },
       [](auto& m) {
         m.mutable_fetch_reply()->mutable_base()->set_config_position(7);
       },
       [](auto& m) {
         m.mutable_fetch_reply()->mutable_base()->clear_config();
         m.mutable_fetch_reply()->mutable_base()->mutable_config();
       }});
}

TEST(Messages, MembersAreSortedAndFew) {
  LogMessage message = Base();
  Hello& hello = *message.mutable_hello();
  hello.set_status(PINNED);
  hello.set_declared_quorum(2);
  EXPECT_FALSE(Parses(message));
  hello.mutable_members()->add_members()->set_id(
      std::string(kMemberIdBytes, 'b'));
  EXPECT_TRUE(Parses(message));
  hello.mutable_members()->add_members()->set_id(
      std::string(kMemberIdBytes, 'a'));
  EXPECT_FALSE(Parses(message));
}

}  // namespace
}  // namespace quorate::log
