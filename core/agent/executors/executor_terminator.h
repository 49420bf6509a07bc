// Ends executors and frameworks, and retires them from the workload.
//
// An executor is asked to shut down, is killed after a deadline, and has ended
// when its container is gone. It moves to its framework's completed executors
// when all of its tasks are acknowledged, and the framework completes with its
// last executor. Any method except ArmDeadline and KillTask may complete both,
// so a caller looks them up again afterwards.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_TERMINATOR_H_
#define QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_TERMINATOR_H_

#include <functional>
#include <optional>
#include <string>

#include "core/agent/checkpoint/store.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/executors/launch_marks.h"
#include "core/agent/executors/master_channel.h"
#include "core/agent/executors/sandbox_files.h"
#include "core/agent/executors/task_reporter.h"
#include "core/agent/sandboxes/sandboxes.h"
#include "core/agent/state/model.h"
#include "core/agent/state/options.h"
#include "core/base/metrics/metrics.h"
#include "io/clock.h"

namespace quorate::agent {

class ExecutorTerminator {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    io::Clock& clock;
    const AgentOptions& options;
    Store& store;
    Containerizer& containerizer;
    Sandboxes& sandboxes;
    Workload& workload;
    MasterChannel& master;
    SandboxFiles& files;
    TaskReporter& reporter;
    const std::string& agent_id;
    LaunchMarks* marks = nullptr;  // Never null.
  };

  ExecutorTerminator(Context context, metrics::Metrics& metrics);

  // Asks a subscribed executor to exit within its grace period, and kills any
  // other at once. Does nothing if the executor is already ending.
  void ShutDown(Executor& executor);
  // Shuts down the framework's executors and drops its status updates.
  void ShutDownFramework(const std::string& framework_id);
  // Shuts down all frameworks, and calls `done` when none is left.
  void ShutDownAll(std::function<void()> done);

  // Destroys the executor's container. Its live tasks will fail with `cause`.
  void Terminate(Executor& executor, std::optional<Executor::Cause> cause);
  // Calls Terminate after `delay`. Replaces the executor's previous deadline.
  void ArmDeadline(Executor& executor, io::Duration delay,
                   std::optional<Executor::Cause> cause);

  // Passes a kill on to the executor. A built-in executor that has not ended
  // the task soon after the grace period is destroyed, unless that would also
  // end tasks that are meant to run. A custom executor decides for itself.
  void KillTask(Executor& executor, Task& task,
                const mesos::v1::KillPolicy& policy);

  // Records that the executor's container is gone or never started, reports the
  // exit to the master, and ends the executor's live tasks.
  void End(Executor& executor, std::optional<int> wait_status);

  // Completes an executor that has ended and has no tasks left.
  void CompleteIfDone(Executor& executor);
  // Completes a framework that has no executors left.
  void CompleteIfDone(Framework& framework);

 private:
  void OnKillOverdue(Executor& executor, Task& task);
  void DestroyForKill(Executor& executor, const Task& task);
  void EndTasks(Executor& executor);
  // Cleans up after a framework that has left the list of completed ones.
  void Forget(const Framework& framework);

  const Context context_;
  metrics::Counter& terminated_;
  std::function<void()> on_empty_;  // The callback of ShutDownAll.
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_EXECUTOR_TERMINATOR_H_
