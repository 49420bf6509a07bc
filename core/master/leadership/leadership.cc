#include "core/master/leadership/leadership.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/master/leadership/only_member_record.h"
#include "io/transport/transport.h"

namespace quorate::master {
namespace {

// Heartbeats share their links with the log's entries, and wait behind them.
constexpr size_t kMaxSnapshotPartBytes = 512 << 10;

// While there is no log yet, or the record names another cluster, the record is
// read at this interval, because an operator may delete it.
constexpr io::Duration kRecordInterval = std::chrono::seconds(5);
// The delay before a leader is announced again.
constexpr io::Duration kAnnounceDelay = std::chrono::seconds(1);
constexpr io::Duration kStallCheckInterval = std::chrono::seconds(1);

// The prefix of a replica's address in ZooKeeper.
constexpr absl::string_view kReplicaPrefix = "log-replica(1)@";

// An in-memory registry gets a new log at each start, but its agents must not
// take that for another cluster. All such registries therefore share one id.
constexpr absl::string_view kInMemoryClusterId = "in_memory_master";

log::LogOptions LogOptionsOf(const MasterOptions& options) {
  log::LogOptions log;
  log.protocol = options.protocol;
  log.directory = absl::StrCat(options.work_dir, "/replicated_log");
  log.quorum = options.quorum;
  log.auto_initialize = options.log_auto_initialize;
  log.address = options.advertise;
  log.disk = options.in_memory_disk;
  if (options.zk && options.in_memory_disk == nullptr) {
    log.record = absl::StrCat("ZooKeeper's znode ",
                              election::ClusterRecordPath(*options.zk));
  }
  log.builtin_election = !options.masters.empty();
  log.observer = options.log_observer;
  log.appends_on_full_disk = true;
  log.rivalry = log::LogOptions::Rivalry::kByUse;
  if (options.log_segment_bytes > 0) {
    log.segment_bytes = options.log_segment_bytes;
    log.reserve_bytes = options.log_reserve_bytes;
  }
  return log;
}

}  // namespace

Leadership::Leadership(io::Environment& environment,
                       const MasterOptions& options, Listener* listener)
    : environment_(environment),
      options_(options),
      listener_(listener),
      registrar_(
          environment,
          {.fetch_timeout = options.registry_fetch_timeout,
           .store_timeout = options.registry_store_timeout,
           .snapshot_threshold = options.registry_snapshot_bytes,
           .snapshot_part_bytes =
               std::min(options.registry_snapshot_bytes, kMaxSnapshotPartBytes),
           .observer = options.registry_observer},
          LogOptionsOf(options),
          [this](const absl::Status& reason) {
            OnLost(absl::StrCat("lost leadership of the replicated log: ",
                                reason.message()));
          },
          [this](const auto& leader) { OnLogLeader(leader); },
          [this](bool voting) { OnVoting(voting); }) {
  registrar_.WatchState([this] { listener_->OnRegistryChanged(); });
  if (!options_.zk || elects_itself()) return;
  registrar_.log().WatchMajority([this](bool reached) {
    reaches_majority_ = reached;
    UpdateCandidacySoon();
  });
}

Leadership::~Leadership() = default;

void Leadership::Start() {
  leadership_state_.url_prefix = io::UrlPrefix(environment_.network());
  started_ = environment_.clock().Now();
  registrar_.log().Start();
  if (!options_.master_names.empty()) {
    names_ = std::make_unique<election::MasterNames>(
        environment_, options_.master_names, [this] { SetPeers(); });
    WatchNamedPeers();
  }
  SetPeers();
  // An in-memory log has no peers; the record is checked after the election.
  record_checked_ = in_memory();
  if (!options_.zk || in_memory()) return;
  JoinReplicas();
  ReadRecord();
  only_member_ = std::make_unique<OnlyMemberRecord>(
      environment_, ZooKeeperGroup(), options_.advertise, registrar_.log());
  only_member_->Watch();
}

// Each handshake asks for this, and the log's whole status would cost more than
// the rest of the handshake.
std::string Leadership::ClusterId() {
  return in_memory() ? std::string(kInMemoryClusterId)
                     : registrar_.log().MyHandshake().cluster_id;
}

uint32_t Leadership::Generation() {
  return in_memory() ? in_memory_generation_
                     : registrar_.log().status().generation;
}

std::vector<std::string> Leadership::MembersBefore(uint32_t version) const {
  std::vector<std::string> addresses;
  for (const log::LogStatus::Peer& peer : registrar_.log().status().peers) {
    if (peer.member && peer.protocol_version < version) {
      addresses.push_back(peer.address);
    }
  }
  return addresses;
}

// Looks the names up again while there is a master without a link.
void Leadership::WatchNamedPeers() {
  names_timer_ =
      environment_.clock().RunAfter(election::kLookupInterval, [this] {
        const auto peers = registrar_.log().status().peers;
        for (const io::Endpoint& master : names_->Endpoints()) {
          const bool linked =
              std::any_of(peers.begin(), peers.end(), [&](const auto& peer) {
                return peer.address == master.ToString() &&
                       peer.protocol_version != 0;
              });
          if (!linked && master != options_.advertise) names_->Refresh();
        }
        WatchNamedPeers();
      });
}

void Leadership::ReadRecord() {
  record_ = std::make_unique<election::ClusterRecord>(
      environment_, ZooKeeperGroup(), "",
      [this](const auto& content) { OnRecord(content); },
      [this](const std::string& words) {
        SetProblem(&record_problem_, words);
      });
}

void Leadership::OnRecord(const std::optional<std::string>& content) {
  record_.reset();
  const absl::StatusOr<std::string> id =
      election::ParseClusterRecord(*options_.zk, content);
  if (!id.ok()) return OnForeignRecord(id.status());
  registrar_.log().CheckRecord(
      *id, [this](const absl::Status& checked) { OnRecordChecked(checked); });
}

void Leadership::OnRecordChecked(const absl::Status& checked) {
  if (!checked.ok()) return OnForeignRecord(checked);
  SetProblem(&record_problem_, "");
  if (!std::exchange(record_checked_, true)) UpdateCandidacy();
  if (!registrar_.log().status().cluster_id.empty()) return;
  record_timer_ = environment_.clock().RunAfter(kRecordInterval, [this] {
    if (registrar_.log().status().cluster_id.empty()) ReadRecord();
  });
}

void Leadership::ClaimRecord(std::function<void()> then) {
  record_ = std::make_unique<election::ClusterRecord>(
      environment_, ZooKeeperGroup(), absl::BytesToHexString(ClusterId()),
      [this, then = std::move(then)](const auto& content) {
        // The record owns this callback, and must outlive the call.
        const auto claimed = std::move(record_);
        OnClaimed(content, then);
      },
      [this](const std::string& words) {
        SetProblem(&record_problem_, words);
      });
}

void Leadership::OnClaimed(const std::optional<std::string>& content,
                           const std::function<void()>& then) {
  claim_timer_.Cancel();
  const std::string mine = ClusterId();
  const absl::StatusOr<std::string> id =
      election::ParseClusterRecord(*options_.zk, content);
  if (!id.ok()) return OnForeignRecord(id.status());
  if (*id != mine) {
    return OnForeignRecord(absl::FailedPreconditionError(absl::StrCat(
        "ZooKeeper's znode ", election::ClusterRecordPath(*options_.zk),
        " names cluster ", *content, ", and this master's log in ",
        options_.work_dir, " is of cluster ", absl::BytesToHexString(mine))));
  }
  SetProblem(&record_problem_, "");
  then();
}

// If the masters of two clusters shared one path, agents would be sent from one
// cluster to the other.
void Leadership::OnForeignRecord(const absl::Status& why) {
  const std::string words = absl::StrCat(
      why.message(),
      ". Give this master the --zk path of its own cluster; or, to replace the "
      "other cluster with this one, stop its masters and delete that znode");
  if (!elects_itself()) return environment_.Exit(io::kExitFailure, words);
  SetProblem(&record_problem_,
             absl::StrCat(words,
                          ". Until then this master is not announced "
                          "there"));
  if (leadership_state_.phase == LeadershipState::Phase::kLeading) {
    return AnnounceAfter(kRecordInterval);
  }
  record_timer_ =
      environment_.clock().RunAfter(kRecordInterval, [this] { ReadRecord(); });
}

// The record comes first: ZooKeeper may have lost it, with all its data.
void Leadership::Announce() {
  announcement_.reset();
  ClaimRecord([this] {
    announcement_ = election::NewZooKeeperAnnouncement(
        environment_, ZooKeeperGroup(), me_, this);
  });
}

void Leadership::AnnounceAfter(io::Duration delay) {
  record_timer_ = environment_.clock().RunAfter(delay, [this] { Announce(); });
}

void Leadership::OnAnnouncementLost(const absl::Status& reason) {
  SetProblem(&election_problem_,
             absl::StrCat("this master leads and is not announced in "
                          "ZooKeeper any more: ",
                          reason.message()));
  AnnounceAfter(kAnnounceDelay);
}

void Leadership::JoinReplicas() {
  election::GroupOptions replicas = ZooKeeperGroup();
  replicas.url.path += "/log_replicas";
  replicas_ = std::make_unique<election::Group>(environment_,
                                                std::move(replicas), "", this);
  replicas_->Start();
  replicas_->Join(ReplicaName());
}

void Leadership::Contend(const mesos::v1::MasterInfo& me) {
  me_ = me;
  contender_.reset();
  announcement_.reset();
  if (elects_itself()) return Recover();
  if (!options_.zk) {
    contender_ = election::NewStandaloneContender(environment_, me_, this);
    return;
  }
  contends_ = true;
  UpdateCandidacy();
}

void Leadership::OnVoting(bool voting) {
  votes_ = voting;
  if (voting && !fetch_time_)
    fetch_time_ = environment_.clock().Now() - started_;
  UpdateCandidacySoon();
}

// The candidacy is updated in the next turn of the event loop, not from inside
// a call of the log or the contender.
void Leadership::UpdateCandidacySoon() {
  candidacy_timer_ = environment_.clock().RunAfter(
      io::Duration::zero(), [this] { UpdateCandidacy(); });
}

void Leadership::UpdateCandidacy() {
  if (!contends_ || !record_checked_) return;
  const bool could_lead = votes_ && reaches_majority_;
  if (contender_ != nullptr && campaigning_ == could_lead) return;
  // The log itself ends the term once the leader's removal is complete.
  if (leadership_state_.phase == LeadershipState::Phase::kLeading) return;
  StopRecovering();
  campaigning_ = could_lead;
  LOG_IF(INFO, !campaigning_)
      << "not campaigning, because this master's replica of the "
         "log "
      << (votes_ ? "reaches no majority of the members" : "has no vote");
  std::optional<mesos::v1::MasterInfo> candidate;
  if (campaigning_) candidate = me_;
  contender_ = election::NewZooKeeperContender(environment_, ZooKeeperGroup(),
                                               candidate, this);
}

void Leadership::StopRecovering() {
  if (leadership_state_.phase != LeadershipState::Phase::kRecovering) return;
  leadership_state_.phase = LeadershipState::Phase::kFollowing;
  record_.reset();
  claim_timer_.Cancel();
  SetProblem(&record_problem_, "");
  registrar_.Resign();
  ForgetOwnTerm();
}

election::GroupOptions Leadership::ZooKeeperGroup() const {
  return {.url = *options_.zk,
          .session_timeout = options_.zk_session_timeout,
          .anchor = election::ClusterRecordPath(*options_.zk),
          .fast_failover = options_.zk_fast_failover};
}

std::string Leadership::ReplicaName() const {
  return absl::StrCat(kReplicaPrefix, options_.advertise.ToString());
}

void Leadership::OnMembers(const std::optional<election::Members>& members) {
  // While the members are unknown, the previous ones are the best guess, and
  // harmless.
  if (!members) return;
  // A member that has lost only its session may be the leader's majority.
  const log::LogStatus log = registrar_.log().status();
  std::erase_if(found_replicas_, [&log](const io::Endpoint& replica) {
    return std::ranges::none_of(log.peers, [&](const auto& peer) {
      return peer.member && peer.state != "silent" &&
             peer.address == replica.ToString();
    });
  });
  for (const auto& [sequence, content] : *members) {
    absl::string_view address = content;
    absl::ConsumePrefix(&address, kReplicaPrefix);
    absl::StatusOr<io::Endpoint> peer = io::ParseEndpoint(address);
    if (!peer.ok()) {
      LOG(WARNING) << "ignoring the log replica with sequence " << sequence
                   << ": " << peer.status();
      continue;
    }
    if (std::ranges::count(found_replicas_, *peer) == 0)
      found_replicas_.push_back(*peer);
  }
  SetPeers();
}

std::vector<io::Endpoint> Leadership::peers() const {
  std::vector<io::Endpoint> peers =
      names_ != nullptr ? names_->Endpoints() : options_.masters;
  peers.insert(peers.end(), found_replicas_.begin(), found_replicas_.end());
  std::sort(peers.begin(), peers.end());
  peers.erase(std::unique(peers.begin(), peers.end()), peers.end());
  peers.erase(std::remove(peers.begin(), peers.end(), options_.advertise),
              peers.end());
  return peers;
}

void Leadership::SetPeers() { registrar_.log().SetPeers(peers()); }

void Leadership::OnJoined(int32_t) {}

void Leadership::OnMembershipLost(const absl::Status&) {
  replicas_->Join(ReplicaName());
}

// With --masters, the replicas find each other without ZooKeeper.
void Leadership::OnProblem(const std::string& message) {
  if (!elects_itself()) SetProblem(&replicas_problem_, message);
}

void Leadership::OnLeader(const std::optional<mesos::v1::MasterInfo>& leader) {
  leadership_state_.leader = leader;
  LOG(INFO) << (leader ? absl::StrCat("the leading master is ", leader->pid())
                       : std::string("no master leads"));
  listener_->OnLeaderKnown();
}

// With ZooKeeper, the log only adds the epoch to the leader that ZooKeeper
// reports.
void Leadership::OnLogLeader(
    const std::optional<registry::Registrar::Leader>& leader) {
  leadership_state_.log_leader_id = leader ? leader->info.id() : "";
  leadership_state_.log_leader_epoch = leader ? leader->epoch : 0;
  if (!elects_itself()) return listener_->OnLeaderKnown();
  std::optional<mesos::v1::MasterInfo> info;
  if (leader) info = leader->info;
  OnLeader(info);
}

void Leadership::OnElected() {
  LOG(INFO) << "elected; recovering the registry";
  leadership_state_.phase = LeadershipState::Phase::kRecovering;
  Recover();
}

void Leadership::Recover() {
  if (in_memory()) {
    // Epochs begin anew with the log, so the time orders the terms.
    in_memory_generation_ = static_cast<uint32_t>(
        environment_.clock().WallNow().time_since_epoch() /
        std::chrono::seconds(1));
  }
  registrar_.Recover(
      me_, [this](absl::StatusOr<uint64_t> epoch) { OnRecovered(epoch); });
}

void Leadership::OnRecovered(const absl::StatusOr<uint64_t>& epoch) {
  if (absl::IsAborted(epoch.status())) {
    // This master has not acted as the leader yet, so it simply campaigns
    // again.
    if (elects_itself()) return Recover();
    return OnLost(
        absl::StrCat("another master took over the replicated log while this "
                     "one was recovering: ",
                     epoch.status().message()));
  }
  const bool elected_there = options_.zk && !elects_itself();
  // As far as this master knew, it was a member when it was elected.
  if (absl::IsFailedPrecondition(epoch.status()) && elected_there &&
      !registrar_.log().status().voting) {
    LOG(WARNING) << "elected, but cannot lead: " << epoch.status().message();
    return OnVoting(false);
  }
  if (!epoch.ok()) {
    return environment_.Exit(io::kExitFailure,
                             absl::StrCat("cannot recover the registry: ",
                                          epoch.status().message()));
  }
  if (!elected_there) return BeginToLead(*epoch);
  claim_timer_ =
      environment_.clock().RunAfter(options_.registry_fetch_timeout, [this] {
        environment_.Exit(
            io::kExitFailure,
            absl::StrCat(
                "cannot lead: the cluster id was not recorded in ZooKeeper "
                "in time: ",
                record_problem_.empty() ? election::DoesNotAnswer(*options_.zk)
                                        : record_problem_));
      });
  ClaimRecord([this, epoch = *epoch] { BeginToLead(epoch); });
}

void Leadership::BeginToLead(uint64_t epoch) {
  leadership_state_.phase = LeadershipState::Phase::kLeading;
  leadership_state_.epoch = epoch;
  LOG(INFO) << "leading, in epoch " << epoch;
  if (elects_itself() && options_.zk) Announce();
  if (!elects_itself() && options_.zk && options_.quorum > 1) WatchForStalls();
  if (only_member_ != nullptr) only_member_->Watch();
  listener_->OnLeading(epoch);
}

void Leadership::WatchForStalls() {
  io::Clock& clock = environment_.clock();
  const io::Instant due = clock.Now() + kStallCheckInterval;
  stall_timer_ = clock.RunAfter(kStallCheckInterval, [this, &clock, due] {
    if (clock.Now() - due <= options_.zk_session_timeout) {
      return WatchForStalls();
    }
    OnLost(
        "lost leadership: this process was stalled for longer than "
        "--zk_session_timeout");
  });
}

void Leadership::OnDeposed(const absl::Status& reason) {
  OnLost(absl::StrCat("lost leadership: ", reason.message()));
}

void Leadership::OnLost(absl::string_view reason) {
  if (leadership_state_.phase == LeadershipState::Phase::kFollowing) return;
  EndTerm();
  // An only member that waits for another history would lead again after a
  // restart, until it hears that one anew. A master whose log lacks changes
  // stays in order to report them.
  const log::LogStatus log = registrar_.log().status();
  const bool waits =
      log.need == log::LogStatus::Need::kMissingChanges ||
      (log.members == std::vector{log.member_id} && !log.voting &&
       log.state != log::LogStatus::State::kQuarantined);
  if (options_.on_lost_leadership == LostLeadership::kExit && !waits) {
    return environment_.Exit(io::kExitLostLeadership, reason);
  }
  StandBy(reason);
}

void Leadership::HandOver(const std::string& successor,
                          absl::string_view reason) {
  if (leadership_state_.phase != LeadershipState::Phase::kLeading) return;
  EndTerm();
  if (elects_itself()) registrar_.log().TransferLeadershipTo(successor);
  StandBy(reason);
}

void Leadership::EndTerm() {
  leadership_state_.phase = LeadershipState::Phase::kFollowing;
  leadership_state_.epoch = 0;
  stall_timer_.Cancel();
  record_.reset();
  claim_timer_.Cancel();
  SetProblem(&record_problem_, "");
  contends_ = false;
  if (elects_itself()) {
    // A master that does not lead has nothing to announce.
    announcement_.reset();
    record_timer_.Cancel();
    SetProblem(&election_problem_, "");
  }
  ForgetOwnTerm();
}

void Leadership::StandBy(absl::string_view reason) {
  LOG(WARNING) << reason << "; standing by";
  registrar_.Resign();
  listener_->OnStandby();
}

// The new leader may not be reported until much later. Until then this master
// knows of no leader.
void Leadership::ForgetOwnTerm() {
  if (leadership_state_.leader && leadership_state_.leader->id() == me_.id()) {
    OnLeader(std::nullopt);
  }
}

void Leadership::OnElectionProblem(const std::string& words) {
  SetProblem(&election_problem_, words);
}

void Leadership::SetProblem(std::string* problem, const std::string& words) {
  if (*problem == words) return;
  *problem = words;
  LOG_IF(WARNING, !words.empty()) << words;
  std::vector<std::string> all;
  for (const std::string& each :
       {record_problem_, election_problem_, replicas_problem_}) {
    if (!each.empty() && std::ranges::count(all, each) == 0)
      all.push_back(each);
  }
  leadership_state_.election_problem = absl::StrJoin(all, "; ");
}

void Leadership::Apply(registry::Operation operation, OnApplied done) {
  registrar_.Apply(std::move(operation), [this, done = std::move(done)](
                                             const absl::Status& outcome) {
    // This master cannot know the outcome of the write. Its successor will.
    if (absl::IsDeadlineExceeded(outcome)) {
      return environment_.Exit(
          io::kExitFailure,
          absl::StrCat("cannot write the registry: ", outcome.message()));
    }
    if (absl::IsAborted(outcome) || absl::IsFailedPrecondition(outcome)) {
      return OnLost(absl::StrCat("lost leadership of the replicated log: ",
                                 outcome.message()));
    }
    done(outcome);
  });
}

// All calls in one turn of the event loop share one barrier.
void Leadership::Confirm(std::function<void()> done) {
  unconfirmed_.push_back(std::move(done));
  if (unconfirmed_.size() > 1) return;
  confirm_timer_ = environment_.clock().RunAfter(io::Duration::zero(), [this] {
    registrar_.log().Barrier([waiting = std::exchange(unconfirmed_, {})](
                                 const absl::Status& status) {
      if (!status.ok()) return;
      for (const std::function<void()>& done : waiting) done();
    });
  });
}

}  // namespace quorate::master
