// AcceptorDriver handles the messages of a candidate or leader, which may be
// this replica itself. It passes each one to the local acceptor and sends the
// acceptor's reply, which leaves when the promise or vote is durable. It also
// passes on what the message reveals about the leader and about chosen entries.

#ifndef QUORATE_CORE_LOG_NODE_ACCEPTOR_DRIVER_H_
#define QUORATE_CORE_LOG_NODE_ACCEPTOR_DRIVER_H_

#include <vector>

#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/catch_up.h"
#include "core/log/node/leader_watch.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/outbox.h"
#include "core/log/node/peer_table.h"
#include "core/log/paxos/types.h"

namespace quorate::log {

class AcceptorDriver {
 public:
  AcceptorDriver(const LogOptions& options, LocalReplica& replica,
                 Applier& applier, PeerTable& peer_table, Outbox& outbox,
                 CatchUp& catch_up, LeaderWatch& watch);

  // All of these require an active replica and an admitted message.
  void OnPromise(const MemberId& from, const Promise& promise);
  void OnSlotQuery(const MemberId& from, const SlotQuery& query);
  // The entry is moved out of `write`.
  void OnWrite(const MemberId& from, Write* write);
  void OnLearned(const MemberId& from, const Learned& learned);
  void OnHeartbeat(const MemberId& from, const Heartbeat& heartbeat);

 private:
  void SendAll(std::vector<Outgoing> answers);

  const LogOptions& options_;
  LocalReplica& replica_;
  Applier& applier_;
  PeerTable& peer_table_;
  Outbox& outbox_;
  CatchUp& catch_up_;
  LeaderWatch& watch_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_ACCEPTOR_DRIVER_H_
