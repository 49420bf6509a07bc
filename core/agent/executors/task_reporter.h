// Produces the status updates of tasks, from what executors send and from the
// agent's own decisions, and applies each to its task. It owns the update
// streams, which repeat an update until the framework acknowledges it.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_TASK_REPORTER_H_
#define QUORATE_CORE_AGENT_EXECUTORS_TASK_REPORTER_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/executors/master_channel.h"
#include "core/agent/executors/updates.h"
#include "core/agent/state/model.h"
#include "core/agent/state/options.h"
#include "core/base/metrics/metrics.h"
#include "io/environment.h"

namespace quorate::agent {

// The terminal status with which the agent itself ends a task.
struct TaskOutcome {
  mesos::v1::TaskState state;
  mesos::v1::TaskStatus::Reason reason;
  std::string message;
  std::optional<mesos::v1::TaskResourceLimitation> limitation;
};

class TaskReporter final : private Updates::Listener {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    io::Environment& environment;
    Containerizer& containerizer;
    metrics::Metrics& metrics;
    Workload& workload;
    MasterChannel& master;
    const std::string& agent_id;
    const io::Endpoint& self;
    // Edits each new status of a task before it is recorded. May be null.
    std::function<void(const Framework&, mesos::v1::TaskStatus*)> amend;
    // Called after a task of the executor has moved to its completed tasks,
    // because the framework has acknowledged the terminal update.
    std::function<void(Executor&)> on_task_completed;
  };

  // `store` and `observer` outlive the object. `observer` may be null.
  TaskReporter(Context context, Store& store, UpdateObserver* observer);

  // Takes a validated update from an executor. Returns ResourceExhausted if too
  // many updates of the task are unacknowledged.
  absl::Status Update(Executor& executor, mesos::v1::TaskStatus status);
  // Counts an update that failed validation.
  void CountInvalidUpdate() { ++invalid_updates_; }

  // Ends a task of the workload, and removes it from its executor's queue.
  void Report(Executor& executor, Task& task, const TaskOutcome& outcome);
  // Reports a task that is not in the workload. The update names no executor,
  // and does not affect a task of the workload that has the same id.
  void ReportUnknown(const mesos::v1::FrameworkInfo& framework,
                     const std::string& task_id, const TaskOutcome& outcome);
  // Marks a live task of a removed framework as killed. No update is sent,
  // because no scheduler would acknowledge it.
  void MarkKilled(Task& task);

  // Reports each of the listed tasks that the agent does not have as dropped.
  void Reconcile(const wire::ReconcileTasks& message);

  // True if the task is terminal and its last update is acknowledged. The task
  // is kept only until that acknowledgement is durable, and masters have
  // already forgotten it.
  bool IsAcknowledged(const Executor& executor, const Task& task) const;

  // The update streams, for acknowledgements, flow control and recovery. New
  // updates must go through the methods above.
  Updates& streams() { return updates_; }
  const Updates& streams() const { return updates_; }

 private:
  // Updates::Listener
  void OnAccepted(const StatusUpdates::Update& update) override;
  void OnForward(const StatusUpdates::Update& update) override;
  void OnFinished(const StatusUpdates::Update& update) override;

  // Repeats the TASK_STARTING of the task that waits for its container,
  // with `message`. Does nothing while an earlier update is unacknowledged.
  void OnLaunchProgress(const std::string& container_id,
                        const std::string& message);
  void ReportProgress(Executor& executor, Task& task,
                      const std::string& message);

  // The result has no task if the update came from ReportUnknown.
  Workload::Place PlaceOf(const StatusUpdates::Update& update) const;
  std::shared_ptr<mesos::v1::TaskStatus> MakeStatus(const std::string& task_id,
                                                    const TaskOutcome& outcome);
  // These two add what only the agent knows to an update from an executor.
  void AddContainerStatus(const Executor& executor,
                          mesos::v1::TaskStatus* status) const;
  void AddLimitation(const Executor& executor, mesos::v1::TaskStatus* status);
  void Amend(const Executor& executor, mesos::v1::TaskStatus* status) const;
  void CountEnd(mesos::v1::TaskState state);

  const Context context_;
  io::Clock& clock_;
  metrics::Counter& valid_updates_;
  metrics::Counter& invalid_updates_;
  Updates updates_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_TASK_REPORTER_H_
