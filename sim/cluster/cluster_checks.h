// All that is checked of a whole cluster beyond its log, in one place: feeds
// each checker with what it has to see, after every event and each second. What
// did not run has not changed, and is not looked at.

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
#include "sim/checkers/cluster/fair_shares.h"
#include "sim/checkers/cluster/framework_ends.h"
#include "sim/checkers/cluster/epoch_fencing.h"
#include "sim/checkers/cluster/one_leader.h"
#include "sim/checkers/cluster/queue_bounds.h"
#include "sim/checkers/cluster/quota.h"
#include "sim/checkers/cluster/resource_accounting.h"
#include "sim/checkers/cluster/task_truth.h"
#include "sim/checkers/cluster/update_delivery.h"
#include "sim/checkers/log/steady_leader.h"
#include "sim/cluster/node.h"
#include "sim/workloads/framework.h"
#include "sim/world/world.h"

namespace quorate::sim {

class ClusterChecks {
 public:
  // Between two looks at the queues; up to ten times as long in large clusters.
  static constexpr io::Duration kSampleInterval = std::chrono::seconds(1);
  // With more agents what goes through everything that a master or an agent
  // has is done as often, and not after each of its turns.
  static constexpr size_t kSmallCluster = 16;

  // All outlive the checks; the last two watch the masters' log.
  ClusterChecks(World& world, const LogAgreement& agreement,
                SteadyLeader& steady_leader);

  // Nodes that outlive the checks; before they run.
  void Watch(MasterNode& master);
  void Watch(AgentNode& agent);
  void Watch(FrameworkNode& framework);
  // A node that brings its own checkers; see Node::Check.
  void WatchAdded(Node& node);

  void AfterEvent();
  // A master's program is over.
  void Ended(const Node& master, const Process::Ended& ended);

  // An operator was told that this is done.
  void MarkedGone(const std::string& agent_id);
  void TornDown(const std::string& framework_id);
  // A master has applied that. It may tell agents and end in the same event.
  void FrameworkEnded(const std::string& framework_id);

  // What is not as it will be when all has been quiet for long enough, in
  // words; empty when all is well. `leader` leads.
  std::string Unsettled(MasterNode& leader);

  // Whether the agent was ever marked gone by the id that it had last: an
  // earlier one, perhaps, that its restored disk holds.
  bool IsGone(const AgentNode& agent) const;

  TaskTruth& task_truth() { return task_truth_; }
  OneLeader& one_leader() { return one_leader_; }
  UpdateDelivery& update_delivery() { return update_delivery_; }
  ResourceAccounting& resource_accounting() { return resource_accounting_; }
  QueueBounds& queue_bounds() { return queue_bounds_; }
  QuotaKept& quota() { return quota_; }
  FairShares& fair_shares() { return fair_shares_; }

 private:
  // What was last seen of a master or an agent.
  struct Seen {
    const void* role = nullptr;  // Of which life; never followed.
    uint64_t changes = 0;
    uint64_t epoch = 0;      // In which a master leads, that an agent obeys.
    io::Instant next_check;  // As a whole, in a large cluster.
    // How many offers a master had made, and when it was last looked at whose
    // turn they were.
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

  // Checks those of them that have run since the last event.
  template <typename Watched>
  void CheckMoved(std::vector<Watched>& watched, std::vector<size_t>* moved);
  void Check(WatchedMaster& master);
  void GaveUp(MasterNode& master, absl::string_view reason);
  // When something has changed in it.
  void CheckAccounts(WatchedMaster& master);
  // After offers, and each second.
  void CheckSharing(WatchedMaster& master);
  void Check(WatchedAgent& agent);
  void CheckWorkload(WatchedAgent& agent);
  void NoteRemovedFrameworks();
  void NoteGoneAgents();
  bool IsSmall() const { return agents_.size() <= kSmallCluster; }
  io::Duration SampleInterval() const;
  // Whether what was last seen so may be looked at as a whole now.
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
  ResourceAccounting resource_accounting_;
  UpdateDelivery update_delivery_;
  Admission admission_;
  FrameworkEnds framework_ends_;
  QueueBounds queue_bounds_;
  QuotaKept quota_;
  FairShares fair_shares_;
  uint64_t newest_epoch_ = 0;  // Of a master that led.

  std::vector<WatchedMaster> masters_;
  std::vector<WatchedAgent> agents_;
  // Which of them have run since the last event.
  std::vector<size_t> moved_masters_;
  std::vector<size_t> moved_agents_;
  std::vector<FrameworkNode*> frameworks_;
  std::vector<Node*> added_;
  std::map<std::string, std::string> agent_names_;  // By id.
  std::set<std::string> removed_frameworks_;
  std::set<std::string> noted_gone_;
  std::set<std::string> counted_slow_;
  io::Instant next_sample_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_CLUSTER_CHECKS_H_
