// The agent: offers one machine's resources to the leading master, runs what
// frameworks launch there and reports on it.

#ifndef QUORATE_CORE_AGENT_AGENT_H_
#define QUORATE_CORE_AGENT_AGENT_H_

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/options.h"
#include "core/base/queue_size.h"
#include "io/environment.h"

namespace quorate {
class Resources;
}

namespace quorate::agent {

class Workload;

class Agent {
 public:
  // For tests and for the simulator's checkers.
  struct View {
    std::string id;  // empty before the first registration
    bool registered = false;
    uint64_t epoch = 0;  // of the master it obeys
    struct Task {
      std::string framework_id;
      std::string task_id;
      std::string state;  // "TASK_RUNNING"
    };
    std::vector<Task> tasks;  // not terminal, or not acknowledged
  };

  // `environment` outlives the agent. Nothing happens before Start.
  Agent(io::Environment& environment, AgentOptions options);
  ~Agent();

  // Opens the port and begins to recover from work_dir; looks for a master when
  // that is done. An error is for the operator. What recovery cannot cope with
  // ("Incompatible agent info detected ...") ends the process with a message.
  absl::Status Start();

  // SIGUSR1: kill all tasks, unregister, exit 0.
  void ShutDown();

  View view() const;
  // The view's first facts, for little.
  const std::string& id() const;
  bool registered() const;
  uint64_t epoch() const;
  // What runs here, of which resources, and what waits.
  const Workload& workload() const;
  const Resources& total() const;
  std::vector<QueueSize> queues() const;
  // Ends the process when the agent contradicts itself; for simulation.
  void CheckInvariants() const;

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_AGENT_H_
