// A cluster for reservations, persistent volumes and draining: agents with a
// root, a PATH and a MOUNT disk, stateful frameworks of the roles "db" and
// "logs", an operator, and the checkers of sim/checkers/storage.

#ifndef QUORATE_SIM_SWARMS_STORAGE_STORAGE_CLUSTER_H_
#define QUORATE_SIM_SWARMS_STORAGE_STORAGE_CLUSTER_H_

#include <array>
#include <cstdint>
#include <optional>
#include <utility>

#include "sim/checkers/storage/drain_safety.h"
#include "sim/checkers/storage/operation_outcomes.h"
#include "sim/checkers/storage/volume_safety.h"
#include "sim/cluster.h"
#include "sim/models/provisioning/remote.h"
#include "sim/swarms/storage/operator_client.h"
#include "sim/swarms/storage/stateful_framework.h"

namespace quorate::sim {

class StorageCluster {
 public:
  // Waits until the agents are registered. `options.frameworks` is ignored.
  StorageCluster(World& world, ClusterOptions options);

  Cluster& cluster() { return *cluster_; }
  AgentNode& agent(size_t i) { return *cluster_->agents().at(i); }
  const std::array<StatefulNode*, 2>& frameworks() const { return frameworks_; }
  StatefulNode& db() { return *frameworks_[0]; }
  StatefulNode& logs() { return *frameworks_[1]; }
  OperatorClient& operator_client() { return *operator_; }

  // As the leader's registry has it. Absent if there is no leader, or if the
  // agent is active; UNKNOWN if it is only deactivated.
  std::optional<mesos::v1::DrainState> DrainState(AgentNode& agent);

  // Cluster::AwaitSettled, which compares the resources of masters and agents,
  // and then waits for the deletion of destroyed volumes.
  void AwaitSettled();

 private:
  void AddDisks(AgentNode& agent);
  void Check();

  World& world_;
  Remote remote_;
  VolumeSafety volumes_;
  DrainSafety drains_;
  OperationOutcomes operations_;
  std::optional<Cluster> cluster_;
  std::optional<OperatorClient> operator_;
  std::array<StatefulNode*, 2> frameworks_{};
  std::pair<uint64_t, uint64_t> checked_;  // The leader's epoch and revision.
  io::Instant next_sample_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_STORAGE_STORAGE_CLUSTER_H_
