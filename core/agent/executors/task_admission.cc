#include "core/agent/executors/task_admission.h"

#include <glog/logging.h>

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/agent/executors/launching.h"
#include "core/base/logging.h"
#include "core/protocol/work_dir/ids.h"
#include "io/status_macros.h"

namespace quorate::agent {

using mesos::v1::ExecutorInfo;
using mesos::v1::FrameworkInfo;
using mesos::v1::TaskInfo;
using mesos::v1::TaskStatus;

namespace {

constexpr char kListingFull[] =
    "The agent's tasks would exceed the size limit of a registration message; "
    "launch the task on another agent or make its TaskInfo smaller";

const std::string& ExecutorIdOf(const TaskInfo& task) {
  return task.has_executor() ? task.executor().executor_id().value()
                             : task.task_id().value();
}

absl::Status ValidateIds(const FrameworkInfo& framework, const TaskInfo& task) {
  for (const std::string* id : {&framework.id().value(),
                                &task.task_id().value(), &ExecutorIdOf(task)}) {
    RETURN_IF_ERROR(ValidateId(*id));
  }
  return absl::OkStatus();
}

// Keeps the newest answer for each name. An executor that starts no further
// containers never takes them, however many tasks it is sent.
void HoldSecrets(wire::RunTask& message, Executor& executor) {
  if (message.secrets().empty()) return;
  std::set<std::string> names;
  for (const auto& secret : message.secrets()) names.insert(secret.name());
  std::erase_if(executor.secrets, [&names](const wire::StoredSecret& secret) {
    return names.contains(secret.name());
  });
  for (wire::StoredSecret& secret : *message.mutable_secrets()) {
    executor.secrets.push_back(std::move(secret));
  }
}

}  // namespace

void TaskAdmission::RunTask(wire::RunTask message) {
  if (message.launch().group_size() > 0) {
    return RunGroup(groups_.Add(std::move(message)));
  }
  Admit(std::move(message), std::nullopt);
}

void TaskAdmission::RunGroup(std::vector<wire::RunTask> group) {
  if (group.empty()) return;
  const std::string framework_id = group[0].framework_info().id().value();
  const std::string first_id = group[0].task().task_id().value();
  std::optional<TaskOutcome> rejection;
  for (size_t i = 0; i < group.size(); ++i) {
    const std::string id = group[i].task().task_id().value();
    if (Admit(std::move(group[i]), rejection) || rejection.has_value())
      continue;
    rejection = TaskOutcome{
        mesos::v1::TASK_KILLED, TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH,
        absl::StrCat("Task '", id, "' of the same group cannot be launched")};
    const Workload::Place first =
        context_.workload.FindTask(framework_id, first_id);
    if (i > 0 && first.task != nullptr &&
        first.task->phase == Task::Phase::kQueued) {
      context_.dispatcher.KillQueued(*first.executor, *first.task, *rejection);
    }
  }
}

bool TaskAdmission::Admit(wire::RunTask message,
                          const std::optional<TaskOutcome>& rejection) {
  AddDockerKillPolicy(context_.options, message.mutable_task());
  const TaskInfo& task = message.task();
  const absl::Status valid = ValidateIds(message.framework_info(), task);
  if (!valid.ok()) {
    LOG(ERROR) << "not launching a task: " << valid.message();
    return false;
  }
  Framework& framework = context_.workload.AddFramework(
      std::move(*message.mutable_framework_info()));
  if (framework.terminating) {
    LOG(WARNING) << "not launching task '" << task.task_id().value()
                 << "' of framework " << framework.id()
                 << ", which is being shut down";
    return false;
  }
  const Task* known =
      context_.workload.FindTask(framework.id(), task.task_id().value()).task;
  if (known != nullptr && known->phase != Task::Phase::kTerminated) {
    LOG(WARNING) << "task '" << task.task_id().value()
                 << "' is already running; ignoring its launch";
    return false;
  }
  if (known != nullptr) {
    // The framework has reused the id, and its acknowledgement of the previous
    // task's end is not durable here yet.
    Reject(
        framework, message,
        {DroppedState(framework.info), TaskStatus::REASON_EXECUTOR_TERMINATED,
         "The previous task with this id is not acknowledged yet; retry or use "
         "a new id"});
    return false;
  }
  LOG_IF(INFO, LogsInfo()) << "launching task '" << task.task_id().value()
                           << "' of framework " << framework.id();
  Executor* executor = ExecutorFor(framework, message, rejection);
  if (executor != nullptr) {
    HoldSecrets(message, *executor);
    context_.dispatcher.Queue(*executor, std::move(message));
    return true;
  }
  context_.terminator.CompleteIfDone(framework);
  return false;
}

Executor* TaskAdmission::ExecutorFor(
    Framework& framework, const wire::RunTask& message,
    const std::optional<TaskOutcome>& rejection) {
  const TaskInfo& task = message.task();
  const auto reject = [&](const TaskOutcome& outcome) {
    Reject(framework, message, outcome);
    return nullptr;
  };
  const auto drop = [&](const char* why) {
    return reject({DroppedState(framework.info),
                   TaskStatus::REASON_EXECUTOR_TERMINATED, why});
  };
  const StatusUpdates::Stream stream = {framework.id(), task.task_id().value()};
  if (context_.reporter.streams().HasPending(stream)) {
    // The framework would mistake the earlier task's end for this task's.
    context_.reporter.streams().Remove(stream);
    return drop(
        "The last update of the previous task with this id was not "
        "acknowledged; retry or use a new id");
  }
  if (rejection.has_value()) return reject(*rejection);
  if (const auto cause =
          context_.screen ? context_.screen(framework, task) : std::nullopt) {
    return reject(
        {DroppedState(framework.info), cause->reason, cause->message});
  }
  if (!ReserveListing(framework.info, task)) {
    return reject({DroppedState(framework.info),
                   TaskStatus::REASON_CONTAINER_LAUNCH_FAILED, kListingFull});
  }
  const auto it = framework.executors.find(ExecutorIdOf(task));
  if (it != framework.executors.end()) {
    Executor& executor = *it->second;
    if (executor.generated) {
      // A command executor runs one task only, so the task's id was reused.
      return drop(
          "The executor of the previous task with this id is still running; "
          "retry or use a new id");
    }
    if (executor.state == Executor::State::kRegistering ||
        executor.state == Executor::State::kRunning) {
      return CanLaunch(framework, message, executor.info, false) ? &executor
                                                                 : nullptr;
    }
    return drop("Executor is being shut down");
  }
  const bool generated = !task.has_executor();
  if (!generated && !message.launch_executor()) {
    // The master has not yet received the report of the executor's exit.
    return drop("The executor has ended");
  }
  ExecutorInfo info = generated ? CommandExecutorInfo(context_.options,
                                                      framework.info.id(), task)
                                : task.executor();
  if (!CanLaunch(framework, message, info, true)) return nullptr;
  return &context_.launcher.AddExecutor(framework, std::move(info), generated,
                                        task);
}

bool TaskAdmission::CanLaunch(const Framework& framework,
                              const wire::RunTask& message,
                              const ExecutorInfo& executor, bool is_new) {
  const absl::Status checked =
      context_.launcher.Check(framework.info, message.task(), executor, is_new);
  if (checked.ok()) return true;
  Reject(framework, message,
         {mesos::v1::TASK_FAILED, TaskStatus::REASON_CONTAINER_LAUNCH_FAILED,
          std::string(checked.message())});
  return false;
}

void TaskAdmission::Reject(const Framework& framework,
                           const wire::RunTask& message,
                           const TaskOutcome& outcome) {
  // The exit goes first, so that the master has removed this executor by the
  // time the framework receives the update and launches the executor again.
  if (message.task().has_executor() && message.launch_executor()) {
    context_.master.ReportExit(framework.id(), ExecutorIdOf(message.task()),
                               {});
  }
  context_.reporter.ReportUnknown(framework.info,
                                  message.task().task_id().value(), outcome);
}

}  // namespace quorate::agent
