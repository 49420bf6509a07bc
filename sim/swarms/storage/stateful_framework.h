// A framework that keeps persistent volumes and runs jobs on them.
//
//   StatefulNode::Volume& data = node.Want("data", agent);
//   data.job = "touch data/file";
//   world.RunUntil([&] { return data.finished_jobs > 0; }, 60s);
//
// It compares each offer with what is wanted, so it needs no retries of its own
// and makes progress after any fault. Its state is in the node, as if in a
// database, and survives its restarts.

#ifndef QUORATE_SIM_SWARMS_STORAGE_STATEFUL_FRAMEWORK_H_
#define QUORATE_SIM_SWARMS_STORAGE_STATEFUL_FRAMEWORK_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/coordination/election/master_url.h"
#include "core/protocol/api/mesos.pb.h"
#include "sim/checkers/storage/operation_outcomes.h"
#include "sim/cluster/nodes/node.h"

namespace quorate::sim {

class StatefulNode final : public Node {
 public:
  enum class Disk { kRoot, kPath, kMount };

  struct Volume {
    // What is wanted.
    AgentNode* agent = nullptr;
    Disk disk = Disk::kRoot;
    double megabytes = 100;  // Ignored on a MOUNT disk.
    bool wanted = true;      // Once false, it stays false.
    // A script that runs with the volume at "data" until it has finished.
    std::string job;
    // The grace period of the job's kill policy.
    std::optional<io::Duration> grace_period;
    bool greedy = false;  // Launches each job twice in one ACCEPT.

    // What the framework has learned.
    // From the OPERATION_FINISHED of its CREATE.
    std::optional<mesos::v1::Resource> created;
    int finished_jobs = 0;
    // The updates of the job's tasks.
    std::vector<mesos::v1::TaskStatus> updates;
    std::optional<io::Instant> last_attempt;  // To create it.

    // The latest update with that state, or null.
    const mesos::v1::TaskStatus* Find(mesos::v1::TaskState state) const;
  };

  StatefulNode(World& world, Network& network, Ensemble& ensemble,
               std::string name, std::string ip,
               election::MasterLocation master, std::string role);

  // `id` is new. The result lives as long as the node.
  Volume& Want(const std::string& id, AgentNode& agent,
               Disk disk = Disk::kRoot);

  const std::string& role() const { return role_; }
  const std::string& framework_id() const { return framework_id_; }
  std::map<std::string, Volume>& volumes() { return volumes_; }

  // Called when `created` has been set.
  std::function<void(const std::string& id, const Volume&)> on_created;
  // Called for each offer that the framework receives.
  std::function<void(const mesos::v1::Offer&)> on_offer;

  // Told of each status of an operation. Null, or it outlives the node.
  OperationOutcomes* outcomes = nullptr;
  // Whether the framework asks about its open operations after subscribing.
  bool reconciles = false;

  // Lists the volumes that are not as wanted on their agents, and the
  // operations without feedback.
  std::string Unsettled() override;

 private:
  class Scheduler;

  ProgramFactory MakeFactory() override;

  const election::MasterLocation master_;
  const std::string role_;
  std::string framework_id_;
  std::map<std::string, Volume> volumes_;
  // The agent of each operation without an outcome, by the operation's id.
  std::map<std::string, std::string> open_;
  uint64_t next_id_ = 0;  // The next id for a task or an operation.
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_STORAGE_STATEFUL_FRAMEWORK_H_
