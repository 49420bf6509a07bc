// Delivers launches and kills to executors.
//
// An admitted task waits in its executor's queue until it is checkpointed, the
// executor has subscribed, and its persistent volumes are attached. Tasks are
// sent in the order of their arrival, and the tasks of a group in one event.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_TASK_DISPATCHER_H_
#define QUORATE_CORE_AGENT_EXECUTORS_TASK_DISPATCHER_H_

#include <string>

#include "core/agent/checkpoint/store.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/executors/executor_launcher.h"
#include "core/agent/executors/executor_terminator.h"
#include "core/agent/executors/task_reporter.h"
#include "core/agent/state/model.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::agent {

class TaskDispatcher {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    Store& store;
    Containerizer& containerizer;
    const Workload& workload;
    TaskReporter& reporter;
    ExecutorTerminator& terminator;
    ExecutorLauncher& launcher;
  };

  explicit TaskDispatcher(Context context) : context_(context) {}

  // Adds the task to the executor's queue. A new executor is launched when its
  // first task is durable.
  void Queue(Executor& executor, wire::RunTask message);

  // Sends the tasks at the front of the executor's queue that are ready.
  void SendQueued(Executor& executor);

  // Ends a queued task at once, and passes the kill of a launched task on to
  // its executor. An unknown task of a known framework is reported as dropped.
  void KillTask(const wire::KillTask& message);

  // Ends a task that its executor has not received, and the rest of its group.
  // This may shut down and complete the executor.
  void KillQueued(Executor& executor, const Task& task,
                  const TaskOutcome& outcome);

 private:
  // Checkpoints the task. The first record of a run includes its executor.
  void Record(Executor& executor, const Task& task);
  void OnTaskDurable(const Run& run, const std::string& task_id);
  // Returns false while the persistent volumes of the task are being attached.
  bool AttachVolumes(Executor& executor, const Task& task);

  const Context context_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_TASK_DISPATCHER_H_
