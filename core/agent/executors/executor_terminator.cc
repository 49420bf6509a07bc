#include "core/agent/executors/executor_terminator.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "core/agent/command_tasks/command_task.h"
#include "core/agent/executors/executor_events.h"
#include "core/agent/executors/launching.h"
#include "core/agent/executors/task_groups.h"
#include "core/base/http/timeout.h"
#include "core/base/logging.h"

namespace quorate::agent {

using mesos::v1::TaskStatus;

namespace {

// After the grace period of a kill, the executor has this long to report.
constexpr io::Duration kKillReportTime = std::chrono::seconds(4);
// The agent then waits once more. If it was stalled itself, it thus reads the
// executor's report before it acts.
constexpr io::Duration kKillReadTime = std::chrono::seconds(1);
// A longer grace period could overflow a point in time.
constexpr io::Duration kMaxKillGrace = std::chrono::hours(24 * 3650);

}  // namespace

ExecutorTerminator::ExecutorTerminator(Context context,
                                       metrics::Metrics& metrics)
    : context_(context),
      terminated_(metrics.AddCounter("slave/executors_terminated")) {}

void ExecutorTerminator::ShutDown(Executor& executor) {
  if (executor.state == Executor::State::kTerminating ||
      executor.state == Executor::State::kTerminated) {
    return;
  }
  if (executor.state == Executor::State::kRegistering ||
      (executor.stream == nullptr && executor.command_task == nullptr)) {
    return Terminate(executor, std::nullopt);
  }
  executor.state = Executor::State::kTerminating;
  if (executor.command_task != nullptr) {
    executor.command_task->ShutDown(
        context_.options.executor_shutdown_grace_period);
  } else {
    SendShutdown(executor);
  }
  ArmDeadline(executor, ShutdownDeadline(context_.options, executor),
              std::nullopt);
}

void ExecutorTerminator::ShutDownFramework(const std::string& framework_id) {
  // This includes the updates of tasks that never had an executor here, which
  // would otherwise stay unacknowledged forever.
  context_.reporter.streams().RemoveFramework(framework_id);
  Framework* framework = context_.workload.FindFramework(framework_id);
  if (framework == nullptr || framework->terminating) return;
  LOG(INFO) << "shutting down framework " << framework_id;
  framework->terminating = true;
  // Shutting an executor down may complete it, and then the framework.
  std::vector<std::string> ids;
  for (const auto& [id, executor] : framework->executors) ids.push_back(id);
  for (const std::string& id : ids) {
    Executor* executor = context_.workload.FindExecutor(framework_id, id);
    if (executor == nullptr) continue;
    if (executor->state == Executor::State::kTerminated) {
      EndTasks(*executor);
      CompleteIfDone(*executor);
    } else {
      ShutDown(*executor);
    }
  }
  framework = context_.workload.FindFramework(framework_id);
  if (framework != nullptr) CompleteIfDone(*framework);
}

void ExecutorTerminator::ShutDownAll(std::function<void()> done) {
  std::vector<std::string> ids;
  for (const auto& [id, framework] : context_.workload.frameworks())
    ids.push_back(id);
  if (ids.empty()) return done();
  on_empty_ = std::move(done);
  for (const std::string& id : ids) ShutDownFramework(id);
}

void ExecutorTerminator::Terminate(Executor& executor,
                                   std::optional<Executor::Cause> cause) {
  LOG_IF(INFO, LogsInfo()) << "killing executor '" << executor.id()
                           << "' of framework " << executor.run->framework_id
                           << (cause.has_value() ? ": " + cause->message : "");
  executor.state = Executor::State::kTerminating;
  if (cause.has_value()) executor.cause = std::move(cause);
  if (!executor.launched) return End(executor, {});
  context_.containerizer.Destroy(executor.run->container_id);
}

void ExecutorTerminator::ArmDeadline(Executor& executor, io::Duration delay,
                                     std::optional<Executor::Cause> cause) {
  const auto terminate = [this, &executor, cause = std::move(cause)] {
    Terminate(executor, cause);
  };
  http::StartTimeout(context_.clock, delay, executor.deadline, terminate);
}

void ExecutorTerminator::KillTask(Executor& executor, Task& task,
                                  const mesos::v1::KillPolicy& policy) {
  if (executor.command_task != nullptr) {
    executor.command_task->Kill(policy);
  } else {
    SendKill(executor, task, policy);
  }
  if (!IsBuiltIn(executor)) return;
  const io::Duration grace =
      policy.has_grace_period()
          ? std::clamp(io::Duration(policy.grace_period().nanoseconds()),
                       io::Duration::zero(), kMaxKillGrace)
          : ShutdownDeadline(context_.options, executor);
  // As in the executor, a later kill replaces the period but not its start.
  const io::Instant now = context_.clock.Now();
  if (!task.kill_started) task.kill_started = now;
  const io::Duration left = *task.kill_started + grace + kKillReportTime - now;
  // Repeated kills must not postpone the last wait.
  if (left <= io::Duration::zero()) return OnKillOverdue(executor, task);
  task.kill_overdue = false;
  task.kill_deadline = context_.clock.RunAfter(
      left, [this, &executor, &task] { OnKillOverdue(executor, task); });
}

void ExecutorTerminator::OnKillOverdue(Executor& executor, Task& task) {
  if (std::exchange(task.kill_overdue, true)) return;
  task.kill_deadline = context_.clock.RunAfter(
      kKillReadTime,
      [this, &executor, &task] { DestroyForKill(executor, task); });
}

void ExecutorTerminator::DestroyForKill(Executor& executor, const Task& task) {
  for (const auto& [id, other] : executor.tasks) {
    // The end of one task of a group ends the others.
    const bool ends = other.phase == Task::Phase::kTerminated ||
                      other.kill_overdue ||
                      (!other.kill_started && InSameGroup(task, other));
    if (!ends) return;
  }
  LOG(WARNING) << "executor '" << executor.id() << "' has not ended task '"
               << task.id() << "' within its grace period; destroying it";
  Terminate(executor,
            executor.cause.value_or(Executor::Cause{
                TaskStatus::REASON_EXECUTOR_TERMINATED,
                "The executor did not end a task within the grace period of "
                "its kill, and was destroyed"}));
}

void ExecutorTerminator::End(Executor& executor,
                             std::optional<int> wait_status) {
  LOG_IF(INFO, LogsInfo()) << "executor '" << executor.id() << "' has ended";
  executor.state = Executor::State::kTerminated;
  executor.deadline.Cancel();
  executor.heartbeat.Cancel();
  if (executor.stream != nullptr) executor.stream->Close();
  executor.stream.reset();
  if (executor.command_task != nullptr) executor.command_task->Stop();
  ++terminated_;
  executor.secrets.clear();
  context_.marks->Remove(executor.run->container_id);
  // The sandbox becomes garbage before the tasks are acknowledged, because on a
  // full disk the acknowledgements may need the space that it frees.
  if (executor.launched) context_.sandboxes.Add(executor.sandbox);
  if (!executor.generated) {
    wire::ExecutorExited exited;
    if (wait_status) exited.set_wait_status(*wait_status);
    context_.master.ReportExit(executor.run->framework_id, executor.id(),
                               std::move(exited));
  }
  EndTasks(executor);
  CompleteIfDone(executor);
}

void ExecutorTerminator::EndTasks(Executor& executor) {
  const Framework& framework =
      *context_.workload.FindFramework(executor.run->framework_id);
  const bool framework_removed = framework.terminating;
  Executor::Cause cause = executor.cause.value_or(Executor::Cause{
      TaskStatus::REASON_EXECUTOR_TERMINATED, "Executor terminated"});
  if (DroppedState(framework.info) == mesos::v1::TASK_LOST) {
    cause.state = mesos::v1::TASK_FAILED;
  }
  std::vector<std::string> ids;
  for (const auto& [task_id, task] : executor.tasks) ids.push_back(task_id);
  for (const std::string& task_id : ids) {
    // A report may complete another task, but not this one.
    Task& task = executor.tasks.at(task_id);
    const bool live = task.phase != Task::Phase::kTerminated;
    if (!framework_removed) {
      if (live) {
        context_.reporter.Report(
            executor, task,
            {task.kill_overdue ? mesos::v1::TASK_KILLED : cause.state,
             cause.reason, cause.message, cause.limitation});
      }
      continue;
    }
    if (live) context_.reporter.MarkKilled(task);
    context_.workload.CompleteTask(executor, task_id);
  }
  executor.queue.clear();
}

void ExecutorTerminator::CompleteIfDone(Executor& executor) {
  if (executor.state != Executor::State::kTerminated ||
      !executor.tasks.empty()) {
    return;
  }
  if (const auto task = std::move(executor.command_task)) task->Release();
  if (executor.checkpointed) {
    context_.store.Write(
        [run = executor.run](Checkpoints& checkpoints) {
          return checkpoints.EndRun(*run);
        },
        [] {});
  }
  Framework& framework =
      *context_.workload.FindFramework(executor.run->framework_id);
  const std::unique_ptr<Executor> forgotten =
      context_.workload.CompleteExecutor(framework, std::string(executor.id()));
  if (forgotten != nullptr) context_.files.Detach(*forgotten);
  CompleteIfDone(framework);
}

void ExecutorTerminator::CompleteIfDone(Framework& framework) {
  if (!framework.executors.empty()) return;
  const std::unique_ptr<Framework> forgotten =
      context_.workload.CompleteFramework(std::string(framework.id()));
  if (forgotten != nullptr) Forget(*forgotten);
  if (context_.workload.frameworks().empty() && on_empty_ != nullptr) {
    std::exchange(on_empty_, nullptr)();
  }
}

void ExecutorTerminator::Forget(const Framework& framework) {
  for (const auto& executor : framework.completed)
    context_.files.Detach(*executor);
  if (!framework.info.checkpoint()) return;
  context_.store.Try(
      [agent_id = context_.agent_id,
       id = framework.id()](Checkpoints& checkpoints) {
        return checkpoints.ForgetFramework(agent_id, id);
      },
      // After a failure, recovery removes the files at the next start.
      [](const absl::Status&) {});
}

}  // namespace quorate::agent
