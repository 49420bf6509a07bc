#include "core/log/node/voting_gate.h"

#include <glog/logging.h>

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"

namespace quorate::log {
namespace {

// After a start, the handshake waits this long for the members outside the
// first quorum, which may remember more of this replica.
constexpr io::Duration kHandshakeTime = std::chrono::milliseconds(500);
// A peer dials again within this time.
constexpr io::Duration kRedialTime = std::chrono::milliseconds(2500);

}  // namespace

std::string SupersededRemedy(const std::string& directory) {
  return absl::StrCat(
      "stop it, move ", directory,
      " away and start it empty, unless its history is the one to keep: then "
      "stop all replicas, run 'mesos-log force' on that directory, and start "
      "the others empty");
}

VotingGate::VotingGate(io::Clock& clock, const LogOptions& options,
                       LogNode::Listener* application, LocalReplica& replica,
                       const Applier& applier, Leadership& leadership,
                       std::function<void()> settle)
    : clock_(clock),
      options_(options),
      application_(application),
      replica_(replica),
      applier_(applier),
      leadership_(leadership),
      settle_(std::move(settle)) {}

void VotingGate::Activate(bool has_peers) {
  Handshake::Self self;
  self.incarnation = replica_.identity().incarnation();
  self.boot_nonce = replica_.boot_nonce();
  self.promised = replica_.acceptor().promised();
  self.end = replica_.acceptor().voted_end();
  self.lost_votes =
      replica_.acceptor().lost_votes_below() > replica_.acceptor().settled();
  self.others = has_peers;
  handshake_.emplace(replica_.me(), self, applier_.members());
  handshake_timer_ = clock_.RunAfter(kHandshakeTime, [this] { OnTimeUp(); });
}

void VotingGate::AwaitRivals(bool dials_none) {
  awaits_rivals_ = true;
  Update();
  handshake_timer_ = clock_.RunAfter(dials_none ? kRedialTime : kHandshakeTime,
                                     [this] { OnTimeUp(); });
}

void VotingGate::AwaitSuccessor() {
  awaits_successor_ = true;
  successor_timer_ = clock_.RunAfter(kRedialTime, [this] {
    awaits_successor_ = false;
    settle_();
  });
}

void VotingGate::OnTimeUp() {
  handshake_->OnTimeUp();
  awaits_rivals_ = false;
  if (!replica_.ready()) return;
  Update();
  settle_();
}

void VotingGate::SetObstacle(Explanation obstacle) {
  const bool is_new = obstacle_.why.empty() && !obstacle.why.empty();
  obstacle_ = std::move(obstacle);
  Update();
  if (!is_new) return;
  LOG(ERROR) << "this replica of the log " << obstacle_.why << "; "
             << obstacle_.remedy;
  leadership_.StepDown(absl::FailedPreconditionError(obstacle_.why));
}

void VotingGate::Update() {
  if (!handshake_) return;
  const bool confirmed = handshake_->done() || Mutated(Bug::kHandshakeSkipped);
  replica_.acceptor().set_voting(confirmed && !replica_.quarantined() &&
                                 !replica_.outdated() && !awaits_rivals_ &&
                                 obstacle_.why.empty());
}

void VotingGate::OnConfig(const std::vector<MemberId>& members) {
  handshake_->OnConfig(members);
  Update();
}

void VotingGate::OnHelloReply(const LogMessage& message) {
  if (Mutated(Bug::kHandshakeSkipped)) return;
  Handshake::Output output;
  handshake_->OnProgress(replica_.acceptor().promised(),
                         replica_.acceptor().voted_end());
  handshake_->OnReply(message.from(), message.hello_reply(), &output);
  if (!output.quarantine.empty()) return Quarantine(output.quarantine);
  Update();
}

void VotingGate::Quarantine(const std::string& reason, bool superseded,
                            const std::string& rival_address,
                            const std::string& rival_changes) {
  if (replica_.quarantined()) return;
  LOG(ERROR) << "this replica of the log does not vote any more: " << reason
             << (superseded
                     ? "; " + SupersededRemedy(options_.directory)
                     : absl::StrCat(
                           ". Move ", options_.directory,
                           " away and start it empty: it joins as a new "
                           "member, and takes the place of this one (mesos-log "
                           "members replace)"));
  if (options_.observer != nullptr) options_.observer->OnQuarantined(reason);
  replica_.acceptor().set_voting(false);

  SuperblockProto identity = replica_.identity();
  identity.set_status(QUARANTINED);
  identity.set_reason(reason);
  if (superseded) identity.set_superseded(true);
  identity.set_rival_address(rival_address);
  identity.set_rival_changes(rival_changes);
  // An application may exit when its term ends, so the identity is saved first.
  // Nothing is chosen meanwhile. A pending Elect fails afterwards.
  replica_.SaveIdentity(identity, [this, reason] {
    leadership_.StepDown(absl::FailedPreconditionError(reason));
  });
}

// Replicas that `mesos-log force` or `restore` has left behind would otherwise
// keep running a log of their own beside the new generation.
void VotingGate::OnOtherGeneration(uint32_t generation) {
  replica_.NoteGeneration(generation);
  if (replica_.outdated() && replica_.acceptor().voting()) {
    LOG(ERROR) << replica_.OutdatedReason();
    Update();
    leadership_.StepDown(
        absl::FailedPreconditionError(replica_.OutdatedReason()));
  }
}

bool VotingGate::Voting() const {
  return replica_.opened() && replica_.active() &&
         replica_.acceptor().voting() && applier_.Votes(replica_.me());
}

// The membership is not known before the replica has recovered.
void VotingGate::NotifyApplication() {
  const bool voting = applier_.recovered() && Voting();
  if (std::exchange(notified_voting_, voting) != voting) {
    application_->OnVoting(voting);
  }
}

}  // namespace quorate::log
