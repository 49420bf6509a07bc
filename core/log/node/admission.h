// Admission screens the messages of other replicas before any state machine
// sees them. It admits a message only from this cluster and generation, and
// only from the latest incarnation of its sender. It also answers Hello, and
// sends a stale or cloned sender the evidence that makes that sender quarantine
// itself.

#ifndef QUORATE_CORE_LOG_NODE_ADMISSION_H_
#define QUORATE_CORE_LOG_NODE_ADMISSION_H_

#include <cstdint>

#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/catch_up.h"
#include "core/log/node/hello_sender.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/outbox.h"
#include "core/log/node/peer_table.h"
#include "core/log/node/voting_gate.h"
#include "core/log/paxos/types.h"

namespace quorate::log {

class Admission {
 public:
  Admission(const LogOptions& options, const LocalReplica& replica,
            const Applier& applier, PeerTable& peer_table, Outbox& outbox,
            HelloSender& hellos, CatchUp& catch_up, VotingGate& gate);

  // Returns true if the message belongs to another generation of this log. Such
  // a message has been dealt with, and the caller must drop it.
  bool RejectOtherGeneration(const LogMessage& message);
  // Handles the Hello of another replica. It requires an active replica.
  void OnHello(const LogMessage& message);
  // Returns whether a message other than Hello may be processed. If so, the
  // sender's progress has been recorded.
  bool Admit(const LogMessage& message);

  // Counts the messages from other clusters and generations.
  uint64_t foreign_messages() const { return foreign_messages_; }

 private:
  bool AdmitSender(const LogMessage& message);
  HelloReply HelloReplyFor(const MemberId& id) const;
  void AnswerHello(const MemberId& to, bool refused);
  void NotifyEachCopy(const MemberId& id, bool cloned);

  const LogOptions& options_;
  const LocalReplica& replica_;
  const Applier& applier_;
  PeerTable& peer_table_;
  Outbox& outbox_;
  HelloSender& hellos_;
  CatchUp& catch_up_;
  VotingGate& gate_;
  uint64_t foreign_messages_ = 0;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_ADMISSION_H_
