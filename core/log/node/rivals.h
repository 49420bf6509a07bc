// Rivals recognizes the processes that have another history than this replica,
// keeps their messages from all other parts, and carries out what Judge
// (rivalry.h) rules. Rivals exchange Hellos for as long as they hear each
// other.

#ifndef QUORATE_CORE_LOG_NODE_RIVALS_H_
#define QUORATE_CORE_LOG_NODE_RIVALS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/hello_sender.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/loss_watch.h"
#include "core/log/node/peer_table.h"
#include "core/log/node/proposer_driver.h"
#include "core/log/node/voting_gate.h"
#include "core/log/paxos/rivalry.h"
#include "io/clock.h"

namespace quorate::log {

class Rivals {
 public:
  Rivals(const io::Clock& clock, const LogOptions& options,
         const LocalReplica& replica, const Applier& applier,
         const PeerTable& peer_table, HelloSender& hellos,
         const ProposerDriver& proposer, LossWatch& losses, VotingGate& gate);

  // Sees each message of another replica first. Returns false if the caller
  // must drop it. Afterwards the replica may not be ready().
  bool Screen(const LogMessage& message);
  void OnTick();

  Standing OwnStanding() const;
  // See Standing.expects_more.
  bool ExpectsMore() const;
  // Where an only member that has moved looks for its original, or "".
  std::string FormerAddress() const;

  // See LogNode::DecideForHost.
  void DecideForHost(LogNode::OnDispute on_dispute) {
    on_dispute_ = std::move(on_dispute);
  }
  void SetUsageOfHost(const std::vector<Usage>& others, bool is_whole);
  void FollowHost(const StatusRequest& request);
  bool holds_appends() const { return holds_appends_; }
  // Whether it hears an active replica with another history of its generation.
  bool HasDispute() const;

  // The addresses of the replicas with another history of this log.
  std::vector<std::string> Forks() const;
  // Where the history to which this replica has given way may run.
  std::set<std::string> Winners() const;
  // Says which changes a later generation lacks.
  std::string DescribeOutdatedChanges() const;
  // Describes each rival to operators.
  std::vector<LogStatus::Refusal> Report() const;
  // See LogStatus::needs_of_refusals.
  std::map<std::string, LogStatus::Need> Needs() const;

 private:
  struct Rival {
    Relation relation;
    Claim claim;
    io::Instant heard;
  };

  std::optional<Relation> RelationOf(const LogMessage& message);
  void AddUsage(Standing& standing) const;
  Usage UsageWithVotes() const;
  bool HasVotedForMissing(const Standing& other) const;
  void HearWitness(const LogMessage& message);
  bool IsUnrelatedRestore(const LogMessage& message) const;
  bool IsOwn(const LogMessage& message) const;
  bool IsStaleCopy(const LogMessage& message) const;
  void OnHello(std::optional<Relation> relation, const LogMessage& message);
  void Rule();
  bool HearsEarlierMajority(const Claim& mine, const Rival& rival) const;
  std::string ForkRemedy(const Standing& rival) const;
  std::string Defeat(const std::string& address, const Rival& rival) const;
  void GiveWay(const std::string& address, const Rival& rival);
  Explanation ObstacleOf(const std::string& address, const Rival& rival) const;

  const io::Clock& clock_;
  const LogOptions& options_;
  const LocalReplica& replica_;
  const Applier& applier_;
  const PeerTable& peer_table_;
  HelloSender& hellos_;
  const ProposerDriver& proposer_;
  LossWatch& losses_;
  VotingGate& gate_;

  std::map<std::string, Rival> rivals_;  // By advertised address.
  // The last message of each process that has learned other entries, by its
  // boot nonce.
  std::map<uint64_t, io::Instant> forks_;
  std::optional<io::Instant> first_tick_;
  std::optional<io::Instant> first_led_;
  // Since when a rival has kept this replica from voting.
  std::optional<io::Instant> outranked_since_;
  std::optional<io::Instant> last_heartbeat_;
  // Since when the replica has waited for an earlier generation.
  std::optional<io::Instant> waiting_since_;
  // A witness has vouched for votes that this replica has not learned.
  bool has_chosen_votes_ = false;
  bool waits_for_fork_ = false;
  bool holds_appends_ = false;
  io::Instant host_waits_until_ = io::Instant::min();
  std::optional<uint64_t>
      unrelated_;  // The boot nonce of an unrelated restore.
  Standing later_generation_;

  LogNode::OnDispute on_dispute_;
  std::vector<Usage> usage_of_host_;
  Standing::Survey survey_ = Standing::ASKING;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_RIVALS_H_
