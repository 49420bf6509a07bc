// How a replica of the log answers its own role, tools, replicas of other logs
// and generations, and non-members that ask too much.

#include "core/log/log_node.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/log/paxos/messages.h"
#include "core/log/paxos/reads.h"
#include "core/log/paxos/types.h"
#include "core/protocol/link/link.h"
#include "sim/log_cluster.h"

namespace quorate::log {
namespace {

using std::chrono::seconds;
using State = LogStatus::State;

// Says what a test wants it to say to one replica.
class NonMember final : public sim::Program, public wire::Dialer::Listener {
 public:
  NonMember(io::Environment& environment, const io::Endpoint& to)
      : dialer_(wire::NewDialer(
            environment.clock(), environment.network(), to,
            [] { return wire::Handshake{.purpose = wire::Purpose::kLog}; }, {},
            1, this)) {}

  void OnUp(const wire::Handshake&) override {}
  void OnMessage(absl::string_view payload) override {
    ASSERT_TRUE(ParseMessage(payload, &received.emplace_back()));
  }
  void OnDown(const absl::Status&) override {}

  bool up() const { return dialer_->up(); }
  void Send(absl::string_view bytes) { EXPECT_TRUE(dialer_->Send(bytes)); }
  std::vector<LogMessage> received;

 private:
  std::unique_ptr<wire::Dialer> dialer_;
};

class LogNodeTest : public testing::Test {
 protected:
  explicit LogNodeTest(const sim::LogClusterOptions& options = {.replicas = 1})
      : log_(world_, options),
        host_(world_, log_.network(), "stranger", "10.0.1.1") {
    EXPECT_TRUE(world_.RunUntil([&] { return log_.Converged(); }, seconds(30)));
  }
  ~LogNodeTest() override {
    EXPECT_FALSE(world_.failure()) << *world_.failure();
  }

  void Lead() {
    log_.Elect(0);
    ASSERT_TRUE(world_.RunUntil(
        [&] { return log_.status(0).state == State::kLeading; }, seconds(10)));
  }
  void Append(int entries, size_t bytes = 0) {
    for (int i = 0; i < entries; ++i) {
      const uint64_t before = log_.acknowledged();
      log_.Append(0, bytes);
      ASSERT_TRUE(world_.RunUntil([&] { return log_.acknowledged() > before; },
                                  seconds(5)));
    }
  }
  // Within the process of a replica.
  void With(int i, const std::function<void(LogNode&)>& callback) {
    log_.process(i).Run([&] { callback(*log_.node(i)); });
  }

  void Connect(int i) {
    const io::Endpoint to = log_.address(i);
    process_ = &host_.Start(
        absl::StrCat("stranger", i), [to](io::Environment& environment) {
          return std::make_unique<NonMember>(environment, to);
        });
    ASSERT_TRUE(world_.RunUntil([&] { return non_member().up(); }, seconds(5)));
    non_member().received.clear();
  }
  NonMember& non_member() {
    return static_cast<NonMember&>(*process_->program());
  }

  // As another replica of this log would stamp it.
  LogMessage Stamped(char from = 's') {
    LogMessage message;
    message.set_cluster_id(log_.status(0).cluster_id);
    message.set_generation(0);
    message.set_from(std::string(kMemberIdBytes, from));
    message.set_to("");
    message.set_incarnation(1);
    message.set_boot_nonce(1);
    message.set_learned_upto(0);
    message.set_config_position(0);
    return message;
  }
  LogMessage Fetching(uint64_t position, uint64_t end = 0) {
    LogMessage message = Stamped();
    message.mutable_fetch()->set_position(position);
    if (end > 0) message.mutable_fetch()->set_end(end);
    return message;
  }
  // What is answered to all of them together.
  std::vector<LogMessage> Exchange(const std::vector<LogMessage>& messages) {
    non_member().received.clear();
    process_->Run([&] {
      for (const LogMessage& message : messages) {
        non_member().Send(message.SerializeAsString());
      }
    });
    world_.RunFor(seconds(1));
    std::vector<LogMessage> answers;
    for (const LogMessage& received : non_member().received) {
      // Messages without a recipient are broadcasts.
      if (!received.to().empty()) answers.push_back(received);
    }
    return answers;
  }
  AdminReply Ask(const std::function<void(AdminRequest&)>& what) {
    LogMessage message = Stamped();
    message.set_cluster_id("");
    message.mutable_admin_request()->set_id(7);
    what(*message.mutable_admin_request());
    const std::vector<LogMessage> answers = Exchange({message});
    EXPECT_EQ(answers.size(), 1u);
    if (answers.empty()) return AdminReply();
    EXPECT_EQ(answers[0].admin_reply().id(), 7u);
    return answers[0].admin_reply();
  }
  double Metric(const std::string& name) {
    return log_.status(0).metrics.at(name);
  }

  sim::World world_{1};
  sim::LogCluster log_;
  sim::Host host_;
  sim::Process* process_ = nullptr;
};

class ThreeLogNodesTest : public LogNodeTest {
 protected:
  ThreeLogNodesTest() : LogNodeTest({.replicas = 3, .log = ForTools()}) {}

 private:
  static LogOptions ForTools() {
    LogOptions options = sim::LogClusterOptions::SmallLog();
    options.tools_append = true;
    options.segment_bytes = 8 << 20;  // A table then holds many entries.
    return options;
  }
};

void AskStatus(AdminRequest& request) { request.mutable_status(); }
void AskAppend(AdminRequest& request) { request.set_append("of a tool"); }

TEST_F(ThreeLogNodesTest, ToolsAreAnsweredOrSentToTheLeader) {
  Connect(1);
  const AdminReply leaderless = Ask(AskAppend);
  EXPECT_EQ(leaderless.code(),
            static_cast<int>(absl::StatusCode::kFailedPrecondition));
  EXPECT_TRUE(absl::StrContains(leaderless.message(), "knows no leader"));
  Lead();
  world_.RunFor(seconds(1));
  EXPECT_EQ(Ask(AskAppend).leader_address(), log_.address(0).ToString());
  const LogStatusProto follower = Ask(AskStatus).status();
  EXPECT_EQ(follower.member_id(), log_.status(1).member_id);
  EXPECT_EQ(follower.role(), "following");
  EXPECT_EQ(follower.peers_size(), 2);

  Connect(0);
  EXPECT_EQ(Ask(AskStatus).status().role(), "leading");
  const AdminReply appended = Ask(AskAppend);
  EXPECT_EQ(appended.code(), 0);
  EXPECT_EQ(appended.position() + 1, log_.status(0).learned_upto);
  const AdminReply refused = Ask([](AdminRequest& request) {
    *request.mutable_change_members()->add_remove() =
        std::string(kMemberIdBytes, 'x');
  });
  EXPECT_EQ(refused.code(), static_cast<int>(absl::StatusCode::kNotFound));
  const AdminReply too_large = Ask([](AdminRequest& request) {
    request.set_append(std::string(5 << 20, 'x'));
  });
  EXPECT_EQ(too_large.code(),
            static_cast<int>(absl::StatusCode::kInvalidArgument));
  EXPECT_FALSE(too_large.has_position());
}

TEST_F(ThreeLogNodesTest, AFollowerDoesNotFetchWhatItHasAccepted) {
  Lead();
  world_.RunFor(seconds(1));
  const double before = log_.status(1).metrics.at("log/fetched");
  Append(100);
  world_.RunFor(seconds(1));
  EXPECT_EQ(log_.status(1).learned_upto, log_.status(0).learned_upto);
  // A heartbeat may overtake the announcement of an entry.
  EXPECT_LT(log_.status(1).metrics.at("log/fetched") - before, 10);
}

// Two others are missing.
TEST_F(LogNodeTest, ToolsLearnWhyThereIsNoLogYet) {
  const int alone = log_.AddForeign(2);
  log_.Cut(0, alone);
  ASSERT_TRUE(world_.RunUntil(
      [&] { return log_.status(alone).state == State::kForming; }, seconds(5)));
  Connect(alone);
  const LogStatusProto status = Ask(AskStatus).status();
  EXPECT_EQ(status.role(), "forming");
  EXPECT_FALSE(status.has_cluster_id());
  for (const char* words : {"1 of 3 members seen", "start all masters"}) {
    EXPECT_TRUE(absl::StrContains(status.explanation(), words))
        << status.explanation();
  }
}

TEST_F(LogNodeTest, WhatIsNotMeantForItIsDropped) {
  Lead();
  Connect(0);
  EXPECT_EQ(Exchange({Fetching(0)}).size(), 1u);
  LogMessage to_another = Fetching(0);
  to_another.set_to(std::string(kMemberIdBytes, 'x'));
  LogMessage of_another = Fetching(0);
  of_another.set_cluster_id(std::string(kMemberIdBytes, 'x'));
  LogMessage unasked = Stamped();
  unasked.mutable_admin_reply()->set_id(1);
  unasked.mutable_admin_reply()->set_code(0);
  // A candidate gets no vote, because an external election picks the leader.
  LogMessage candidate = Stamped();
  candidate.mutable_pre_vote()->set_round(9);
  LogMessage voter = Stamped();
  voter.mutable_pre_vote_reply()->set_round(9);
  voter.mutable_pre_vote_reply()->set_granted(true);
  *voter.mutable_pre_vote_reply()->mutable_promised() =
      ToProto({9, std::string(kMemberIdBytes, 'x')});
  LogMessage appointed = Stamped();
  *appointed.mutable_transfer()->mutable_ballot() =
      ToProto({9, std::string(kMemberIdBytes, 'x')});
  EXPECT_TRUE(
      Exchange({to_another, of_another, unasked, candidate, voter, appointed})
          .empty());
  EXPECT_EQ(Metric("log/foreign_messages"), 1);
  LogMessage hello = of_another;
  hello.mutable_hello()->set_status(FORMATTED);
  hello.mutable_hello()->set_declared_quorum(1);
  EXPECT_TRUE(Exchange({hello}).empty());
  EXPECT_EQ(Metric("log/foreign_messages"), 2);
  // However often that log was forced to begin anew.
  of_another.set_generation(5);
  hello.set_generation(5);
  EXPECT_TRUE(Exchange({of_another, hello}).empty());
  EXPECT_EQ(Metric("log/foreign_messages"), 4);
  EXPECT_TRUE(log_.status(0).voting);
  process_->Run([&] { non_member().Send("no message at all"); });
  EXPECT_EQ(Exchange({Fetching(0)}).size(), 1u);
  EXPECT_EQ(log_.status(0).state, State::kLeading);
}

// `mesos-log force` has made a new generation of this log, without this one.
TEST_F(LogNodeTest, ALaterGenerationEndsItsVote) {
  Lead();
  Connect(0);
  LogMessage later = Stamped();
  later.set_generation(1);
  later.mutable_hello()->set_status(ACTIVE);
  later.mutable_hello()->set_declared_quorum(1);
  later.mutable_hello()->mutable_members()->add_members()->set_id(later.from());
  EXPECT_TRUE(Exchange({later}).empty());
  const LogStatus status = log_.status(0);
  EXPECT_FALSE(status.voting);
  EXPECT_NE(status.state, State::kLeading);
  EXPECT_TRUE(absl::StrContains(status.explanation, "generation 1"));
  EXPECT_TRUE(absl::StrContains(status.remedy, "start it empty"));
  absl::Status elected;
  With(0, [&](LogNode& node) {
    node.Elect([&](const auto& epoch) { elected = epoch.status(); });
  });
  world_.RunFor(seconds(1));
  EXPECT_TRUE(absl::IsFailedPrecondition(elected)) << elected;
}

// Whatever its replicas say first.
TEST_F(LogNodeTest, AnyMessageOfALaterGenerationEndsItsVote) {
  Lead();
  Connect(0);
  LogMessage later = Fetching(0);
  later.set_generation(2);
  EXPECT_TRUE(Exchange({later}).empty());
  EXPECT_FALSE(log_.status(0).voting);
  EXPECT_TRUE(absl::StrContains(log_.status(0).explanation, "generation 2"));
}

TEST_F(LogNodeTest, FetchRepliesAreExactAndBounded) {
  Lead();
  Append(10);
  Connect(0);
  const auto some = Exchange({Fetching(2, 5)});
  ASSERT_EQ(some.size(), 1u);
  EXPECT_EQ(some[0].fetch_reply().entries_size(), 3);
  const size_t answers =
      Exchange(std::vector<LogMessage>(200, Fetching(2))).size();
  EXPECT_GE(answers, 64u);
  EXPECT_LT(answers, 200u);
  EXPECT_EQ(Exchange({Fetching(2)}).size(), 1u);
}

// It knows only so many others, and answers the rest all the same.
TEST_F(LogNodeTest, ACrowdIsAnsweredAndNotRemembered) {
  Lead();
  Connect(0);
  std::vector<LogMessage> crowd;
  for (int i = 0; i < 250; ++i) {
    crowd.push_back(Fetching(1000));
    std::string id = absl::StrCat("stranger", i);
    id.resize(kMemberIdBytes, '.');
    crowd.back().set_from(id);
  }
  EXPECT_EQ(Exchange(crowd).size(), 250u);
  EXPECT_EQ(log_.status(0).peers.size(), 200u);
}

TEST_F(LogNodeTest, OperatorsSeeWhatOthersSayOfThemselves) {
  Lead();
  Connect(0);
  LogMessage repairing = Stamped('r');
  HeartbeatReply& reply = *repairing.mutable_heartbeat_reply();
  *reply.mutable_ballot() = *reply.mutable_promised() =
      ToProto({1, repairing.from()});
  reply.set_sequence(1);
  reply.set_end(0);
  reply.set_declared_quorum(1);
  reply.set_damaged(3);
  LogMessage quarantined = Stamped('q');
  quarantined.mutable_hello()->set_status(QUARANTINED);
  quarantined.mutable_hello()->set_declared_quorum(1);
  quarantined.mutable_hello()->mutable_members()->add_members()->set_id(
      quarantined.from());
  const auto state_of = [&](char id) -> std::string {
    for (const LogStatus::Peer& peer : log_.status(0).peers) {
      if (peer.id[0] == id) return peer.state;
    }
    return "";
  };
  Exchange({repairing});
  EXPECT_EQ(state_of('r'), "damaged");
  // The connection now belongs to another replica.
  Exchange({quarantined});
  EXPECT_EQ(state_of('q'), "quarantined");
  EXPECT_EQ(state_of('r'), "silent");
}

LogMessage WithLearned(LogMessage message, const std::string& payload,
                       const std::string& hashed) {
  const auto entry = [](const std::string& text) {
    EntryProto entry;
    entry.set_type(APPEND);
    entry.add_payload(text);
    return entry;
  };
  message.mutable_learned()->set_position(100);
  *message.mutable_learned()->mutable_entry() = entry(payload);
  message.mutable_learned()->set_hash(EntryHash(entry(hashed)));
  return message;
}

// The protocol was broken somewhere: nothing that it does can be trusted.
TEST_F(LogNodeTest, TwoValuesAtOnePositionEndTheProcess) {
  Connect(0);
  Exchange({WithLearned(Stamped(), "x", "x"), WithLearned(Stamped(), "y", "x"),
            WithLearned(Stamped(), "x", "x")});
  EXPECT_TRUE(log_.up(0));
  Exchange({WithLearned(Stamped(), "y", "y")});
  ASSERT_FALSE(log_.up(0));
  EXPECT_EQ(log_.process(0).ended()->code, io::kExitFailure);
  EXPECT_TRUE(absl::StrContains(log_.process(0).ended()->message,
                                "two values were learned at position 100"));
}

// Runs something in the middle of a delivery.
class Interruption final : public LogObserver {
 public:
  void OnPromised(uint64_t, const std::string&) override {}
  void OnLearned(uint64_t, const std::string&) override {
    if (on_learned) on_learned();
  }
  std::function<void()> on_learned;
};

// A replica that has voted for this leader's own entry at that position must
// not mistake it for the chosen one.
TEST_F(LogNodeTest, ALeaderDoesNotClaimWhatAnotherHasChosen) {
  Interruption interruption;
  const int leader = log_.AddForeign(1);
  log_.Cut(0, leader);
  log_.Kill(leader);
  log_.ChangeOptions(
      leader, [&](LogOptions& options) { options.observer = &interruption; });
  log_.Start(leader);
  ASSERT_TRUE(world_.RunUntil(
      [&] { return log_.status(leader).state == State::kFollowing; },
      seconds(5)));
  With(leader, [](LogNode& node) { node.Elect([](const auto&) {}); });
  ASSERT_TRUE(world_.RunUntil(
      [&] { return log_.status(leader).state == State::kLeading; },
      seconds(5)));
  Connect(leader);
  const uint64_t end = log_.status(leader).learned_upto;
  int reads = 0;
  interruption.on_learned = [&] {
    log_.node(leader)->Barrier([&](const absl::Status&) { ++reads; });
  };
  LogMessage chosen = WithLearned(Stamped(), "x", "x");
  chosen.set_cluster_id(log_.status(leader).cluster_id);
  chosen.mutable_learned()->set_position(end);
  Exchange({chosen});
  EXPECT_EQ(reads, 1);
  EXPECT_EQ(log_.status(leader).state, State::kFollowing);
  EXPECT_FALSE(non_member().received.empty());
  for (const LogMessage& received : non_member().received) {
    EXPECT_LE(received.heartbeat().commit(), end);
  }
}

// Its own role.

TEST_F(LogNodeTest, OnlyALeaderWrites) {
  std::vector<absl::Status> refusals;
  const auto refused = [&](const absl::Status& status) {
    refusals.push_back(status);
  };
  With(0, [&](LogNode& node) {
    node.Append("x", [&](const auto& position) { refused(position.status()); });
    node.Truncate(0, [&](const auto& position) { refused(position.status()); });
    node.Barrier(refused);
    node.ChangeMembers({}, refused);
  });
  ASSERT_EQ(refusals.size(), 4u);
  for (const absl::Status& status : refusals) {
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  }
}

// What ZooKeeper says is compared with what the disk says.
TEST_F(LogNodeTest, ARecordOfAnotherClusterIsRefusedInWords) {
  const std::string mine = log_.status(0).cluster_id;
  const std::string another(kMemberIdBytes, 'x');
  std::map<std::string, absl::Status> answers;
  for (const std::string& recorded : {std::string(), mine, another}) {
    With(0, [&](LogNode& node) {
      node.CheckRecord(recorded, [&, recorded](const absl::Status& status) {
        answers[recorded] = status;
      });
    });
    world_.RunFor(seconds(1));
  }
  ASSERT_EQ(answers.size(), 3u);
  EXPECT_TRUE(answers.at("").ok());
  EXPECT_TRUE(answers.at(mine).ok());
  const absl::Status& refused = answers.at(another);
  EXPECT_TRUE(absl::IsFailedPrecondition(refused)) << refused;
  for (const std::string& id : {mine, another}) {
    EXPECT_TRUE(
        absl::StrContains(refused.message(), absl::BytesToHexString(id)))
        << refused;
  }
}

// The leader resigns even if no replica can succeed it.
TEST_F(LogNodeTest, LeadershipIsTransferredOnceEvenWithoutASuccessor) {
  Lead();
  for (int time = 0; time < 2; ++time) {
    log_.TransferLeadership(0);
    world_.RunFor(seconds(1));
    EXPECT_EQ(log_.status(0).state, State::kFollowing);
  }
  Lead();
}

TEST_F(LogNodeTest, WhatIsTooMuchIsRefused) {
  Lead();
  absl::Status large, beyond, reason, crowded;
  With(0, [&](LogNode& node) {
    node.Append(std::string(1 << 20, 'x'),
                [&](const auto& position) { large = position.status(); });
    node.Truncate(1000,
                  [&](const auto& position) { beyond = position.status(); });
    node.ChangeMembers({.reason = std::string(kMaxReasonBytes + 1, 'r')},
                       [&](const absl::Status& status) { reason = status; });
    // One is under way while the others wait.
    for (size_t i = 0; i < kMaxQueuedAppends + 2; ++i) {
      node.Append("", [&](const auto& position) {
        if (!position.ok()) crowded = position.status();
      });
    }
  });
  EXPECT_TRUE(absl::IsInvalidArgument(large)) << large;
  EXPECT_TRUE(absl::IsOutOfRange(beyond)) << beyond;
  EXPECT_TRUE(absl::IsInvalidArgument(reason)) << reason;
  EXPECT_TRUE(absl::IsResourceExhausted(crowded)) << crowded;
}

TEST_F(LogNodeTest, ReadsWhatThereIs) {
  Lead();
  Append(3);
  const uint64_t end = log_.status(0).learned_upto;
  std::vector<std::string> outcomes;
  const std::vector<std::pair<uint64_t, uint64_t>> ranges = {
      {0, end}, {end, end}, {0, end + 1}, {2, 1}};
  With(0, [&](LogNode& node) {
    for (const auto& [from, to] : ranges) {
      node.Read(from, to, [&, from = from](const auto& range) {
        outcomes.push_back(
            range.ok() ? absl::StrCat(range->entries.size(), " from ", from,
                                      " to ", range->next)
                       : absl::StatusCodeToString(range.status().code()));
      });
    }
  });
  world_.RunFor(seconds(1));
  std::sort(outcomes.begin(), outcomes.end());
  EXPECT_EQ(outcomes,
            (std::vector<std::string>{absl::StrCat("0 from ", end, " to ", end),
                                      absl::StrCat("3 from 0 to ", end),
                                      "OUT_OF_RANGE", "OUT_OF_RANGE"}));
}

TEST_F(LogNodeTest, ReadsNothingBeforeItsDiskIsOpen) {
  Lead();
  Append(3);
  log_.Kill(0);
  log_.host(0).SetDiskStall(seconds(5));
  log_.Start(0);
  world_.RunFor(seconds(1));
  absl::Status read;
  With(0, [&](LogNode& node) {
    node.Read(0, 1, [&](const auto& range) { read = range.status(); });
  });
  EXPECT_TRUE(absl::IsOutOfRange(read)) << read;
  log_.host(0).SetDiskStall({});
}

// A member that was away when the leader was elected confirms reads all the
// same, even when nothing is written.
TEST_F(ThreeLogNodesTest, AMemberThatMissedTheElectionConfirmsReads) {
  log_.Kill(2);
  Lead();
  log_.Kill(1);
  log_.Start(2);
  std::optional<absl::Status> read;
  With(0, [&](LogNode& node) {
    node.Barrier([&](const absl::Status& status) { read = status; });
  });
  EXPECT_TRUE(world_.RunUntil([&] { return read.has_value(); }, seconds(10)));
  EXPECT_EQ(read, absl::OkStatus());
}

// There are more reads than rounds of heartbeats, so the first one waits for
// the last round. The first callback of that round resigns at once.
TEST_F(ThreeLogNodesTest, AReadCallbackMayResign) {
  Lead();
  constexpr size_t kReads = ReadIndex::kMaxRounds + 1;
  std::map<size_t, absl::Status> answers;
  With(0, [&](LogNode& node) {
    for (size_t i = 0; i < kReads; ++i) {
      node.Barrier([&, i](const absl::Status& status) {
        answers[i] = status;
        if (i == kReads - 1) node.Resign();
      });
    }
  });
  world_.RunFor(seconds(2));
  ASSERT_EQ(answers.size(), kReads);
  for (const auto& [i, answer] : answers) {
    EXPECT_EQ(absl::IsAborted(answer), i == 0) << i << ": " << answer;
  }
}

// The replica is asked for entries of its previous incarnation before it has
// read them itself, and they are damaged.
TEST_F(ThreeLogNodesTest, WhatAnotherFindsDamagedIsRepairedToo) {
  Lead();
  Append(100, 100000);
  log_.Kill(1);
  log_.Start(1);
  const uint64_t end = log_.status(0).learned_upto;
  ASSERT_TRUE(world_.RunUntil([&] { return log_.status(1).learned_upto > 5; },
                              seconds(30)));
  for (auto& [path, file] : log_.Files(1)) {
    if (!absl::EndsWith(path, ".ldb") || file->content.empty()) continue;
    file->content[file->content.size() / 10 * 9] ^= 0x20;
  }
  log_.host(1).SetDiskStall(std::chrono::milliseconds(20));
  Connect(1);
  ASSERT_LT(log_.status(1).learned_upto, end - 15);
  Exchange({Fetching(end - 15)});
  log_.host(1).SetDiskStall({});
  EXPECT_TRUE(world_.RunUntil(
      [&] {
        const auto metrics = log_.status(1).metrics;
        return log_.Converged() && metrics.at("log/damaged") == 0 &&
               metrics.at("log/repaired") > 0;
      },
      seconds(60)));
}

// Replicas that elect a leader among themselves.
class SelfElectingTest : public LogNodeTest {
 protected:
  SelfElectingTest() : LogNodeTest({.replicas = 3, .builtin_election = true}) {
    leader_ = AwaitLeader(seconds(10));
  }

  // -1: there is none in time.
  int AwaitLeader(io::Duration time) {
    world_.RunUntil([&] { return log_.Leaders().size() == 1; }, time);
    return log_.Leaders().size() == 1 ? log_.Leaders()[0] : -1;
  }
  // The other two, in the order of their ids.
  std::pair<int, int> Followers() {
    const int one = (leader_ + 1) % 3;
    const int other = (leader_ + 2) % 3;
    return log_.id(one) < log_.id(other) ? std::make_pair(one, other)
                                         : std::make_pair(other, one);
  }
  std::string PeerState(int of) {
    for (const LogStatus::Peer& peer : log_.status(leader_).peers) {
      if (peer.id == log_.id(of)) return peer.state;
    }
    return "";
  }
  // Reports that a peer has met another replica with the same member id.
  LogMessage Cloned() {
    LogMessage cloned = Stamped();
    cloned.mutable_hello_reply()->set_cloned(true);
    cloned.mutable_hello_reply()->mutable_genesis()->add_members()->set_id(
        cloned.from());
    return cloned;
  }
  // The transfer must be faster than the others' election timeout.
  void ExpectTransferTo(int i) {
    log_.TransferLeadership(leader_);
    EXPECT_EQ(AwaitLeader(std::chrono::milliseconds(400)), i);
  }

  int leader_ = -1;
};

TEST_F(SelfElectingTest, LeadershipIsNotTransferredToAFullDisk) {
  const auto [full, well] = Followers();
  log_.host(full).files().SetFull(true);
  ASSERT_TRUE(world_.RunUntil(
      [&, full = full] {
        log_.Append(leader_);
        return PeerState(full) == "disk full";
      },
      seconds(20)));
  ExpectTransferTo(well);
}

TEST_F(SelfElectingTest, LeadershipIsNotTransferredToTheDead) {
  const auto [dead, well] = Followers();
  // Both have learned as much.
  world_.RunFor(seconds(1));
  log_.Kill(dead);
  world_.RunFor(seconds(5));
  ExpectTransferTo(well);
}

TEST_F(SelfElectingTest, AFormerLeaderCannotAppointASuccessor) {
  const int follower = Followers().first;
  Connect(follower);
  LogMessage late = Stamped();
  *late.mutable_transfer()->mutable_ballot() =
      ToProto({0, std::string(kMemberIdBytes, 'x')});
  EXPECT_TRUE(Exchange({late}).empty());
  EXPECT_EQ(log_.Leaders(), std::vector<int>{leader_});
}

// Its directory was copied, and its disk takes a while to write that down. The
// leader dies just before, so that it is about to stand, or meanwhile.
class CopiedTest : public SelfElectingTest,
                   public testing::WithParamInterface<bool> {};

TEST_P(CopiedTest, AReplicaEnteringQuarantineFollowsTheNextLeader) {
  const int copied = Followers().first;
  const bool before = GetParam();
  log_.SetDiskState(copied, sim::DiskState::kDoubtful);
  Connect(copied);
  log_.host(copied).SetDiskStall(seconds(1));
  if (before) {
    log_.Kill(leader_);
    world_.RunFor(std::chrono::milliseconds(2));
  }
  Exchange({Cloned()});
  EXPECT_EQ(log_.status(copied).state, State::kFollowing);
  if (!before) log_.Kill(leader_);
  EXPECT_TRUE(world_.RunUntil(
      [&] { return log_.status(copied).state == State::kQuarantined; },
      seconds(30)));
  EXPECT_EQ(Ask(AskStatus).status().role(), "quarantined");
  log_.host(copied).SetDiskStall({});
  log_.Start(leader_);
  leader_ = AwaitLeader(seconds(10));
  ASSERT_NE(leader_, -1);
  EXPECT_NE(leader_, copied);
  EXPECT_TRUE(world_.RunUntil(
      [&] {
        return log_.Converged() && log_.status(copied).leader_address ==
                                       log_.address(leader_).ToString();
      },
      seconds(10)));
}

INSTANTIATE_TEST_SUITE_P(LogNodes, CopiedTest, testing::Bool());

// The time for what others remember of it ends while its disk writes that down.
TEST_F(SelfElectingTest, AReplicaQuarantinedAtItsStartNeverVotesAgain) {
  const int copied = Followers().first;
  const auto votes = [&] { return log_.status(copied).voting; };
  log_.Kill(copied);
  log_.Start(copied);
  Connect(copied);
  ASSERT_TRUE(world_.RunUntil(votes, std::chrono::milliseconds(300)));
  log_.host(copied).SetDiskStall(seconds(1));
  log_.SetDiskState(copied, sim::DiskState::kDoubtful);  // As it now reports.
  process_->Run([&] { non_member().Send(Cloned().SerializeAsString()); });
  ASSERT_TRUE(world_.RunUntil([&] { return !votes(); },
                              std::chrono::milliseconds(100)));
  EXPECT_FALSE(world_.RunUntil(votes, seconds(20)));
  EXPECT_EQ(log_.status(copied).state, State::kQuarantined);
}

// Forming a log, again after a crash between its two steps.
TEST(LogNodes, GoOnFormingAfterARestart) {
  sim::World world(1);
  sim::LogCluster log(world, 3);
  const auto waits = [&] {
    return absl::StrContains(log.status(0).explanation, "have been chosen");
  };
  // The replicas are about to agree on the membership.
  ASSERT_TRUE(world.RunUntil(
      [&] {
        for (int i = 0; i < 3; ++i) {
          if (!absl::StrContains(log.status(i).explanation, "all members")) {
            return false;
          }
        }
        return true;
      },
      seconds(5)));
  log.Cut(0, 2);
  log.Cut(1, 2);
  ASSERT_TRUE(world.RunUntil(waits, seconds(5)));
  log.Kill(0);
  log.Start(0);
  EXPECT_TRUE(world.RunUntil(waits, seconds(5)));
  EXPECT_FALSE(log.Converged());
  log.HealAll();
  EXPECT_TRUE(world.RunUntil([&] { return log.Converged(); }, seconds(30)));
  EXPECT_EQ(log.status(0).members.size(), 3u);
}

}  // namespace
}  // namespace quorate::log
