#include "core/log/node/leader_watch.h"

#include <utility>

#include "core/base/mutation.h"
#include "core/log/node/tick.h"

namespace quorate::log {

LeaderWatch::LeaderWatch(io::Clock& clock, const RunningTime& running_time,
                         const LogOptions& options,
                         LogNode::Listener* application,
                         const LocalReplica& replica, const Applier& applier,
                         Outbox& outbox, ProposerDriver& proposer,
                         std::function<void()> campaign,
                         std::function<void()> settle)
    : clock_(clock),
      running_time_(running_time),
      options_(options),
      application_(application),
      replica_(replica),
      applier_(applier),
      outbox_(outbox),
      proposer_(proposer),
      campaign_(std::move(campaign)),
      settle_(std::move(settle)) {}

void LeaderWatch::Activate(io::Random& random) {
  if (!options_.builtin_election) return;
  election_.emplace(replica_.me(),
                    Election::Options{options_.min_election_timeout,
                                      options_.max_election_timeout},
                    random.Next());
  election_->OnConfig(applier_.members());
}

void LeaderWatch::OnHeartbeat(const MemberId& from,
                              const Heartbeat& heartbeat) {
  const Ballot ballot = FromProto(heartbeat.ballot());
  if (ballot < leader_ballot_) return;
  leader_ballot_ = ballot;
  leader_ = from;
  leader_address_ = heartbeat.address();
  if (election_) election_->OnHeartbeat(running_time_.Now(), from, ballot);
}

void LeaderWatch::OnLeading() {
  leader_ = replica_.me();
  leader_ballot_ = proposer_.machine().ballot();
  leader_address_ = options_.address.ToString();
}

// No application leads while the log lacks changes.
void LeaderWatch::NotifyApplication() {
  const absl::string_view address =
      applier_.missing().empty() ? LeaderAddress() : "";
  const uint64_t epoch = applier_.RaisedEpoch();
  if (address == notified_address_ && epoch == notified_epoch_) return;
  notified_address_ = std::string(address);
  notified_epoch_ = epoch;
  application_->OnLeaderChanged(notified_address_, notified_epoch_);
}

absl::string_view LeaderWatch::LeaderAddress() const {
  const bool gone = !proposer_.leading() && LeaderSilent();
  return gone ? absl::string_view() : leader_address_;
}

bool LeaderWatch::LeaderSilent() const {
  return election_ && !election_->HasLiveLeader(running_time_.Now());
}

void LeaderWatch::CheckLeader() {
  if (!election_ || proposer_.running()) return;
  Election::Output output;
  election_->OnTick(running_time_.Now(), &output);
  CarryOut(output);
  // A deadline before the next tick needs a timer of its own.
  const io::Duration wait = election_->deadline() - running_time_.Now();
  if (wait >= TickInterval(options_)) return;
  election_timer_ = clock_.RunAfter(wait, [this] {
    if (!replica_.ready()) return;
    CheckLeader();
    settle_();
  });
}

void LeaderWatch::OnConfig(const std::vector<MemberId>& members) {
  if (election_) election_->OnConfig(members);
}

void LeaderWatch::OnPeerDown(const MemberId& member,
                             const io::Endpoint& address) {
  if (!election_ || member.empty() || member != leader_) return;
  // A process at another address runs on a copy of the leader's disk.
  if (address.ToString() != leader_address_ && !Mutated(Bug::kCopyIsLeader)) {
    return;
  }
  election_->OnLeaderGone(running_time_.Now());
  if (!replica_.ready() || replica_.failed()) return;
  CheckLeader();
}

void LeaderWatch::OnPreVote(const LogMessage& message) {
  if (!election_) return;
  const uint64_t round = message.pre_vote().round();
  Outgoing answer{message.from(), {}, 0};
  PreVoteReply& reply = *answer.message.mutable_pre_vote_reply();
  reply.set_round(round);
  *reply.mutable_promised() = ToProto(replica_.acceptor().promised());
  reply.set_granted(
      replica_.acceptor().voting() &&
      round > replica_.acceptor().promised().round && !proposer_.leading() &&
      election_->Grants(running_time_.Now(), message.from(),
                        message.learned_upto(), applier_.applied()));
  if (reply.granted()) election_->OnGranted(running_time_.Now());
  outbox_.Send(std::move(answer));
}

void LeaderWatch::OnPreVoteReply(const MemberId& from,
                                 const PreVoteReply& reply) {
  if (!election_) return;
  Election::Output output;
  election_->OnPreVoteReply(running_time_.Now(), from, reply.round(),
                            reply.granted(), &output);
  proposer_.NoteRound(reply.promised().round());
  CarryOut(output);
}

void LeaderWatch::OnTransfer(const Transfer& transfer) {
  if (!election_ || FromProto(transfer.ballot()) != leader_ballot_) return;
  // This replica may have missed the election, and so never promised that
  // round.
  proposer_.NoteRound(leader_ballot_.round);
  Election::Output output;
  election_->OnTransfer(&output);
  CarryOut(output);
}

void LeaderWatch::OnPromisedOther() {
  if (election_) election_->OnPromised(running_time_.Now());
}

void LeaderWatch::OnLost() {
  if (election_) election_->OnLost(running_time_.Now());
}

void LeaderWatch::CarryOut(const Election::Output& output) {
  if (output.ask && !proposer_.running()) {
    const uint64_t round = proposer_.NextRound();
    election_->OnAsked(round);
    for (const MemberId& member : applier_.members()) {
      if (member == replica_.me()) continue;
      Outgoing pre_vote{member, {}, 0};
      pre_vote.message.mutable_pre_vote()->set_round(round);
      outbox_.Send(std::move(pre_vote));
    }
  }
  if (output.stand && replica_.acceptor().voting()) campaign_();
}

}  // namespace quorate::log
