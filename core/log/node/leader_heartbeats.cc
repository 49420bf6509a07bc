#include "core/log/node/leader_heartbeats.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/mutation.h"
#include "core/log/node/tick.h"

namespace quorate::log {

LeaderHeartbeats::LeaderHeartbeats(
    const io::Clock& clock, const RunningTime& running_time,
    const LogOptions& options, const LocalReplica& replica,
    const Applier& applier, Outbox& outbox, const ProposerDriver& proposer,
    std::function<void(const absl::Status&)> step_down)
    : clock_(clock),
      running_time_(running_time),
      options_(options),
      replica_(replica),
      applier_(applier),
      outbox_(outbox),
      proposer_(proposer),
      step_down_(std::move(step_down)) {}

void LeaderHeartbeats::Start() {
  quorum_check_.emplace(replica_.me(), options_.check_quorum_timeout,
                        applier_.members(), running_time_.Now());
  reads_.emplace(replica_.me(), applier_.members());
}

std::map<uint64_t, LogNode::OnDone> LeaderHeartbeats::Stop() {
  reads_.reset();
  quorum_check_.reset();
  return std::exchange(barriers_, {});
}

void LeaderHeartbeats::Send() {
  ++sequence_;
  outbox_.Broadcast(LatestHeartbeat());
  ReadIndex::Output output;
  reads_->OnRound(sequence_, &output);
  AnswerBarriers(std::move(output));
}

LogMessage LeaderHeartbeats::LatestHeartbeat() const {
  LogMessage message;
  Heartbeat& heartbeat = *message.mutable_heartbeat();
  *heartbeat.mutable_ballot() = ToProto(proposer_.machine().ballot());
  heartbeat.set_epoch(*proposer_.machine().epoch());
  // The entry that is being applied may have been chosen by another leader.
  heartbeat.set_commit(
      std::min(applier_.applied(), proposer_.machine().position()));
  heartbeat.set_sequence(sequence_);
  heartbeat.set_address(options_.address.ToString());
  return message;
}

void LeaderHeartbeats::Barrier(LogNode::OnDone done) {
  if (!proposer_.leading()) return done(NotLeadingError());
  if (barriers_.size() >= kMaxQueuedAppends) {
    return done(absl::ResourceExhaustedError("too many reads are waiting"));
  }
  if (Mutated(Bug::kReadWithoutQuorum)) return done(absl::OkStatus());
  const uint64_t id = next_barrier_++;
  barriers_[id] = std::move(done);
  reads_->Read(id);
  Send();
}

void LeaderHeartbeats::AnswerBarriers(ReadIndex::Output output) {
  for (uint64_t id : output.answered) {
    auto barrier = barriers_.find(id);
    if (barrier == barriers_.end()) continue;
    LogNode::OnDone done = std::move(barrier->second);
    barriers_.erase(barrier);
    done(absl::OkStatus());
  }
}

bool LeaderHeartbeats::IsCurrent(const HeartbeatReply& reply) const {
  if (!proposer_.leading()) return false;
  const Ballot& ballot = proposer_.machine().ballot();
  return FromProto(reply.ballot()) == ballot &&
         FromProto(reply.promised()) <= ballot;
}

void LeaderHeartbeats::OnReply(const MemberId& from,
                               const HeartbeatReply& reply) {
  // A replica that does not vote may have forgotten a promise.
  if (reply.silent()) return;
  quorum_check_->OnReply(from, running_time_.Now());
  // The sender need not have promised this ballot. Since it has promised no
  // higher one, it has accepted nothing from a later leader.
  ReadIndex::Output output;
  reads_->OnReply(from, reply.sequence(), &output);
  AnswerBarriers(std::move(output));
}

void LeaderHeartbeats::OnConfig(const std::vector<MemberId>& members) {
  if (quorum_check_) quorum_check_->OnConfig(members, running_time_.Now());
  if (reads_) reads_->OnConfig(members);
}

void LeaderHeartbeats::OnTick() {
  if (!proposer_.leading()) return;
  if (const std::string lost = quorum_check_->Lost(running_time_.Now());
      !lost.empty()) {
    return step_down_(absl::UnavailableError(lost));
  }
  if (!IsDueThisTick(options_, clock_.Now(), last_heartbeat_,
                     options_.heartbeat_interval)) {
    return;
  }
  last_heartbeat_ = clock_.Now();
  Send();
}

void LeaderHeartbeats::OnPeerUp(const MemberId& member) {
  if (!proposer_.leading()) return;
  // A member whose link broke is about to start an election. The heartbeat uses
  // every link, because the broken one may still look intact from here.
  outbox_.SendOverEachLink(member, LatestHeartbeat());
}

}  // namespace quorate::log
