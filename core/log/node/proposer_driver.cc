#include "core/log/node/proposer_driver.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/base/mutation.h"
#include "core/log/node/tick.h"

namespace quorate::log {
namespace {

// How long a notice waits for a Write that would make it unnecessary.
constexpr io::Duration kNoticeDelay = std::chrono::milliseconds(1);
// A candidate that still runs reaches the leader, or takes a new ballot, within
// this time. The leader must not compete with it.
constexpr io::Duration kElectionAbandonedAfter = std::chrono::seconds(1);

}  // namespace

ProposerDriver::ProposerDriver(
    io::Clock& clock, const LogOptions& options, LocalReplica& replica,
    const Applier& applier, Outbox& outbox, CatchUp& catch_up,
    std::function<void(const MemberId&)> on_promised,
    std::function<void(const absl::Status&)> step_down)
    : clock_(clock),
      options_(options),
      replica_(replica),
      applier_(applier),
      outbox_(outbox),
      catch_up_(catch_up),
      on_promised_(std::move(on_promised)),
      step_down_(std::move(step_down)) {}

absl::Status NotLeadingError() {
  return absl::FailedPreconditionError("this replica does not lead");
}

void ProposerDriver::Start() {
  uint64_t round = NextRound();
  if (Mutated(Bug::kBallotReused) &&
      replica_.acceptor().promised().member == replica_.me()) {
    round = replica_.acceptor().promised().round;
  }
  ++elections_;
  start_time_ = clock_.Now();
  proposer_.emplace(replica_.me(), applier_.members(),
                    Ballot{round, replica_.me()}, applier_.applied());
  proposer_->set_boot_nonce(replica_.boot_nonce());
  if (Mutated(Bug::kQuorumOfFlag)) proposer_->MutateQuorum(options_.quorum);
  LOG(INFO) << "trying to lead the log in round " << round;
  Proposer::Output output;
  proposer_->Start(&output);
  CarryOut(std::move(output));
}

bool ProposerDriver::ReadyToLead() const {
  return !leading_ && proposer_ && proposer_->leading() &&
         applier_.applied() > *proposer_->epoch();
}

void ProposerDriver::Stop() {
  proposer_.reset();
  leading_ = false;
  chosen_.reset();
  notice_.reset();
  highest_promise_ = {};
  is_outbid_ = false;
}

void ProposerDriver::OnHeartbeatReply(const MemberId& from,
                                      const HeartbeatReply& reply) {
  if (!leading_ || reply.silent() || !applier_.Votes(from)) return;
  const Ballot promised = FromProto(reply.promised());
  if (promised <= proposer_->requested_ballot()) return;
  if (highest_promise_ < promised) {
    highest_promise_ = promised;
    highest_promise_since_ = clock_.Now();
  }
  is_outbid_ = clock_.Now() - highest_promise_since_ >= kElectionAbandonedAfter;
}

bool ProposerDriver::RaiseIfOutbid() {
  // A leader that has removed itself cannot promise, and is about to resign.
  if (!is_outbid_ || !CanPropose() || !applier_.Votes(replica_.me()))
    return false;
  is_outbid_ = false;
  start_time_ = clock_.Now();
  LOG(INFO) << "a member has promised round " << highest_promise_.round
            << ", so the term continues in the next round";
  Proposer::Output output;
  proposer_->Raise(highest_promise_.round, &output);
  CarryOut(std::move(output));
  return true;
}

void ProposerDriver::NoteRound(uint64_t round) {
  highest_round_ = std::max(highest_round_, round);
}

uint64_t ProposerDriver::NextRound() const {
  return std::max(replica_.acceptor().promised().round, highest_round_) + 1;
}

void ProposerDriver::Propose(Entry entry) {
  Proposer::Output output;
  proposer_->Propose(std::move(entry), &output);
  CarryOut(std::move(output));
}

std::optional<uint64_t> ProposerDriver::TakeApplied() {
  if (!chosen_ || applier_.applied() <= *chosen_) return std::nullopt;
  return std::exchange(chosen_, std::nullopt);
}

void ProposerDriver::AskPromises(const std::vector<MemberId>& replicas) {
  Proposer::Output output;
  for (const MemberId& id : replicas) {
    proposer_->AskPromise(id, &output);
    // The replica may already have promised during the election.
    if (proposer_->HasPromised(id)) on_promised_(id);
  }
  CarryOut(std::move(output));
}

// Replicas that accepted the entry learn it from the notice. The others find
// out that they have something to fetch.
void ProposerDriver::SendNotice() {
  if (!notice_) return;
  LogMessage message;
  *message.mutable_learned() = std::move(*notice_);
  notice_.reset();
  outbox_.Broadcast(std::move(message));
}

void ProposerDriver::ScheduleNotice() {
  if (notice_timer_set_) return;
  notice_timer_set_ = true;
  notice_timer_ = clock_.RunAfter(kNoticeDelay, [this] {
    notice_timer_set_ = false;
    SendNotice();
  });
}

void ProposerDriver::OnPromiseReply(const MemberId& from,
                                    const PromiseReply& reply) {
  if (!proposer_) return;
  Proposer::Output output;
  proposer_->OnPromiseReply(from, reply, &output);
  if (proposer_->HasPromised(from)) on_promised_(from);
  CarryOut(std::move(output));
}

void ProposerDriver::OnSlotReply(const MemberId& from, const SlotReply& reply) {
  if (!proposer_) return;
  Proposer::Output output;
  proposer_->OnSlotReply(from, reply, &output);
  CarryOut(std::move(output));
}

void ProposerDriver::OnWriteReply(const MemberId& from,
                                  const WriteReply& reply) {
  if (!proposer_) return;
  Proposer::Output output;
  proposer_->OnWriteReply(from, reply, &output);
  CarryOut(std::move(output));
}

void ProposerDriver::OnApplied() {
  if (!proposer_) return;
  Proposer::Output output;
  proposer_->OnLearned(applier_.applied(), applier_.members(), &output);
  CarryOut(std::move(output));
}

bool ProposerDriver::RetryIfDue(io::Instant now) {
  if (!proposer_ || !IsDueThisTick(options_, clock_.Now(), last_retry_,
                                   options_.retry_interval)) {
    return false;
  }
  last_retry_ = now;
  Proposer::Output output;
  proposer_->OnRetry(&output);
  CarryOut(std::move(output));
  return true;
}

void ProposerDriver::CarryOut(Proposer::Output output) {
  for (Outgoing& message : output.messages) {
    Observe(message);
    if (message.message.write().has_previous_hash()) notice_.reset();
    outbox_.Send(std::move(message));
  }
  for (Proposer::Chosen& chosen : output.chosen) {
    if (chosen.own && chosen.entry->type() != LEADER) {
      chosen_ = chosen.position;
    }
    // The next Write announces the entry, or a notice if none follows soon.
    notice_.emplace();
    notice_->set_position(chosen.position);
    notice_->set_hash(chosen.hash);
    *notice_->mutable_ballot() = ToProto(proposer_->ballot());
    replica_.Learn(chosen.position, std::move(chosen.entry), chosen.hash);
  }
  if (output.fetch) {
    catch_up_.FetchForElection(output.fetch->first, output.fetch->second);
  }
  if (output.deposed) {
    step_down_(absl::AbortedError("another member holds a higher ballot"));
  }
}

void ProposerDriver::Observe(const Outgoing& message) {
  if (options_.observer == nullptr || !message.message.has_write()) return;
  const Write& write = message.message.write();
  options_.observer->OnProposed(write.position(), write.ballot().round(),
                                write.ballot().member(),
                                EntryHash(write.entry()), applier_.members());
}

}  // namespace quorate::log
