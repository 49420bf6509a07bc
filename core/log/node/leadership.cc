#include "core/log/node/leadership.h"

#include <glog/logging.h>

#include <chrono>
#include <cstdint>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/log/paxos/types.h"

namespace quorate::log {
namespace {

// How long a rejected candidate waits before its next ballot.
constexpr io::Duration kMinCandidatePause = std::chrono::milliseconds(50);
constexpr io::Duration kMaxCandidatePause = std::chrono::milliseconds(300);
// A member that has been silent for this many heartbeats may be gone.
constexpr int kMissedHeartbeats = 3;

}  // namespace

Leadership::Leadership(io::Clock& clock, const LogOptions& options,
                       io::Random& random, LogNode::Listener* application,
                       const LocalReplica& replica, const Applier& applier,
                       const PeerTable& peer_table, Outbox& outbox,
                       ProposerDriver& proposer, LeaderHeartbeats& heartbeats,
                       MemberChanges& changes, AppendQueue& appends,
                       LeaderWatch& watch, std::function<void()> settle)
    : clock_(clock),
      options_(options),
      random_(random),
      application_(application),
      replica_(replica),
      applier_(applier),
      peer_table_(peer_table),
      outbox_(outbox),
      proposer_(proposer),
      heartbeats_(heartbeats),
      changes_(changes),
      appends_(appends),
      watch_(watch),
      settle_(std::move(settle)) {}

void Leadership::Elect(LogNode::OnElected done) {
  CHECK(!elect_done_ && !proposer_.leading()) << "one election at a time";
  CHECK(!options_.builtin_election)
      << "Elect is not allowed with builtin_election";
  elect_done_ = std::move(done);
  if (replica_.ready() && replica_.active()) {
    Campaign();
    settle_();
  }
}

void Leadership::Campaign() {
  // The membership is not known before the replica has recovered.
  if (!replica_.active() || proposer_.running() || !applier_.recovered()) {
    return;
  }
  // Only Elect can fail here: the built-in election campaigns only on a replica
  // that votes.
  if (!applier_.Votes(replica_.me()) || replica_.quarantined() ||
      replica_.outdated()) {
    LogNode::OnElected done = std::exchange(elect_done_, nullptr);
    return done(absl::FailedPreconditionError(
        replica_.outdated() ? replica_.OutdatedReason()
        : replica_.quarantined()
            ? absl::StrCat("this replica does not vote any more: ",
                           replica_.identity().reason())
            : "this replica is not one of the log's members and "
              "cannot lead"));
  }
  proposer_.Start();
}

void Leadership::BeginTerm() {
  proposer_.MarkLeading();
  watch_.OnLeading();
  heartbeats_.Start();
  changes_.Start(clock_.Now(), peer_table_);
  LOG(INFO) << "leading the log in epoch " << *proposer_.machine().epoch();
  heartbeats_.Send();
}

void Leadership::BeginTermIfElected() {
  if (proposer_.ReadyToLead()) BeginTerm();
  if (announced_ || !proposer_.leading() || !applier_.missing().empty()) return;
  announced_ = true;
  const uint64_t epoch =
      Mutated(Bug::kEpochCounted)
          ? proposer_.elections()
          : *proposer_.machine().epoch() + applier_.usage().epoch_offset();
  if (options_.builtin_election) {
    application_->OnLeading(epoch);
  } else {
    LogNode::OnElected done = std::exchange(elect_done_, nullptr);
    done(epoch);
  }
}

void Leadership::StepDown(const absl::Status& reason) {
  if (!proposer_.running()) return;
  proposer_.NoteRound(proposer_.machine().highest_round());
  const bool led = std::exchange(announced_, false);
  proposer_.Stop();
  FailRequests(absl::AbortedError("leadership of the log was lost; the entry "
                                  "may or may not be committed"),
               absl::AbortedError("leadership of the log was lost"));
  if (led) {
    LOG(WARNING) << "no longer leading the log: " << reason;
    watch_.OnLost();
    return application_->OnLostLeadership(reason);
  }
  if (options_.builtin_election) {
    watch_.OnLost();
    return;
  }
  // Elect is still pending. The next ballot follows after a random pause, so
  // that two candidates do not keep deposing each other.
  candidate_timer_ = clock_.RunAfter(
      random_.Between(kMinCandidatePause, kMaxCandidatePause), [this] {
        if (!elect_done_ || replica_.failed()) return;
        Campaign();
        settle_();
      });
}

// The leader counts itself when it confirms a read, which is wrong once it has
// promised another member.
void Leadership::StepDownIfSuperseded() {
  if (proposer_.leading() &&
      proposer_.machine().requested_ballot() < replica_.acceptor().promised()) {
    StepDown(absl::AbortedError("another member was elected"));
  }
}

// A candidate that was cut off thus starts with a pre-vote when it is
// reconnected, and does not depose a leader that was elected meanwhile.
// A leader that cannot raise its ballot lets another member try.
void Leadership::AbandonStalledElection() {
  if (proposer_.leading() &&
      proposer_.machine().phase() == Proposer::Phase::kRaise &&
      clock_.Now() - proposer_.start_time() >= options_.check_quorum_timeout)
    return StepDown(
        absl::UnavailableError("no quorum has renewed its promise"));
  if (!watch_.has_election() || !proposer_.running() || proposer_.leading() ||
      proposer_.machine().phase() != Proposer::Phase::kPromise ||
      clock_.Now() - proposer_.start_time() < options_.max_election_timeout) {
    return;
  }
  StepDown(absl::UnavailableError("no quorum has answered"));
}

void Leadership::Resign() {
  candidate_timer_.Cancel();
  elect_done_ = nullptr;
  announced_ = false;
  proposer_.Stop();
  watch_.OnLost();
  const absl::Status status = absl::AbortedError("leadership was given up");
  FailRequests(status, status);
}

// The successor is the preferred member, or else the available one that has
// learned the most.
void Leadership::TransferLeadership(const std::string& preferred_address) {
  if (!proposer_.leading()) return;
  const io::Instant alive =
      clock_.Now() - kMissedHeartbeats * options_.heartbeat_interval;
  const PeerFacts* best = nullptr;
  MemberId to;
  for (const auto& [id, facts] : peer_table_.facts()) {
    if (!applier_.Votes(id) || facts.last_message < alive || facts.not_voting ||
        facts.disk_full) {
      continue;
    }
    const bool preferred =
        !preferred_address.empty() && facts.address == preferred_address;
    if (preferred || best == nullptr ||
        best->learned_upto < facts.learned_upto) {
      best = &facts;
      to = id;
    }
    if (preferred) break;
  }
  const Ballot ballot = proposer_.machine().ballot();
  proposer_.SendNotice();
  Resign();
  if (best == nullptr) return;
  Outgoing message{to, {}, 0};
  *message.message.mutable_transfer()->mutable_ballot() = ToProto(ballot);
  outbox_.Send(std::move(message));
}

// The callbacks may call into the node, so the state that they belong to is
// cleared before they run.
void Leadership::FailRequests(const absl::Status& append_status,
                              const absl::Status& status) {
  changes_.DropEntries();
  appends_.FailAll(append_status);
  auto barriers = heartbeats_.Stop();
  auto changes = changes_.Stop();
  for (auto& [id, done] : barriers) done(status);
  for (auto& [id, done] : changes) done(status);
}

}  // namespace quorate::log
