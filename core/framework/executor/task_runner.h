// Runs one task for a built-in executor: its launch, its checks, the escalation
// of a kill, and the status updates that report all of these.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_RUNNER_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_RUNNER_H_

#include <functional>
#include <optional>
#include <string>

#include "core/framework/executor/task_checks.h"
#include "core/framework/executor/task_container.h"
#include "core/framework/executor/task_record.pb.h"
#include "core/framework/executor/update_sink.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::executor {

class TaskRunner final : private TaskContainer::Listener,
                         private TaskChecks::Listener {
 public:
  struct Options {
    bool sends_killing = false;  // The framework understands TASK_KILLING.
    // Called after the terminal update was sent. Must not destroy the runner.
    std::function<void(mesos::v1::TaskState)> on_ended;
    // Called after progress() has changed. May be null.
    std::function<void()> on_progress;
  };

  // OK if a built-in executor can run the command and the checks of `task`.
  static absl::Status Validate(const mesos::v1::TaskInfo& task);

  // All references outlive the runner.
  TaskRunner(io::Clock& clock, const mesos::v1::TaskInfo& task,
             TaskContainer& container, UpdateSink& updates, Options options);

  // Launches the task, or fails it if `valid` is an error.
  void Start(const absl::Status& valid = absl::OkStatus());

  // Instead of Start, these three take over a task from another process, in
  // this order. Restore has no effect outside the runner. Resume continues the
  // checks and the timers, and is left out if the task has ended. CatchUp sends
  // the updates that should have followed `last`, which may be empty.
  void Restore(TaskProgress progress);
  void Resume();
  void CatchUp(const mesos::v1::TaskStatus& last);
  const TaskProgress& progress() const { return progress_; }

  // These are for a running task whose command is restarted. From SetDown to
  // SetUp it is unhealthy, and has no checks. All three send TASK_RUNNING.
  void SetDown(const std::string& message);
  void SetUp();
  void Announce(const std::string& message = "");

  // Ends the runner without an update, because the agent reports the end.
  void Stop();

  // Sends SIGTERM now, and SIGKILL when `grace` has passed since the first
  // SIGTERM. A later call replaces the grace period. `cause`, if not empty,
  // begins the message of the terminal update.
  void Kill(io::Duration grace, const std::string& cause = "");

  // Kills the task in time for an executor that has to exit within `period`.
  void ShutDown(io::Duration period);

  // The agent has acknowledged an update of this task.
  void OnAcknowledged();

  // The grace period of the task's kill policy, or else `otherwise`.
  io::Duration Grace(io::Duration otherwise) const;
  io::Duration Grace() const;

  const std::string& id() const { return task_.task_id().value(); }
  const mesos::v1::ContainerID* nested_id() const {
    return container_.nested_id();
  }
  bool killing() const { return phase_ == Phase::kKilling; }
  bool ended() const { return phase_ == Phase::kEnded; }

 private:
  enum class Phase { kLaunching, kRunning, kKilling, kEnded };

  // TaskContainer::Listener
  void OnLaunchFailed(const absl::Status& why) override;
  void OnStarted() override;
  void OnExited(const TaskExit& exit) override;

  // TaskChecks::Listener
  void OnCheckChanged(mesos::v1::TaskStatus::Reason reason,
                      const std::string& message) override;
  void OnUnhealthy(const std::string& message) override;

  mesos::v1::TaskStatus MakeStatus(mesos::v1::TaskState state,
                                   const std::string& message = "") const;
  void ArmTimer();
  void NoteProgress();
  void End(mesos::v1::TaskStatus status);

  io::Clock& clock_;
  const mesos::v1::TaskInfo& task_;
  TaskContainer& container_;
  UpdateSink& updates_;
  const Options options_;
  TaskChecks checks_;

  Phase phase_ = Phase::kLaunching;
  bool invalid_ = false;  // The task is about to fail without a launch.
  TaskProgress progress_;
  // The newest result of a check, held back until the agent has acknowledged
  // the earlier updates. Results do not pile up while the agent is away.
  std::optional<mesos::v1::TaskStatus> held_;
  io::Timer timer_;  // For max_completion_time, then for SIGKILL.
};

// Describes a status from wait(2), which may have been lost.
std::string ExitText(const std::optional<int>& wait_status);

// Whether the framework understands TASK_KILLING.
bool WantsKilling(const mesos::v1::FrameworkInfo& framework);

// The grace period of `policy`, or else `otherwise`.
io::Duration GraceOf(const mesos::v1::KillPolicy& policy,
                     io::Duration otherwise);

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_TASK_RUNNER_H_
