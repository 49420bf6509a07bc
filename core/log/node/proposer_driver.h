// ProposerDriver runs the Proposer state machine for one attempt at a time,
// through the election and the term that follows it. It sends the proposer's
// messages, hands chosen entries to the local acceptor and announces them to
// the other replicas. Leadership decides when it starts and stops.

#ifndef QUORATE_CORE_LOG_NODE_PROPOSER_DRIVER_H_
#define QUORATE_CORE_LOG_NODE_PROPOSER_DRIVER_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/catch_up.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/outbox.h"
#include "core/log/paxos/proposer.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"

namespace quorate::log {

// Returns the error for a request that only the leader can serve.
absl::Status NotLeadingError();

class ProposerDriver {
 public:
  // `on_promised` receives replicas that have promised the current ballot,
  // possibly more than once. `step_down` runs when the proposer is deposed, and
  // must call Stop.
  ProposerDriver(io::Clock& clock, const LogOptions& options,
                 LocalReplica& replica, const Applier& applier, Outbox& outbox,
                 CatchUp& catch_up,
                 std::function<void(const MemberId&)> on_promised,
                 std::function<void(const absl::Status&)> step_down);

  // Starts an election in NextRound().
  void Start();
  // Whether the LEADER entry and everything below it have been applied, but
  // MarkLeading has not been called yet.
  bool ReadyToLead() const;
  void MarkLeading() { leading_ = true; }
  // Abandons the election or the term, and any entry that is in flight.
  void Stop();

  // The proposer is running from Start until Stop; machine() requires that.
  bool running() const { return proposer_.has_value(); }
  const Proposer& machine() const { return *proposer_; }
  // The replica is leading from MarkLeading until Stop.
  bool leading() const { return leading_; }
  // When the latest ballot was begun.
  io::Instant start_time() const { return start_time_; }
  uint64_t elections() const { return elections_; }

  // NextRound returns a round above the local promise and above every round
  // that was passed to NoteRound.
  void NoteRound(uint64_t round);
  uint64_t NextRound() const;

  // Whether this replica leads and its previous entry has been collected with
  // TakeApplied. Propose requires that.
  bool CanPropose() const { return leading_ && proposer_->idle() && !chosen_; }
  void Propose(Entry entry);
  // Returns the position of the proposed entry, once, after it was applied.
  std::optional<uint64_t> TakeApplied();
  // A member whose own election has failed may have promised a higher ballot
  // than the leader's, and then rejects every write. OnHeartbeatReply notices
  // that, and RaiseIfOutbid then begins to move the term above that promise.
  // It returns whether it has.
  void OnHeartbeatReply(const MemberId& from, const HeartbeatReply& reply);
  bool RaiseIfOutbid();
  // Asks replicas that are about to become members for their promises.
  void AskPromises(const std::vector<MemberId>& replicas);

  // The next Write announces the latest chosen entry. SendNotice announces it
  // now, unless that has happened; ScheduleNotice does so after a short delay.
  void SendNotice();
  void ScheduleNotice();

  // The remaining methods do nothing unless the proposer is running.
  void OnPromiseReply(const MemberId& from, const PromiseReply& reply);
  void OnSlotReply(const MemberId& from, const SlotReply& reply);
  void OnWriteReply(const MemberId& from, const WriteReply& reply);
  // Lets the proposer continue after the applier has advanced.
  void OnApplied();
  // Repeats unanswered requests if that is due, and returns whether it was.
  bool RetryIfDue(io::Instant now);

 private:
  void CarryOut(Proposer::Output output);
  void Observe(const Outgoing& message);

  io::Clock& clock_;
  const LogOptions& options_;
  LocalReplica& replica_;
  const Applier& applier_;
  Outbox& outbox_;
  CatchUp& catch_up_;
  const std::function<void(const MemberId&)> on_promised_;
  const std::function<void(const absl::Status&)> step_down_;

  std::optional<Proposer> proposer_;
  bool leading_ = false;
  io::Instant start_time_;
  io::Instant last_retry_;
  uint64_t highest_round_ = 0;
  uint64_t elections_ = 0;
  // The highest promise that a member has reported in this term, and when that
  // was first seen.
  Ballot highest_promise_;
  io::Instant highest_promise_since_;
  bool is_outbid_ = false;
  // The position at which the proposed entry was chosen, until TakeApplied.
  std::optional<uint64_t> chosen_;
  // The latest chosen entry, until it has been announced.
  std::optional<Learned> notice_;
  io::Timer notice_timer_;
  bool notice_timer_set_ = false;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_PROPOSER_DRIVER_H_
