// LeaderWatch keeps track of which replica leads, and reports changes to the
// application. With LogOptions::builtin_election it also drives the Election
// state machine: it notices that the leader is gone, exchanges pre-votes, and
// decides when this replica campaigns. Its decisions affect only liveness.

#ifndef QUORATE_CORE_LOG_NODE_LEADER_WATCH_H_
#define QUORATE_CORE_LOG_NODE_LEADER_WATCH_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/outbox.h"
#include "core/log/node/proposer_driver.h"
#include "core/log/node/running_time.h"
#include "core/log/paxos/election.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"
#include "io/random.h"

namespace quorate::log {

class LeaderWatch {
 public:
  // `campaign` runs when this replica should try to lead, and `settle` after
  // the election timer has fired.
  LeaderWatch(io::Clock& clock, const RunningTime& running_time,
              const LogOptions& options, LogNode::Listener* application,
              const LocalReplica& replica, const Applier& applier,
              Outbox& outbox, ProposerDriver& proposer,
              std::function<void()> campaign, std::function<void()> settle);

  // Starts the built-in election, if the options enable it, with a seed from
  // `random`. Call it when the replica has become active.
  void Activate(io::Random& random);
  bool has_election() const { return election_.has_value(); }

  // Takes the sender as the leader, unless a higher ballot has led before.
  void OnHeartbeat(const MemberId& from, const Heartbeat& heartbeat);
  // Takes this replica as the leader.
  void OnLeading();
  // Calls LogNode::Listener::OnLeaderChanged if the leader's address or the
  // epoch has changed since the last call.
  void NotifyApplication();

  // Returns the leader's address, or an empty one if no leader is known.
  absl::string_view LeaderAddress() const;
  // Returns the latest leader's id, even if that leader is gone.
  const MemberId& leader() const { return leader_; }
  // Whether the built-in election has received no recent heartbeat.
  bool LeaderSilent() const;

  // The remaining methods do nothing without the built-in election.

  // Starts a pre-vote if the leader has been silent for too long. Call it at
  // every tick.
  void CheckLeader();
  void OnConfig(const std::vector<MemberId>& members);
  void OnPeerDown(const MemberId& member, const io::Endpoint& address);
  void OnPreVote(const LogMessage& message);
  void OnPreVoteReply(const MemberId& from, const PreVoteReply& reply);
  void OnTransfer(const Transfer& transfer);
  // The local acceptor has promised another candidate's ballot.
  void OnPromisedOther();
  // This replica's own election or term has ended.
  void OnLost();

 private:
  void CarryOut(const Election::Output& output);

  io::Clock& clock_;
  const RunningTime& running_time_;  // The time of `election_`.
  const LogOptions& options_;
  LogNode::Listener* const application_;
  const LocalReplica& replica_;
  const Applier& applier_;
  Outbox& outbox_;
  ProposerDriver& proposer_;
  const std::function<void()> campaign_;
  const std::function<void()> settle_;

  Ballot leader_ballot_;
  MemberId leader_;
  std::string leader_address_;
  // The values that the application received last.
  std::string notified_address_;
  uint64_t notified_epoch_ = 0;
  std::optional<Election> election_;
  io::Timer election_timer_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_LEADER_WATCH_H_
