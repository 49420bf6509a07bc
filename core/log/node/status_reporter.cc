#include "core/log/node/status_reporter.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/log/paxos/messages.h"
#include "core/log/paxos/missing_changes.h"
#include "core/log/paxos/usage.h"

namespace quorate::log {
namespace {

// A peer that lags by at most this many positions is not shown as behind.
constexpr uint64_t kBehind = 10;

}  // namespace

StatusReporter::StatusReporter(
    const io::Clock& clock, const LogOptions& options, const Peers& peers,
    const LocalReplica& replica, const Applier& applier,
    const PeerTable& peer_table, const CatchUp& catch_up,
    const Bootstrap& bootstrap, const ProposerDriver& proposer,
    const MemberChanges& changes, const AppendQueue& appends,
    const LeaderWatch& watch, const VotingGate& gate, const Rivals& rivals,
    const Admission& admission)
    : clock_(clock),
      options_(options),
      peers_(peers),
      replica_(replica),
      applier_(applier),
      peer_table_(peer_table),
      catch_up_(catch_up),
      bootstrap_(bootstrap),
      proposer_(proposer),
      changes_(changes),
      appends_(appends),
      watch_(watch),
      gate_(gate),
      rivals_(rivals),
      admission_(admission) {}

const char* ToString(LogStatus::State state) {
  switch (state) {
    case LogStatus::State::kOpening:
      return "opening";
    case LogStatus::State::kForming:
      return "forming";
    case LogStatus::State::kJoining:
      return "learner";
    case LogStatus::State::kFollowing:
      return "following";
    case LogStatus::State::kElecting:
      return "electing";
    case LogStatus::State::kLeading:
      return "leading";
    case LogStatus::State::kQuarantined:
      break;
  }
  return "quarantined";
}

LogStatus::State StatusReporter::State() const {
  if (!replica_.opened()) return LogStatus::State::kOpening;
  if (replica_.quarantined()) return LogStatus::State::kQuarantined;
  if (!replica_.active()) return LogStatus::State::kForming;
  if (!applier_.recovered()) return LogStatus::State::kOpening;
  if (proposer_.leading()) return LogStatus::State::kLeading;
  if (proposer_.running()) return LogStatus::State::kElecting;
  return applier_.Votes(replica_.me()) ? LogStatus::State::kFollowing
                                       : LogStatus::State::kJoining;
}

// Says why the log makes no progress; the result is empty if it does.
Explanation StatusReporter::Explain() const {
  if (Mutated(Bug::kHaltUnexplained)) return {};
  if (replica_.outdated()) {
    return {absl::StrCat(replica_.OutdatedReason(), "; ",
                         rivals_.DescribeOutdatedChanges()),
            absl::StrCat("otherwise move its directory away, start it empty (",
                         options_.directory, ")")};
  }
  if (!gate_.obstacle().why.empty() &&
      State() != LogStatus::State::kQuarantined)
    return gate_.obstacle();
  if (!applier_.missing().empty() && !replica_.quarantined() &&
      applier_.recovered() && ReachesVoters())
    return ExplainLoss();
  switch (State()) {
    case LogStatus::State::kOpening:
      if (!replica_.disk().disk_full()) return {"opening the disk", ""};
      return {"the disk is full; waiting for space", "make space on its disk"};
    case LogStatus::State::kQuarantined:
      return {absl::StrCat("does not vote any more: ",
                           replica_.identity().reason()),
              QuarantineRemedy()};
    case LogStatus::State::kForming:
      return bootstrap_.Explain();
    case LogStatus::State::kJoining:
      return {"follows the log without a vote: it is not one of its members",
              MajorityRemedy()};
    case LogStatus::State::kElecting:
      return {ExplainElecting(), MajorityRemedy()};
    case LogStatus::State::kLeading:
      return {changes_.Explain(), ""};
    case LogStatus::State::kFollowing:
      break;
  }
  std::string why =
      gate_.handshake().done() ? ExplainFollowing() : ExplainHandshake();
  if (why.empty()) return {};
  return {std::move(why), MajorityRemedy()};
}

// The member that has brought missing changes back has no majority.
std::string StatusReporter::QuarantineRemedy() const {
  if (!replica_.superseded() && !applier_.Alone()) return "";
  if (applier_.missing().empty() || applier_.Alone())
    return SupersededRemedy(options_.directory);
  return absl::StrCat("that member has the changes that this one lacks, so ",
                      options_.quorum == 0
                          ? "run 'mesos recover' on its host, and then on the "
                            "other master hosts"
                          : "stop all replicas, run 'mesos-log force' on that "
                            "member, and start "
                            "the others empty");
}

Explanation StatusReporter::ExplainLoss() const {
  if (applier_.missing().empty()) return {};
  return {
      absl::StrCat("the log was reverted to an earlier state, so nothing is "
                   "launched, killed or deleted: ",
                   DescribeMissing(applier_.missing())),
      absl::StrCat(applier_.Alone()
                       ? "put the later disk back, if it exists"
                       : "start every member that is down, because it may "
                         "have those changes",
                   "; to go on without them, run ",
                   // Only the logs of `mesos init` declare no quorum.
                   options_.quorum == 0
                       ? "'mesos recover' on a master host"
                       : absl::StrCat("'mesos-log accept-loss --server=",
                                      options_.address.ToString(), "'"))};
}

// The result includes this replica, if it is a member.
std::vector<MemberId> StatusReporter::LinkedMembers() const {
  std::vector<MemberId> members = applier_.members();
  std::erase_if(members, [this](const MemberId& id) {
    return id != replica_.me() && peers_.VersionOf(id) == 0;
  });
  return members;
}

bool StatusReporter::ReachesMajority() const {
  return LinkedMembers().size() >=
         WriteQuorum(applier_.config().members_size());
}

// A member keeps its link when it is quarantined, or has another history.
bool StatusReporter::ReachesVoters() const {
  const auto& facts = peer_table_.facts();
  const size_t voters =
      std::ranges::count_if(LinkedMembers(), [&](const MemberId& id) {
        return id == replica_.me() || (!peer_table_.IsSilent(id) &&
                                       facts.at(id).status != QUARANTINED);
      });
  return voters >= WriteQuorum(applier_.config().members_size());
}

// The result is empty if this replica reaches a majority of the members.
std::string StatusReporter::MajorityRemedy() const {
  const size_t members = applier_.config().members_size();
  if (applier_.missing().empty() ? ReachesMajority() : ReachesVoters())
    return "";
  return absl::StrCat(
      "start the members that do not run: ", WriteQuorum(members), " of ",
      members,
      " are needed; if their logs are lost, stop all replicas, run 'mesos-log "
      "force' on the one that has learned the most",
      rivals_.Needs().empty() ? "" : " and has not given way",
      ", and start the others empty");
}

// Whether the members that run all declare a smaller log of just themselves.
bool StatusReporter::ShrinkIsDue() const {
  const int wanted = 2 * options_.quorum - 1;
  if (!options_.automatic_membership ||
      wanted >= applier_.config().members_size()) {
    return false;
  }
  const std::vector<MemberId> linked = LinkedMembers();
  return std::ssize(linked) == wanted &&
         std::ranges::all_of(linked, [this](const MemberId& id) {
           const auto facts = peer_table_.facts().find(id);
           return facts == peer_table_.facts().end() ||
                  facts->second.declared_quorum == options_.quorum;
         });
}

// Scripts stop the next master once this holds, since in Mesos any --quorum
// recovered masters can serve. So the vote must count and survive a power loss,
// and the log must not be about to need fewer votes.
bool StatusReporter::Recovered() const {
  const uint64_t config = applier_.config_position();
  return applier_.recovered() && gate_.Voting() &&
         (config == 0 || replica_.StoredUpto() > config) && !ShrinkIsDue();
}

std::string StatusReporter::ExplainElecting() const {
  // A member that has answered may be gone by now.
  if (std::string blocked = proposer_.machine().Blocked(); !blocked.empty()) {
    if (ReachesMajority()) return blocked;
    std::vector<std::string> unlinked;
    for (const MemberId& id : applier_.members()) {
      if (std::ranges::count(LinkedMembers(), id) == 0)
        unlinked.push_back(ShortId(id));
    }
    return absl::StrCat(blocked, "; a majority is missing too, without ",
                        absl::StrJoin(unlinked, ", "));
  }
  std::vector<std::string> awaited;
  for (const MemberId& member : proposer_.machine().Awaited()) {
    const bool silent = proposer_.machine().not_ready().count(member) != 0;
    awaited.push_back(absl::StrCat(
        ShortId(member), silent ? " (answers, and does not vote)" : ""));
  }
  return absl::StrCat(
      "trying to lead, which needs the answers of ",
      WriteQuorum(applier_.config().members_size()), " of ",
      applier_.config().members_size(), " members; waiting for ",
      awaited.empty() ? "nobody" : absl::StrJoin(awaited, ", "));
}

std::string StatusReporter::ExplainHandshake() const {
  std::vector<std::string> awaited;
  for (const MemberId& member : gate_.handshake().Missing()) {
    awaited.push_back(ShortId(member));
  }
  if (awaited.empty()) {
    return "does not vote yet: waiting briefly for peers that may know a newer "
           "state of this replica than its disk has";
  }
  return absl::StrCat(
      "does not vote yet: after a start, a majority of the members must "
      "confirm that its disk is not stale; waiting for ",
      absl::StrJoin(awaited, ", "));
}

std::string StatusReporter::ExplainFollowing() const {
  if (!watch_.LeaderSilent()) return "";
  std::vector<std::string> silent;
  for (const MemberId& member : applier_.members()) {
    if (member == replica_.me()) continue;
    if (peer_table_.IsSilent(member)) silent.push_back(ShortId(member));
  }
  return absl::StrCat("no member leads; to elect one takes ",
                      WriteQuorum(applier_.config().members_size()), " of ",
                      applier_.config().members_size(), ", and ",
                      silent.empty()
                          ? "all of them are reachable"
                          : absl::StrCat("no message was received from ",
                                         absl::StrJoin(silent, ", ")));
}

// A mistyped --quorum looks like the first step of shrinking, until the members
// that were dropped for it return.
bool StatusReporter::WasDropped(const MemberId& id,
                                const PeerFacts& facts) const {
  const Config& config = applier_.config();
  return !applier_.Votes(id) &&
         std::ranges::count(config.automatic(), id) != 0 &&
         facts.declared_quorum >
             static_cast<int>(WriteQuorum(config.members_size()));
}

LogStatus::Peer StatusReporter::Describe(const MemberId& id,
                                         const PeerFacts& facts) const {
  LogStatus::Peer peer;
  peer.id = id;
  peer.address = facts.address;
  peer.member = applier_.Votes(id);
  peer.learned_upto = facts.learned_upto;
  peer.declared_quorum = facts.declared_quorum;
  peer.protocol_version = peers_.VersionOf(id);
  peer.silent = facts.last_message == io::Instant()
                    ? io::Duration::max()
                    : clock_.Now() - facts.last_message;
  const bool recent_hello =
      facts.last_hello != io::Instant() &&
      clock_.Now() - facts.last_hello <= PeerTable::kSilentAfter;
  if (peer_table_.history().cloned(id)) {
    peer.state = "cloned";
  } else if (facts.status == QUARANTINED &&
             (recent_hello || peer.silent <= PeerTable::kSilentAfter)) {
    peer.state = "quarantined";
  } else if (peer.silent > PeerTable::kSilentAfter ||
             peer.protocol_version == 0) {
    peer.state = "silent";
  } else if (WasDropped(id, facts)) {
    peer.state = "dropped";
  } else if (facts.not_voting) {
    peer.state = "not voting";
  } else if (facts.disk_full) {
    peer.state = "disk full";
    peer.appends_on_full_disk = facts.appends_on_full_disk;
  } else if (facts.damaged > 0) {
    peer.state = "damaged";
  } else if (facts.learned_upto + kBehind < applier_.applied()) {
    peer.state = "behind";
  } else {
    peer.state = peer.member ? "ok" : "learner";
  }
  return peer;
}

std::vector<std::string> LogNode::MetricNames() {
  return {"log/appends",
          "log/base",
          "log/batches",
          "log/checkpoints",
          "log/damaged",
          "log/damaged_found",
          "log/disk_full",
          "log/elections",
          "log/ensemble_size",
          "log/epoch",
          "log/fetched",
          "log/foreign_messages",
          "log/leading",
          "log/learned_upto",
          "log/members_changing",
          "log/members_silent",
          "log/missing_changes",
          "log/quarantined",
          "log/quorum_mismatch",
          "log/recovered",
          "log/repaired",
          "log/voting",
          "log/writes"};
}

std::map<std::string, double> StatusReporter::Metrics() const {
  std::map<std::string, double> metrics;
  for (const std::string& name : LogNode::MetricNames()) metrics[name] = 0;
  metrics.at("log/disk_full") = replica_.disk().disk_full();
  if (!replica_.opened() || !replica_.active()) return metrics;
  size_t silent = 0;
  for (const Member& member : applier_.config().members()) {
    if (member.id() == replica_.me()) continue;
    silent += peer_table_.IsSilent(member.id());
  }
  const auto set = [&metrics](const std::string& name, double value) {
    metrics.at("log/" + name) = value;
  };
  set("appends", static_cast<double>(appends_.appended()));
  set("base", static_cast<double>(replica_.acceptor().base()));
  set("batches", static_cast<double>(appends_.batches()));
  set("checkpoints", static_cast<double>(replica_.disk().checkpoints()));
  set("damaged", static_cast<double>(replica_.acceptor().damaged()));
  set("damaged_found", static_cast<double>(replica_.damaged_found()));
  set("elections", static_cast<double>(proposer_.elections()));
  set("ensemble_size", applier_.config().members_size());
  set("epoch", static_cast<double>(applier_.RaisedEpoch()));
  set("fetched", static_cast<double>(catch_up_.fetched()));
  set("foreign_messages", static_cast<double>(admission_.foreign_messages()));
  set("leading", proposer_.leading());
  set("learned_upto", static_cast<double>(applier_.applied()));
  set("members_changing", changes_.changing());
  set("members_silent", static_cast<double>(silent));
  set("missing_changes",
      !applier_.missing().empty() && !replica_.quarantined());
  set("quarantined", replica_.quarantined());
  set("quorum_mismatch", changes_.QuorumMismatch());
  set("recovered", Recovered());
  set("repaired", static_cast<double>(catch_up_.repaired()));
  set("voting", gate_.Voting());
  set("writes", static_cast<double>(replica_.disk().writes()));
  return metrics;
}

LogProgress StatusReporter::progress() const {
  if (!replica_.opened()) return {};
  return {.member_id = replica_.me(),
          .state = State(),
          .learned_upto = applier_.applied()};
}

std::vector<LogStatus::Refusal> StatusReporter::Refusals() const {
  std::vector<LogStatus::Refusal> refusals = rivals_.Report();
  for (const auto& [endpoint, reason] : peers_.Rejections()) {
    const std::string address = endpoint.ToString();
    // Anything may run at the address that an only member has left.
    const bool was_left =
        applier_.Alone() && address == replica_.identity().former_address();
    if (!was_left && std::ranges::count(refusals, address,
                                        &LogStatus::Refusal::address) == 0) {
      refusals.push_back({address, reason});
    }
  }
  return refusals;
}

LogStatus StatusReporter::status() const {
  LogStatus status;
  status.state = State();
  Explanation explanation = Explain();
  status.explanation = std::move(explanation.why);
  status.remedy = std::move(explanation.remedy);
  if (replica_.outdated()) {
    status.need = LogStatus::Need::kNewGeneration;
  } else if (!status.remedy.empty() && status.remedy == ExplainLoss().remedy) {
    status.need = LogStatus::Need::kMissingChanges;
  } else if (status.remedy == SupersededRemedy(options_.directory)) {
    status.need = LogStatus::Need::kOneHistory;
  } else if (!status.remedy.empty() && replica_.opened() && replica_.active() &&
             status.remedy == MajorityRemedy()) {
    status.need = LogStatus::Need::kMajority;
  }
  status.declared_quorum = options_.quorum;
  status.refusals = Refusals();
  status.needs_of_refusals = rivals_.Needs();
  for (const auto& [address, reason, remedy] : status.refusals) {
    absl::StrAppend(&status.explanation, status.explanation.empty() ? "" : "; ",
                    "no link to ", address, ": ", reason,
                    remedy.empty() ? "" : " (" + remedy + ")");
  }
  status.metrics = Metrics();
  if (!replica_.opened()) return status;
  status.member_id = replica_.me();
  status.cluster_id = replica_.cluster_id();
  status.generation = replica_.identity().generation();
  status.promised_round = replica_.acceptor().promised().round;
  status.promised_member = replica_.acceptor().promised().member;
  status.base = replica_.acceptor().base();
  status.learned_upto = applier_.applied();
  if (!replica_.active()) return status;
  status.members = applier_.members();
  status.config_position = applier_.config_position();
  status.epoch = applier_.RaisedEpoch();
  status.leader_address = std::string(watch_.LeaderAddress());
  if (!status.leader_address.empty()) status.leader_id = watch_.leader();
  status.voting = gate_.Voting();
  status.accepted_loss_at = LastMark(applier_.usage()).accepted_at();
  status.epoch_offset = applier_.usage().epoch_offset();
  status.appends_on_full_disk = replica_.AppendsOnFullDisk();
  std::map<MemberId, PeerFacts> peers = peer_table_.facts();
  for (const Member& member : applier_.config().members()) {
    if (member.id() == replica_.me()) continue;
    PeerFacts& facts = peers[member.id()];
    if (facts.address.empty()) facts.address = member.address();
    // The first member of a new generation is recorded without an address.
    if (facts.address.empty() && member.id() == status.leader_id) {
      facts.address = status.leader_address;
    }
  }
  for (const auto& [id, facts] : peers) {
    status.peers.push_back(Describe(id, facts));
  }
  return status;
}

LogStatusProto StatusReporter::StatusProto() const {
  const LogStatus view = status();
  LogStatusProto proto;
  proto.set_member_id(view.member_id);
  if (replica_.active()) proto.set_cluster_id(replica_.cluster_id());
  proto.set_generation(view.generation);
  proto.set_status(replica_.identity().status());
  if (replica_.superseded()) {
    proto.set_superseded(true);
    proto.set_rival_changes(replica_.identity().rival_changes());
    for (const std::string& address : rivals_.Winners())
      proto.add_rivals(address);
  }
  for (const std::string& address : rivals_.Forks()) proto.add_forks(address);
  if (!proto.forks().empty()) *proto.mutable_usage() = applier_.usage();
  proto.set_role(ToString(view.state));
  proto.set_explanation(absl::StrCat(
      view.explanation, view.remedy.empty() ? "" : "; ", view.remedy));
  if (view.promised_round > 0) {
    *proto.mutable_promised() = ToProto(replica_.acceptor().promised());
  }
  proto.set_declared_quorum(options_.quorum);
  proto.set_incarnation(replica_.identity().incarnation());
  if (!replica_.active()) return proto;
  if (!applier_.missing().empty())
    proto.set_missing_changes(DescribeMissing(applier_.missing()));
  proto.set_epoch(view.epoch);
  proto.set_base(view.base);
  proto.set_learned_upto(view.learned_upto);
  *proto.mutable_config() = applier_.config();
  proto.set_config_position(view.config_position);
  proto.set_leader(view.leader_id);
  proto.set_leader_address(view.leader_address);
  for (const LogStatus::Peer& peer : view.peers) {
    PeerStatus& out = *proto.add_peers();
    out.set_id(peer.id);
    out.set_address(peer.address);
    out.set_member(peer.member);
    if (peer.silent != io::Duration::max()) {
      out.set_silent_ms(
          std::chrono::duration_cast<std::chrono::milliseconds>(peer.silent)
              .count());
    }
    out.set_learned_upto(peer.learned_upto);
    out.set_state(peer.state);
    out.set_declared_quorum(peer.declared_quorum);
  }
  for (const auto& [name, value] : view.metrics) {
    Metric& metric = *proto.add_metrics();
    metric.set_name(name);
    metric.set_value(value);
  }
  return proto;
}

}  // namespace quorate::log
