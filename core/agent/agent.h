// The agent: offers one machine's resources to the leading master, runs what
// frameworks launch there and reports on it.

#ifndef QUORATE_CORE_AGENT_AGENT_H_
#define QUORATE_CORE_AGENT_AGENT_H_

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/state/options.h"
#include "core/base/queue_size.h"
#include "io/environment.h"

namespace mesos::v1 {
class Operation;
}
namespace quorate {
class Resources;
}

namespace quorate::agent {

class Workload;

class Agent {
 public:
  // For tests and for the simulator's checkers.
  struct View {
    std::string id;  // Empty before the first registration.
    bool registered = false;
    uint64_t epoch = 0;  // The newest epoch that the agent has accepted.
    struct Task {
      std::string framework_id;
      std::string task_id;
      std::string state;  // "TASK_RUNNING"
    };
    // The tasks that are live, or whose end is not acknowledged yet.
    std::vector<Task> tasks;
  };

  // `environment` outlives the agent. Nothing happens before Start.
  Agent(io::Environment& environment, AgentOptions options);
  ~Agent();

  // Opens the port and starts recovery from work_dir, after which the agent
  // looks for a master. A returned error is worded for the operator. If
  // recovery fails later ("Incompatible agent info detected ..."), the process
  // exits with a message.
  absl::Status Start();
  // Also calls `on_restored` once the agent has accepted the content of
  // work_dir and taken over its tasks.
  absl::Status Start(std::function<void()> on_restored);

  // Handles SIGUSR1: kills all tasks, unregisters, and exits with code 0.
  void ShutDown();
  // Handles SIGPWR: has the tasks moved and stopped, and exits with code 0. The
  // agent keeps its id.
  void PrepareForPowerOff();

  View view() const;
  // Cheap accessors for three fields of the view; view() also lists all tasks.
  const std::string& id() const;
  bool registered() const;
  uint64_t epoch() const;
  // These return the agent's frameworks, executors and tasks, its total
  // resources, and the sizes of its queues.
  const Workload& workload() const;
  const Resources& total() const;
  std::vector<QueueSize> queues() const;
  // The offer operations whose status is not acknowledged, oldest first.
  const std::deque<mesos::v1::Operation>& operations() const;
  // Aborts the process if the agent's state is inconsistent. The simulator
  // calls it.
  void CheckInvariants() const;

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_AGENT_H_
