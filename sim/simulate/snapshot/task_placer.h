// Puts the exported tasks and executors on their agents.
//
// The export has only the sums of a task's resources. The placer finds the
// reservations and volumes behind them, first among the resources that the
// agent has in use and then among the rest.

#ifndef QUORATE_SIM_SIMULATE_SNAPSHOT_TASK_PLACER_H_
#define QUORATE_SIM_SIMULATE_SNAPSHOT_TASK_PLACER_H_

#include <map>
#include <string>
#include <tuple>

#include "core/base/json/value.h"
#include "core/protocol/client/cluster.h"
#include "sim/simulate/snapshot/snapshot.h"

namespace quorate::whatif {

// The value of a label of the innermost reservation, or null.
const std::string* FindReservationLabel(const mesos::v1::Resource& resource,
                                        absl::string_view key);

class TaskPlacer {
 public:
  struct Owner {
    std::string framework_id;
    std::string instance_id = {};  // Set for a resident instance.
  };

  // Both outlive the placer.
  TaskPlacer(const migration::Export& file, Snapshot& snapshot);

  // `used` is a part of the agent's total, or empty if it is not known.
  void AddAgent(AgentSeed agent, Resources used);
  // Null if there is none. The pointer is valid until the next AddAgent.
  AgentSeed* FindAgent(absl::string_view id);

  // Adds `task`, whose agent exists, as a running task named `task_id`. Its
  // executor comes with it. The reference is valid until the next call.
  TaskSeed& Place(const client::Task& task, const std::string& task_id,
                  const Owner& owner);
  void PlaceExecutorsWithoutTasks();

 private:
  struct Pools {
    size_t agent = 0;  // An index in Snapshot::agents.
    Resources used;
    Resources rest;
  };
  // The ids of the agent, the framework and the executor.
  using ExecutorKey = std::tuple<std::string, std::string, std::string>;

  static ExecutorKey KeyOf(const client::Allocation& task_or_executor);
  void PlaceExecutor(const client::Allocation& executor, const Owner& owner);
  // Takes the resources of a task or an executor from its agent's pools.
  void Charge(const client::Allocation& holder, absl::string_view name,
              const Owner& owner, Resources::Protos* resources);

  Snapshot& snapshot_;
  std::map<std::string, Pools, std::less<>> pools_;  // By agent id.
  std::map<ExecutorKey, client::Allocation> unplaced_executors_;
};

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_SNAPSHOT_TASK_PLACER_H_
