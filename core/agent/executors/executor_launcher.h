// Creates executors, starts their containers and watches them. When a container
// exits or fails to start, its executor is passed to the ExecutorTerminator.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_LAUNCHER_H_
#define QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_LAUNCHER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/command_tasks/command_tasks.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/executors/executor_terminator.h"
#include "core/agent/executors/launch_marks.h"
#include "core/agent/executors/runner.h"
#include "core/agent/executors/sandbox_files.h"
#include "core/agent/state/model.h"
#include "core/agent/state/options.h"
#include "core/base/metrics/metrics.h"
#include "io/environment.h"

namespace quorate::agent {

class ExecutorLauncher final : private Runner::Listener {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    io::Environment& environment;
    const AgentOptions& options;
    Store& store;
    Containerizer& containerizer;
    const Workload& workload;
    SandboxFiles& files;
    ExecutorTerminator& terminator;
    const std::string& agent_id;
    const io::Endpoint& self;
    CommandTasks* command_tasks = nullptr;  // Never null.
    LaunchMarks* marks = nullptr;           // Never null.
  };

  ExecutorLauncher(Context context, metrics::Metrics& metrics);

  // Returns the result of CheckLaunchable (launching.h), and counts a failure
  // as a launch error.
  absl::Status Check(const mesos::v1::FrameworkInfo& framework,
                     const mesos::v1::TaskInfo& task,
                     const mesos::v1::ExecutorInfo& executor, bool is_new);

  // Adds an executor with a new container id to `framework`, without starting
  // it. `task` will be its first task. `generated` marks a command executor.
  Executor& AddExecutor(Framework& framework, mesos::v1::ExecutorInfo info,
                        bool generated, const mesos::v1::TaskInfo& task);

  // Creates the sandbox and starts the container. An executor's process is
  // killed unless it then subscribes within --executor_registration_timeout.
  void Launch(Executor& executor);

  // Describes the executor's container, for its launch or its recovery.
  ContainerConfig Describe(const Executor& executor) const;

  // Watches a container that the containerizer has recovered.
  void Watch(std::shared_ptr<const Run> run) { runner_.Watch(std::move(run)); }

 private:
  // Runner::Listener
  absl::StatusOr<ContainerConfig> ConfigOf(const Run& run) override;
  void OnLaunched(const Run& run, int64_t pid) override;
  void OnLaunchFailed(const Run& run, const absl::Status& why) override;
  void OnNoSpace(const Run& run, const absl::Status& why) override;
  void OnExited(const Run& run, const Termination& termination) override;

  const Context context_;
  metrics::Counter& launch_errors_;
  Runner runner_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_LAUNCHER_H_
