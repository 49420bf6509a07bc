// VotingGate decides whether the local acceptor may vote. After a start, the
// acceptor does not vote until the Handshake with the other members has shown
// no sign of a restored or cloned disk. A replica whose disk is stale is
// quarantined permanently, and one that sees a later generation of its log
// or waits for a rival stops voting; each also steps down.

#ifndef QUORATE_CORE_LOG_NODE_VOTING_GATE_H_
#define QUORATE_CORE_LOG_NODE_VOTING_GATE_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/leadership.h"
#include "core/log/node/local_replica.h"
#include "core/log/paxos/handshake.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"

namespace quorate::log {

// What an operator does about a replica that has given way to another history.
std::string SupersededRemedy(const std::string& directory);

class VotingGate {
 public:
  // `settle` runs when the handshake has stopped waiting for slow members.
  VotingGate(io::Clock& clock, const LogOptions& options,
             LogNode::Listener* application, LocalReplica& replica,
             const Applier& applier, Leadership& leadership,
             std::function<void()> settle);

  // Starts the handshake. Call it when the replica has become active, and call
  // Update afterwards.
  void Activate(bool has_peers);
  // Allows or forbids voting according to the current state. It does nothing
  // before Activate.
  void Update();

  // These require that Activate has been called.
  // An only member hears of its copies only once it has dialed its peers, so it
  // gives them time to answer.
  void AwaitRivals(bool dials_none);
  // The former server of a moved host knows no address to dial. It votes, but
  // takes no user's change until the new server has had time to dial it.
  void AwaitSuccessor();
  bool awaits_successor() const { return awaits_successor_; }
  // The replica does not vote while `obstacle.why` is not empty.
  void SetObstacle(Explanation obstacle);
  const Explanation& obstacle() const { return obstacle_; }
  // Ends the replica's vote for good. See SuperblockProto for the last three.
  void Quarantine(const std::string& reason, bool superseded = false,
                  const std::string& rival_address = "",
                  const std::string& rival_changes = "");
  void OnConfig(const std::vector<MemberId>& members);
  void OnHelloReply(const LogMessage& message);
  // A peer belongs to this other generation of the same log.
  void OnOtherGeneration(uint32_t generation);
  const Handshake& handshake() const { return *handshake_; }

  // Whether this replica is a member and its acceptor may vote.
  bool Voting() const;
  // Calls LogNode::Listener::OnVoting if the answer has changed.
  void NotifyApplication();

 private:
  void OnTimeUp();

  io::Clock& clock_;
  const LogOptions& options_;
  LogNode::Listener* const application_;
  LocalReplica& replica_;
  const Applier& applier_;
  Leadership& leadership_;
  const std::function<void()> settle_;

  std::optional<Handshake> handshake_;
  io::Timer handshake_timer_;
  bool awaits_rivals_ = false;
  io::Timer successor_timer_;
  bool awaits_successor_ = false;
  Explanation obstacle_;
  bool notified_voting_ = false;  // The application received this last.
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_VOTING_GATE_H_
