// The built-in executor: a process of its own that runs tasks and reports to
// the agent through the executor API, also across agent restarts.
//
// As the command executor it runs one task's command. As the default executor
// (ExecutorInfo.type DEFAULT) it runs task groups, each task in a nested
// container; when a task fails or is killed, it kills the rest of that group.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_COMMAND_EXECUTOR_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_COMMAND_EXECUTOR_H_

#include <map>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "io/environment.h"

namespace quorate::executor {

struct ExecutorOptions {
  std::string framework_id;
  std::string executor_id;
  std::string agent_id;
  io::Endpoint agent;
  std::string sandbox;
  bool checkpoint = false;
  io::Duration recovery_timeout = std::chrono::minutes(15);
  io::Duration subscription_backoff_max = std::chrono::seconds(2);
  io::Duration shutdown_grace_period = std::chrono::seconds(5);
  // What the task's command inherits.
  std::map<std::string, std::string> environment;
  // The command writes to the executor's own standard output and error, which
  // the agent rotates, instead of to the files in the sandbox.
  bool inherit_output = false;
  // The path of this program, which also probes ports in other namespaces.
  std::string program = "mesos-executor";
  // The Authorization header of calls to the agent, or empty.
  std::string authorization;
};

// Reads MESOS_FRAMEWORK_ID and the other variables that the agent sets.
// InvalidArgument names the variable that is missing or wrong.
absl::StatusOr<ExecutorOptions> OptionsFromEnvironment(
    std::map<std::string, std::string> variables);

class CommandExecutor {
 public:
  // `environment` outlives the executor.
  CommandExecutor(io::Environment& environment, ExecutorOptions options);
  ~CommandExecutor();

  // Ends the process by Environment::Exit when it is done.
  void Start();

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_COMMAND_EXECUTOR_H_
