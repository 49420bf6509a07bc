// StatusReporter describes the replica to operators and to the simulator's
// checkers: its state, its peers, its metrics, and why it makes no progress if
// it does not. It only reads the other parts, and may be used at any time, even
// before the disk is open.

#ifndef QUORATE_CORE_LOG_NODE_STATUS_REPORTER_H_
#define QUORATE_CORE_LOG_NODE_STATUS_REPORTER_H_

#include <map>
#include <string>
#include <vector>

#include "core/log/log_node.h"
#include "core/log/node/admission.h"
#include "core/log/node/append_queue.h"
#include "core/log/node/applier.h"
#include "core/log/node/bootstrap.h"
#include "core/log/node/catch_up.h"
#include "core/log/node/leader_watch.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/member_changes.h"
#include "core/log/node/peer_table.h"
#include "core/log/node/peers.h"
#include "core/log/node/proposer_driver.h"
#include "core/log/node/rivals.h"
#include "core/log/node/voting_gate.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"

namespace quorate::log {

class StatusReporter {
 public:
  StatusReporter(const io::Clock& clock, const LogOptions& options,
                 const Peers& peers, const LocalReplica& replica,
                 const Applier& applier, const PeerTable& peer_table,
                 const CatchUp& catch_up, const Bootstrap& bootstrap,
                 const ProposerDriver& proposer, const MemberChanges& changes,
                 const AppendQueue& appends, const LeaderWatch& watch,
                 const VotingGate& gate, const Rivals& rivals,
                 const Admission& admission);

  // These implement LogNode::status and LogNode::progress.
  LogStatus status() const;
  LogProgress progress() const;
  // Returns status() in the form that `mesos-log` receives.
  LogStatusProto StatusProto() const;
  // Whether an active replica has links to a majority of the members.
  bool ReachesMajority() const;
  // The result is empty unless the log lacks changes.
  Explanation ExplainLoss() const;

 private:
  LogStatus::State State() const;
  std::string QuarantineRemedy() const;
  bool ReachesVoters() const;
  Explanation Explain() const;
  std::string ExplainElecting() const;
  std::string ExplainFollowing() const;
  std::string ExplainHandshake() const;
  std::vector<MemberId> LinkedMembers() const;
  std::string MajorityRemedy() const;
  std::vector<LogStatus::Refusal> Refusals() const;
  bool WasDropped(const MemberId& id, const PeerFacts& facts) const;
  bool ShrinkIsDue() const;
  bool Recovered() const;
  LogStatus::Peer Describe(const MemberId& id, const PeerFacts& facts) const;
  std::map<std::string, double> Metrics() const;

  const io::Clock& clock_;
  const LogOptions& options_;
  const Peers& peers_;
  const LocalReplica& replica_;
  const Applier& applier_;
  const PeerTable& peer_table_;
  const CatchUp& catch_up_;
  const Bootstrap& bootstrap_;
  const ProposerDriver& proposer_;
  const MemberChanges& changes_;
  const AppendQueue& appends_;
  const LeaderWatch& watch_;
  const VotingGate& gate_;
  const Rivals& rivals_;
  const Admission& admission_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_STATUS_REPORTER_H_
