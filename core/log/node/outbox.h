// Outbox sends all of this replica's messages. It holds each message back until
// the write that the message depends on is durable, and it fills in the header
// at the moment the message leaves.

#ifndef QUORATE_CORE_LOG_NODE_OUTBOX_H_
#define QUORATE_CORE_LOG_NODE_OUTBOX_H_

#include <cstdint>
#include <deque>

#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/peers.h"
#include "core/log/paxos/types.h"

namespace quorate::log {

class Outbox {
 public:
  Outbox(const LogOptions& options, Peers& peers, const LocalReplica& replica,
         const Applier& applier);

  // Sends the message now, or when Outgoing::after_write is durable. A message
  // to this replica itself is queued for TakeLocal. Any message may be lost.
  void Send(Outgoing outgoing);
  // Sends the message now to every process that is connected.
  void Broadcast(LogMessage message);
  // Sends the message now over every link to a process with the id `to`.
  void SendOverEachLink(const MemberId& to, LogMessage message);

  // Sends the messages that waited for the writes up to `number`.
  void OnWriteDurable(uint64_t number);

  // TakeLocal removes and returns the oldest message that this replica has sent
  // to itself. It requires has_local().
  bool has_local() const { return !local_.empty(); }
  LogMessage TakeLocal();

 private:
  void Stamp(const MemberId& to, LogMessage* message) const;

  const LogOptions& options_;
  Peers& peers_;
  const LocalReplica& replica_;
  const Applier& applier_;

  uint64_t durable_write_ = 0;
  std::deque<Outgoing> waiting_;  // These need a write above durable_write_.
  std::deque<LogMessage> local_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_OUTBOX_H_
