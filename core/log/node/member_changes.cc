#include "core/log/node/member_changes.h"

#include <glog/logging.h>

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/log/paxos/messages.h"

namespace quorate::log {

MemberChanges::MemberChanges(const io::Clock& clock, const LogOptions& options,
                             const LocalReplica& replica,
                             const Applier& applier, ProposerDriver& proposer,
                             std::function<void(const absl::Status&)> step_down,
                             std::function<void()> settle)
    : clock_(clock),
      options_(options),
      replica_(replica),
      applier_(applier),
      proposer_(proposer),
      step_down_(std::move(step_down)),
      settle_(std::move(settle)) {}

void MemberChanges::Start(io::Instant now, const PeerTable& peers) {
  Membership::Options membership;
  membership.declared_quorum = options_.quorum;
  membership.automatic = options_.automatic_membership;
  membership.gone_after = options_.member_gone_after;
  membership.timeout = options_.membership_timeout;
  membership.address = options_.address.ToString();
  membership_.emplace(replica_.me(), membership, applier_.config(),
                      applier_.config_position(), applier_.applied(), now);
  for (const auto& [id, facts] : peers.facts()) {
    membership_->Recall(id, facts.address, facts.first_message,
                        facts.last_message);
  }
}

std::map<uint64_t, LogNode::OnDone> MemberChanges::Stop() {
  membership_.reset();
  return std::exchange(requests_, {});
}

void MemberChanges::Request(const MemberChange& change, LogNode::OnDone done) {
  if (!proposer_.leading()) return done(NotLeadingError());
  if (change.reason.size() > kMaxReasonBytes) {
    return done(absl::InvalidArgumentError(absl::StrCat(
        "the reason for a change has at most ", kMaxReasonBytes, " bytes")));
  }
  Membership::Change request;
  request.add = change.add;
  request.remove = change.remove;
  request.bulk = change.bulk;
  request.reason = change.reason;
  const uint64_t id = next_request_++;
  requests_[id] = std::move(done);
  Membership::Output output;
  membership_->Request(clock_.Now(), id, request, &output);
  CarryOut(std::move(output));
  settle_();
}

void MemberChanges::ProposeEntry() {
  Entry entry = std::move(entries_.front());
  entries_.pop_front();
  proposer_.Propose(std::move(entry));
}

void MemberChanges::OnApplied() {
  if (membership_) membership_->OnLearned(applier_.applied());
}

void MemberChanges::OnConfig(uint64_t position) {
  if (!membership_) return;
  Membership::Output output;
  membership_->OnChosenConfig(clock_.Now(), position, applier_.config(),
                              &output);
  CarryOut(std::move(output));
}

void MemberChanges::OnPromised(const MemberId& id) {
  if (membership_) membership_->OnPromised(id);
}

void MemberChanges::OnTick(io::Instant now) {
  if (!membership_) return;
  Membership::Output output;
  membership_->OnStored(replica_.StoredUpto());
  membership_->OnTick(now, &output);
  CarryOut(std::move(output));
}

bool MemberChanges::QuorumMismatch() const {
  return membership_ && membership_->QuorumMismatch(clock_.Now());
}

void MemberChanges::OnHeartbeatReply(const LogMessage& message) {
  const HeartbeatReply& reply = message.heartbeat_reply();
  const Ballot& ballot = proposer_.machine().ballot();
  if (FromProto(reply.ballot()) != ballot) return;
  Membership::PeerReport report;
  report.id = message.from();
  report.address = reply.address();
  report.learned_upto = message.learned_upto();
  report.stored_upto = reply.stored_upto();
  report.declared_quorum = reply.declared_quorum();
  report.silent = reply.silent();
  report.disk_full = reply.disk_full();
  report.damaged = reply.damaged();
  report.outbid = ballot < FromProto(reply.promised());
  if (report.outbid && changing())
    proposer_.NoteRound(reply.promised().round());
  membership_->OnPeer(clock_.Now(), report);
}

void MemberChanges::CarryOut(Membership::Output output) {
  proposer_.AskPromises(output.ask_promise);
  if (output.propose) {
    auto entry = std::make_shared<EntryProto>();
    entry->set_type(CONFIG);
    entry->add_payload(output.propose->SerializeAsString());
    entries_.push_back(std::move(entry));
  }
  if (output.barrier) {
    auto entry = std::make_shared<EntryProto>();
    entry->set_type(NOOP);
    entries_.push_back(std::move(entry));
  }
  for (const Membership::Finished& finished : output.finished) {
    auto change = requests_.extract(finished.id);
    CHECK(!change.empty());
    change.mapped()(finished.status);
  }
  if (output.reelect) {
    return step_down_(absl::AbortedError(
        "the log's new members have promised a higher ballot, so the change "
        "needs an election"));
  }
  if (output.resign && proposer_.leading()) {
    step_down_(absl::FailedPreconditionError(
        "this replica was removed from the log's members"));
  }
}

}  // namespace quorate::log
