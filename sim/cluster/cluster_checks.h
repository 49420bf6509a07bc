// Feeds all cluster checkers, other than those of the log, after every event
// and once per second. A node that did not run has not changed and is skipped.

#ifndef QUORATE_SIM_CLUSTER_CLUSTER_CHECKS_H_
#define QUORATE_SIM_CLUSTER_CLUSTER_CHECKS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "sim/checkers/cluster/admission.h"
#include "sim/checkers/cluster/chosen_epochs.h"
#include "sim/checkers/cluster/epoch_fencing.h"
#include "sim/checkers/cluster/fair_shares.h"
#include "sim/checkers/cluster/framework_ends.h"
#include "sim/checkers/cluster/one_leader.h"
#include "sim/checkers/cluster/one_writer.h"
#include "sim/checkers/cluster/queue_bounds.h"
#include "sim/checkers/cluster/quota.h"
#include "sim/checkers/cluster/resource_accounting.h"
#include "sim/checkers/cluster/task_truth.h"
#include "sim/checkers/cluster/update_delivery.h"
#include "sim/checkers/log/steady_leader.h"
#include "sim/cluster/nodes/node.h"
#include "sim/cluster/workloads/framework.h"
#include "sim/world/world.h"

namespace quorate::sim {

class ClusterChecks {
 public:
  // The interval at which queues are sampled; up to ten times as long in large
  // clusters.
  static constexpr io::Duration kSampleInterval = std::chrono::seconds(1);
  // With more agents than this, checks of a master's or an agent's whole state
  // run once per sample interval and not after each of its turns.
  static constexpr size_t kSmallCluster = 16;

  // All arguments outlive this object. The last two watch the masters' log.
  ClusterChecks(World& world, const LogAgreement& agreement,
                SteadyLeader& steady_leader);

  // Call before the node runs. The node outlives this object.
  void Watch(MasterNode& master);
  void Watch(AgentNode& agent);
  void Watch(FrameworkNode& framework);
  // A node that brings its own checkers; see Node::Check.
  void WatchAdded(Node& node);

  void AfterEvent();
  // Call when a master's process has ended.
  void Ended(const Node& master, const Process::Ended& ended);

  // Call when an operator's request has been confirmed.
  void MarkedGone(const std::string& agent_id);
  void TornDown(const std::string& framework_id);
  // A master has applied the framework's end. It may notify agents and exit in
  // the same event.
  void FrameworkEnded(const std::string& framework_id);

  // Call when all masters are down, and will start on a restored backup. Its
  // epochs begin anew, and no checker has seen its log, so epochs are no longer
  // judged.
  void MastersRestored();

  // Describes how the cluster differs from a quiescent one, or returns "".
  // `leader` is the leading master.
  std::string Unsettled(MasterNode& leader);

  // Returns whether the agent's latest id was ever marked gone. That may be an
  // earlier id, from a restored disk.
  bool IsGone(const AgentNode& agent) const;

  TaskTruth& task_truth() { return task_truth_; }
  OneLeader& one_leader() { return one_leader_; }
  OneWriter& one_writer() { return one_writer_; }
  UpdateDelivery& update_delivery() { return update_delivery_; }
  ResourceAccounting& resource_accounting() { return resource_accounting_; }
  QueueBounds& queue_bounds() { return queue_bounds_; }
  QuotaKept& quota() { return quota_; }
  FairShares& fair_shares() { return fair_shares_; }

 private:
  // The state of a master or an agent at the previous check.
  struct Seen {
    // Identifies the incarnation; never dereferenced.
    const void* role = nullptr;
    uint64_t changes = 0;
    // The epoch that a master leads or an agent has accepted.
    uint64_t epoch = 0;
    // When the whole state of a large cluster is next checked.
    io::Instant next_check;
    // The number of offers that a master has made, now and at the last fairness
    // check.
    uint64_t offers = 0;
    uint64_t shared_offers = 0;
    io::Instant next_sample;
  };
  struct WatchedMaster {
    MasterNode* node;
    std::unique_ptr<OpenSpan> term;
    Seen seen;
  };
  struct WatchedAgent {
    AgentNode* node;
    Seen seen;
    std::string id;     // The latest.
    io::Instant there;  // When its executors could last reach it.
  };

  // Checks the nodes that have run since the last event.
  template <typename Watched>
  void CheckMoved(std::vector<Watched>& watched, std::vector<size_t>* moved);
  void Check(WatchedMaster& master);
  void GaveUp(MasterNode& master, absl::string_view reason);
  // Runs when the master's state has changed.
  void CheckAccounts(WatchedMaster& master);
  // Runs after offers were made, and once per second.
  void CheckSharing(WatchedMaster& master);
  void Check(WatchedAgent& agent);
  void CheckWorkload(WatchedAgent& agent);
  void NoteRemovedFrameworks();
  void NoteGoneAgents();
  bool IsSmall() const { return agents_.size() <= kSmallCluster; }
  io::Duration SampleInterval() const;
  // Returns whether a check of the node's whole state is due.
  bool Due(Seen* seen) const;
  void CountSlowReaders(const master::Cluster& cluster);
  void SampleQueues();
  void NoteAbsentAgents();
  void OnWord(FrameworkNode& framework, const FrameworkNode::Word& word);

  World& world_;
  SteadyLeader& steady_leader_;
  OneLeader one_leader_;
  EpochFencing epoch_fencing_;
  ChosenEpochs chosen_epochs_;
  TaskTruth task_truth_;
  OneWriter one_writer_;
  ResourceAccounting resource_accounting_;
  UpdateDelivery update_delivery_;
  Admission admission_;
  FrameworkEnds framework_ends_;
  QueueBounds queue_bounds_;
  QuotaKept quota_;
  FairShares fair_shares_;
  uint64_t newest_epoch_ = 0;  // The newest epoch in which a master led.

  std::vector<WatchedMaster> masters_;
  std::vector<WatchedAgent> agents_;
  // The indexes of the nodes that have run since the last event.
  std::vector<size_t> moved_masters_;
  std::vector<size_t> moved_agents_;
  std::vector<FrameworkNode*> frameworks_;
  std::vector<Node*> added_;
  std::map<std::string, std::string> agent_names_;  // By id.
  std::set<std::string> removed_frameworks_;
  std::set<std::string> noted_gone_;
  std::set<std::string> counted_slow_;
  io::Instant next_sample_;
  bool knows_log_ = true;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_CLUSTER_CHECKS_H_
