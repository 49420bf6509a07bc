// Leadership begins and ends this replica's elections and terms. It starts and
// stops the parts that work only on a leader, and reports each transition to
// the application. When a term ends, pending requests fail before the
// application is notified: first the appends, then the barriers, then the
// membership change.

#ifndef QUORATE_CORE_LOG_NODE_LEADERSHIP_H_
#define QUORATE_CORE_LOG_NODE_LEADERSHIP_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "core/log/log_node.h"
#include "core/log/node/append_queue.h"
#include "core/log/node/applier.h"
#include "core/log/node/leader_heartbeats.h"
#include "core/log/node/leader_watch.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/member_changes.h"
#include "core/log/node/outbox.h"
#include "core/log/node/peer_table.h"
#include "core/log/node/proposer_driver.h"
#include "io/clock.h"
#include "io/random.h"

namespace quorate::log {

class Leadership {
 public:
  // `settle` runs after Elect or a retry has started an election.
  Leadership(io::Clock& clock, const LogOptions& options, io::Random& random,
             LogNode::Listener* application, const LocalReplica& replica,
             const Applier& applier, const PeerTable& peer_table,
             Outbox& outbox, ProposerDriver& proposer,
             LeaderHeartbeats& heartbeats, MemberChanges& changes,
             AppendQueue& appends, LeaderWatch& watch,
             std::function<void()> settle);

  // These implement LogNode::Elect, Resign and TransferLeadership.
  void Elect(LogNode::OnElected done);
  void Resign();
  void TransferLeadership(const std::string& preferred_address = "");
  // Whether a call of Elect has not been answered yet.
  bool elect_pending() const { return elect_done_ != nullptr; }

  // Starts an election, unless the replica has not recovered yet or is already
  // campaigning or leading. If the replica may not lead, the pending Elect
  // fails instead.
  void Campaign();
  // Begins the term if the election is won and its LEADER entry is applied.
  // The application learns of the term only while the log lacks no change.
  void BeginTermIfElected();
  bool announced() const { return announced_; }
  // Ends the election or the term, if there is one. An election that Elect
  // asked for is repeated after a random pause.
  void StepDown(const absl::Status& reason);
  // Steps down if this replica leads although its own acceptor has promised a
  // higher ballot.
  void StepDownIfSuperseded();
  // Steps down if a built-in election has waited too long for promises.
  void AbandonStalledElection();

 private:
  void BeginTerm();
  void FailRequests(const absl::Status& append_status,
                    const absl::Status& status);

  io::Clock& clock_;
  const LogOptions& options_;
  io::Random& random_;
  LogNode::Listener* const application_;
  const LocalReplica& replica_;
  const Applier& applier_;
  const PeerTable& peer_table_;
  Outbox& outbox_;
  ProposerDriver& proposer_;
  LeaderHeartbeats& heartbeats_;
  MemberChanges& changes_;
  AppendQueue& appends_;
  LeaderWatch& watch_;
  const std::function<void()> settle_;

  bool announced_ = false;  // The application knows that it leads.
  LogNode::OnElected elect_done_;
  io::Timer candidate_timer_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_LEADERSHIP_H_
