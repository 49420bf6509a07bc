// Runs one task in a built-in executor: its launch, its checks, the escalation
// of a kill, and the status updates that report all of these.

#ifndef QUORATE_CORE_EXECUTOR_TASK_RUNNER_H_
#define QUORATE_CORE_EXECUTOR_TASK_RUNNER_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/api/mesos.pb.h"
#include "core/executor/agent_client.h"
#include "core/executor/containers/task_container.h"
#include "core/executor/task_checks.h"

namespace quorate::executor {

class TaskRunner final : private TaskContainer::Listener,
                         private TaskChecks::Listener {
 public:
  struct Options {
    bool nested = false;         // The agent launches the task's container.
    bool sends_killing = false;  // The framework understands TASK_KILLING.
    // Called after the terminal update was sent. Must not destroy the runner.
    std::function<void(mesos::v1::TaskState)> on_ended;
  };

  // `context` and `client` outlive the runner.
  TaskRunner(const ContainerContext& context, AgentClient& client,
             mesos::v1::TaskInfo task, Options options);

  void Start();

  // Sends SIGTERM now, and SIGKILL when `grace` has passed since the first
  // SIGTERM. A later call replaces the grace period. `cause`, if not empty,
  // begins the message of the terminal update.
  void Kill(io::Duration grace, const std::string& cause = "");

  // The agent has acknowledged an update of this task.
  void OnAcknowledged();

  // The grace period of the task's kill policy, or else `otherwise`.
  io::Duration Grace(io::Duration otherwise) const;
  io::Duration Grace() const;

  const std::string& id() const { return task_.task_id().value(); }
  const mesos::v1::ContainerID* nested_id() const {
    return container_->nested_id();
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
  void End(mesos::v1::TaskStatus status);

  io::Clock& clock_;
  AgentClient& client_;
  const mesos::v1::TaskInfo task_;
  const Options options_;
  const std::unique_ptr<TaskContainer> container_;
  TaskChecks checks_;

  Phase phase_ = Phase::kLaunching;
  bool invalid_ = false;  // It is about to fail without a launch.
  io::Instant kill_started_;
  std::string kill_cause_;
  bool timed_out_ = false;  // It was killed for exceeding max_completion_time.
  bool unhealthy_ = false;  // It was killed for failing its health check.
  // The newest result of a check, held back until the agent has acknowledged
  // the earlier updates. Results do not pile up while the agent is away.
  std::optional<mesos::v1::TaskStatus> held_;
  io::Timer timer_;  // For max_completion_time, then for SIGKILL.
};

// The grace period of `policy`, or else `otherwise`.
io::Duration GraceOf(const mesos::v1::KillPolicy& policy,
                     io::Duration otherwise);

}  // namespace quorate::executor

#endif  // QUORATE_CORE_EXECUTOR_TASK_RUNNER_H_
