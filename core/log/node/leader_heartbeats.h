// LeaderHeartbeats sends the leader's heartbeats and uses the replies to
// confirm that this replica still leads. The leader steps down when a quorum
// has stopped replying. A linearizable read is answered when a quorum has
// replied to a heartbeat that was sent after the read arrived.

#ifndef QUORATE_CORE_LOG_NODE_LEADER_HEARTBEATS_H_
#define QUORATE_CORE_LOG_NODE_LEADER_HEARTBEATS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/outbox.h"
#include "core/log/node/proposer_driver.h"
#include "core/log/node/running_time.h"
#include "core/log/paxos/election.h"
#include "core/log/paxos/reads.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"

namespace quorate::log {

class LeaderHeartbeats {
 public:
  // `step_down` runs when a quorum has not replied for too long.
  LeaderHeartbeats(const io::Clock& clock, const RunningTime& running_time,
                   const LogOptions& options, const LocalReplica& replica,
                   const Applier& applier, Outbox& outbox,
                   const ProposerDriver& proposer,
                   std::function<void(const absl::Status&)> step_down);

  // Begins a term. The caller sends its first heartbeat with Send.
  void Start();
  // Ends the term, if any. Returns the callbacks of the unanswered barriers, in
  // order of arrival, for the caller to fail.
  [[nodiscard]] std::map<uint64_t, LogNode::OnDone> Stop();
  // Broadcasts a new heartbeat. It requires that this replica leads.
  void Send();

  // Implements LogNode::Barrier.
  void Barrier(LogNode::OnDone done);

  // Whether the reply is to a heartbeat of the current term, and its sender has
  // promised no higher ballot. OnReply requires that.
  bool IsCurrent(const HeartbeatReply& reply) const;
  void OnReply(const MemberId& from, const HeartbeatReply& reply);

  // The remaining methods do nothing outside a term.
  void OnConfig(const std::vector<MemberId>& members);
  // Checks the quorum, and sends a heartbeat if one is due.
  void OnTick();
  // Repeats the latest heartbeat to a replica that has just connected.
  void OnPeerUp(const MemberId& member);

 private:
  LogMessage LatestHeartbeat() const;
  void AnswerBarriers(ReadIndex::Output output);

  const io::Clock& clock_;
  const RunningTime& running_time_;
  const LogOptions& options_;
  const LocalReplica& replica_;
  const Applier& applier_;
  Outbox& outbox_;
  const ProposerDriver& proposer_;
  const std::function<void(const absl::Status&)> step_down_;

  std::optional<QuorumCheck> quorum_check_;
  std::optional<ReadIndex> reads_;
  uint64_t sequence_ = 0;
  io::Instant last_heartbeat_;  // Only periodic heartbeats count.
  uint64_t next_barrier_ = 1;
  std::map<uint64_t, LogNode::OnDone> barriers_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_LEADER_HEARTBEATS_H_
