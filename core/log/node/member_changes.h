// MemberChanges carries out changes of the membership on the leader, both
// requested and automatic ones. It drives the Membership state machine during a
// term, and queues the CONFIG and NOOP entries that a change needs.

#ifndef QUORATE_CORE_LOG_NODE_MEMBER_CHANGES_H_
#define QUORATE_CORE_LOG_NODE_MEMBER_CHANGES_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/peer_table.h"
#include "core/log/node/proposer_driver.h"
#include "core/log/paxos/membership.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"

namespace quorate::log {

class MemberChanges {
 public:
  // `step_down` runs when a change has removed the leader itself, and `settle`
  // after a request has been taken on.
  MemberChanges(const io::Clock& clock, const LogOptions& options,
                const LocalReplica& replica, const Applier& applier,
                ProposerDriver& proposer,
                std::function<void(const absl::Status&)> step_down,
                std::function<void()> settle);

  // Begins a term.
  void Start(io::Instant now, const PeerTable& peers);
  // Ends the term, if any. Returns the callbacks of the unanswered requests for
  // the caller to fail.
  [[nodiscard]] std::map<uint64_t, LogNode::OnDone> Stop();

  // Implements LogNode::ChangeMembers.
  void Request(const MemberChange& change, LogNode::OnDone done);

  // ProposeEntry proposes the oldest queued entry. It requires has_entry() and
  // ProposerDriver::CanPropose().
  bool has_entry() const { return !entries_.empty(); }
  void ProposeEntry();
  void DropEntries() { entries_.clear(); }

  // These do nothing outside a term.
  void OnApplied();
  void OnConfig(uint64_t position);
  void OnPromised(const MemberId& id);
  void OnTick(io::Instant now);
  bool QuorumMismatch() const;
  bool changing() const { return membership_ && membership_->changing(); }

  // These require that this replica leads.
  void OnHeartbeatReply(const LogMessage& message);
  std::string Explain() const { return membership_->Explain(clock_.Now()); }

 private:
  void CarryOut(Membership::Output output);

  const io::Clock& clock_;
  const LogOptions& options_;
  const LocalReplica& replica_;
  const Applier& applier_;
  ProposerDriver& proposer_;
  const std::function<void(const absl::Status&)> step_down_;
  const std::function<void()> settle_;

  std::optional<Membership> membership_;
  uint64_t next_request_ = 1;
  // At most one request stays here, because Membership rejects a second one.
  std::map<uint64_t, LogNode::OnDone> requests_;
  std::deque<Entry> entries_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_MEMBER_CHANGES_H_
