// Compares what an agent reports about its command tasks with what the commands
// really did, and checks that their time limits hold.

#ifndef QUORATE_SCENARIOS_AGENT_TASK_OUTCOMES_H_
#define QUORATE_SCENARIOS_AGENT_TASK_OUTCOMES_H_

#include <map>
#include <optional>
#include <set>
#include <string>

#include "sim/tests/agent/agent_world.h"

namespace quorate::scenarios {

class TaskOutcomes {
 public:
  // `agent` outlives the checker.
  explicit TaskOutcomes(sim::AgentWorld& agent);
  ~TaskOutcomes();

  // `limit` is the task's max_completion_time.
  void OnLaunch(const std::string& id, io::Duration limit);

  // These faults affect the tasks whose end has not been reported yet.
  void OnReboot();
  void OnFullDisk();
  // For this long, neither an agent nor a stand-in may enforce time limits.
  void OnUnattended(io::Duration time);

  // Call it when all tasks have had the time to end and to be reported.
  void Verify();

 private:
  struct Task {
    io::Duration limit;
    io::Duration unattended{};
    bool saw_reboot = false;
    bool saw_full_disk = false;
    std::optional<io::Instant> started;
    std::optional<int> wait_status;
    std::set<mesos::v1::TaskState> states;
    std::optional<mesos::v1::TaskStatus> end;
  };

  void OnEnded(const std::string& id, std::optional<int> wait_status);
  void ReadUpdates();
  static bool IsTrue(const Task& task, const mesos::v1::TaskStatus& end);

  sim::AgentWorld& agent_;
  sim::World& world_;
  std::map<std::string, Task> tasks_;
  std::map<std::string, std::string> task_of_container_;
  size_t updates_read_ = 0;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_AGENT_TASK_OUTCOMES_H_
