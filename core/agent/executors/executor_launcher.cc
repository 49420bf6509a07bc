#include "core/agent/executors/executor_launcher.h"

#include <glog/logging.h>

#include <chrono>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/agent/executors/launching.h"
#include "core/agent/executors/volume_reader.h"
#include "core/base/logging.h"

namespace quorate::agent {
namespace {

constexpr io::Duration kSlowCleanup = std::chrono::seconds(1);

// Tells a task of its exit if the cleanup is slow. The container owns this
// callback, so its end cancels the timer.
struct SlowCleanupWatch {
  bool operator()(const Termination& end) {
    timer = std::make_shared<io::Timer>(clock->RunAfter(
        kSlowCleanup, [exited = task, end] { exited->OnProcessExited(end); }));
    return false;
  }

  io::Clock* clock;
  CommandTask* task;
  std::shared_ptr<io::Timer> timer = nullptr;
};

}  // namespace

using mesos::v1::ExecutorInfo;
using mesos::v1::FrameworkInfo;
using mesos::v1::TaskInfo;
using mesos::v1::TaskStatus;

ExecutorLauncher::ExecutorLauncher(Context context, metrics::Metrics& metrics)
    : context_(context),
      launch_errors_(metrics.AddCounter("slave/container_launch_errors")),
      runner_(context_.containerizer, context_.store, this) {}

absl::Status ExecutorLauncher::Check(const FrameworkInfo& framework,
                                     const TaskInfo& task,
                                     const ExecutorInfo& executor,
                                     bool is_new) {
  const absl::Status checked =
      CheckLaunchable(context_.options, context_.containerizer, framework, task,
                      executor, is_new);
  if (!checked.ok()) ++launch_errors_;
  return checked;
}

Executor& ExecutorLauncher::AddExecutor(Framework& framework, ExecutorInfo info,
                                        bool generated, const TaskInfo& task) {
  auto owned = std::make_unique<Executor>();
  Executor& executor = *owned;
  executor.run = std::make_shared<Run>(
      Run{context_.agent_id, framework.id(), info.executor_id().value(),
          context_.environment.random().Uuid()});
  *info.mutable_framework_id() = framework.info.id();
  executor.user = UserOf(framework.info, info, task);
  executor.info = std::move(info);
  executor.generated = generated;
  executor.in_agent = generated && context_.command_tasks->enabled();
  executor.checkpointed = framework.info.checkpoint();
  executor.sandbox = context_.store.paths().Sandbox(*executor.run);
  framework.executors[executor.id()] = std::move(owned);
  context_.files.Attach(executor);
  if (executor.in_agent && executor.checkpointed) {
    context_.marks->Add(executor.run->container_id);
  }
  return executor;
}

void ExecutorLauncher::Launch(Executor& executor) {
  executor.launched = true;
  LOG_IF(INFO, LogsInfo()) << "launching executor '" << executor.id()
                           << "' in container " << executor.run->container_id;
  if (executor.in_agent && executor.command_task == nullptr) {
    context_.command_tasks->Add(
        context_.workload.FindFramework(executor.run->framework_id)->info,
        executor);
  }
  runner_.Launch(executor.run,
                 executor.tasks.size() == 1 &&
                     IsVolumeReader(executor.tasks.begin()->second.info));
}

ContainerConfig ExecutorLauncher::Describe(const Executor& executor) const {
  ContainerConfig config =
      MakeContainerConfig(context_.options, context_.self, executor);
  // The task outlives its container.
  if (CommandTask* const task = executor.command_task.get()) {
    config.on_fetched = [task] { task->Begin(); };
    config.on_recovered = [task] { task->Resume(); };
    if (task->restarts_in_place()) {
      config.stays_after_exit = [task](const Termination& end) {
        return task->OnProcessExited(end);
      };
    } else if (!config.service) {
      config.stays_after_exit =
          SlowCleanupWatch{&context_.environment.clock(), task};
    }
  }
  return config;
}

absl::StatusOr<ContainerConfig> ExecutorLauncher::ConfigOf(const Run& run) {
  const Executor* executor = context_.workload.FindRun(run);
  if (executor == nullptr || executor->state == Executor::State::kTerminating) {
    return absl::CancelledError("the executor was shut down during its launch");
  }
  if (executor->command_task == nullptr) return Describe(*executor);
  const TaskInfo& task = executor->tasks.begin()->second.info;
  const absl::Status valid = executor::TaskRunner::Validate(task);
  // As under an executor's process, a task is staging while URIs are fetched.
  if (!valid.ok() || task.command().uris().empty()) {
    executor->command_task->Begin();
  }
  if (!valid.ok()) return valid;
  if (executor->command_task->killing()) {
    return absl::CancelledError("the task was killed during its launch");
  }
  return Describe(*executor);
}

void ExecutorLauncher::OnLaunched(const Run& run, int64_t pid) {
  Executor* executor = context_.workload.FindRun(run);
  if (executor == nullptr || executor->state == Executor::State::kTerminating) {
    return context_.containerizer.Destroy(run.container_id);
  }
  executor->pid = pid;
  context_.marks->Remove(run.container_id);
  if (executor->in_agent) return executor->command_task->OnStarted();
  // The executor may have subscribed before its launch was confirmed.
  if (executor->state != Executor::State::kRegistering) return;
  context_.terminator.ArmDeadline(
      *executor, context_.options.executor_registration_timeout,
      Executor::Cause{TaskStatus::REASON_EXECUTOR_REGISTRATION_TIMEOUT,
                      "Executor did not register in time"});
}

void ExecutorLauncher::OnNoSpace(const Run& run, const absl::Status& why) {
  Executor* executor = context_.workload.FindRun(run);
  if (executor == nullptr) return;
  if (!executor->cause) executor->cause = FullDiskCause(why.message());
  OnLaunchFailed(run, why);
}

void ExecutorLauncher::OnLaunchFailed(const Run& run, const absl::Status& why) {
  Executor* executor = context_.workload.FindRun(run);
  if (executor == nullptr) return;
  // The restart may be the cause: it loses secrets that were not stored yet.
  if (executor->recovered && !executor->cause && !absl::IsCancelled(why)) {
    executor->cause = Executor::Cause{
        .reason = TaskStatus::REASON_AGENT_RESTARTED,
        .message = absl::StrCat(
            "Failed to resume the launch after the agent restarted: ",
            why.message()),
        .state = mesos::v1::TASK_DROPPED};
  }
  if (executor->in_agent) executor->command_task->OnLaunchFailed(why);
  if (absl::IsCancelled(why) &&
      (executor->state == Executor::State::kTerminating ||
       executor->in_agent)) {
    return context_.terminator.End(*executor, {});
  }
  ++launch_errors_;
  LOG(ERROR) << "executor '" << run.executor_id << "' cannot start: " << why;
  if (!executor->cause.has_value()) {
    executor->cause = Executor::Cause{
        TaskStatus::REASON_CONTAINER_LAUNCH_FAILED,
        absl::StrCat("Failed to launch container: ", why.message())};
  }
  context_.terminator.End(*executor, {});
}

void ExecutorLauncher::OnExited(const Run& run,
                                const Termination& termination) {
  Executor* executor = context_.workload.FindRun(run);
  if (executor == nullptr) return;
  if (termination.reason.has_value()) {
    executor->cause = Executor::Cause{*termination.reason, termination.message,
                                      termination.limitation};
  }
  if (executor->command_task != nullptr) {
    executor->command_task->OnExited(termination);
  }
  context_.terminator.End(*executor, termination.wait_status);
}

}  // namespace quorate::agent
