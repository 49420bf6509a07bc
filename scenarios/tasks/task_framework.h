// A simulated framework that launches whole TaskInfos and task groups, which
// sim::FrameworkNode cannot, and keeps every status that it receives.

#ifndef QUORATE_SCENARIOS_TASKS_TASK_FRAMEWORK_H_
#define QUORATE_SCENARIOS_TASKS_TASK_FRAMEWORK_H_

#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/api/mesos.pb.h"
#include "sim/cluster/nodes/node.h"

namespace quorate::scenarios {

// A task that runs `script` with the variable TASK set to `id`.
mesos::v1::TaskInfo ScriptTask(const std::string& id,
                               const std::string& script);

// Adds a COMMAND health check that runs every second.
mesos::v1::TaskInfo WithHealthCheck(mesos::v1::TaskInfo task,
                                    const std::string& script,
                                    uint32_t consecutive_failures);

// Its state outlives its process. It launches each task at most once.
class TaskFramework final : public sim::Node {
 public:
  TaskFramework(sim::World& world, sim::Network& network,
                sim::Ensemble& ensemble, std::string name, std::string ip,
                election::MasterLocation masters);

  void Launch(const mesos::v1::TaskInfo& task);
  // On a default executor of its own.
  void LaunchGroup(const std::vector<mesos::v1::TaskInfo>& tasks);
  // Repeated until the task has ended.
  void KillTask(const std::string& id) { kills_.insert(id); }

  // The updates from agents, each once and in order.
  const std::vector<mesos::v1::TaskStatus>& Updates(const std::string& id) {
    return tasks_[id].updates;
  }
  // Also from reconciliation. TASK_STAGING before the first.
  const mesos::v1::TaskStatus& Latest(const std::string& id) {
    return tasks_[id].latest;
  }
  bool Ended(const std::string& id);

  // A task that is to be killed and has not ended, or one that waits.
  std::string Unsettled() override;

 private:
  class Running;

  struct Task {
    Task() { latest.set_state(mesos::v1::TASK_STAGING); }

    std::string agent_id;  // Empty until it is launched.
    std::vector<mesos::v1::TaskStatus> updates;
    mesos::v1::TaskStatus latest;
  };

  sim::ProgramFactory MakeFactory() override;

  const election::MasterLocation masters_;
  std::string id_;
  std::deque<mesos::v1::Offer::Operation> waiting_;
  std::map<std::string, Task> tasks_;
  std::set<std::string> kills_;
  std::set<std::string> seen_;  // The UUIDs of updates.
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_TASKS_TASK_FRAMEWORK_H_
