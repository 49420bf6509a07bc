// What masters say, and how executors are launched.

#include "core/agent/executors/executors.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/checkpoint/records.h"
#include "core/agent/containerizer/persistent_volumes.h"
#include "core/agent/executors/launching.h"
#include "core/api/local_message.h"
#include "core/api/media.h"
#include "core/base/logging.h"
#include "io/status_macros.h"

namespace quorate::agent {

using mesos::v1::ExecutorInfo;
using mesos::v1::FrameworkInfo;
using mesos::v1::TaskInfo;
using mesos::v1::TaskState;
using mesos::v1::TaskStatus;

namespace {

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

}  // namespace

Executors::Executors(Context context)
    : context_(std::move(context)),
      clock_(context_.environment.clock()),
      valid_updates_(context_.metrics.AddCounter("slave/valid_status_updates")),
      invalid_updates_(
          context_.metrics.AddCounter("slave/invalid_status_updates")),
      terminated_(context_.metrics.AddCounter("slave/executors_terminated")),
      launch_errors_(
          context_.metrics.AddCounter("slave/container_launch_errors")),
      valid_messages_(
          context_.metrics.AddCounter("slave/valid_framework_messages")),
      invalid_messages_(
          context_.metrics.AddCounter("slave/invalid_framework_messages")),
      updates_(context_.environment, context_.store, this,
               context_.options.update_observer),
      runner_(context_.containerizer, context_.store, this) {}

Executors::~Executors() = default;

// -----------------------------------------------------------------------------
// What masters say

void Executors::RunTask(wire::RunTask message) {
  if (message.launch().group_size() > 0) {
    return RunGroup(groups_.Add(std::move(message)));
  }
  Admit(std::move(message), std::nullopt);
}

void Executors::RunGroup(std::vector<wire::RunTask> group) {
  if (group.empty()) return;
  const std::string framework_id = group[0].framework_info().id().value();
  const std::string first_id = group[0].task().task_id().value();
  std::optional<Verdict> refusal;
  for (size_t i = 0; i < group.size(); ++i) {
    const std::string id = group[i].task().task_id().value();
    if (Admit(std::move(group[i]), refusal) || refusal.has_value()) continue;
    refusal = Verdict{
        mesos::v1::TASK_KILLED, TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH,
        absl::StrCat("Task '", id, "' of the same group cannot be launched")};
    const Workload::Place first = workload_.FindTask(framework_id, first_id);
    if (i > 0 && first.task != nullptr &&
        first.task->phase == Task::Phase::kQueued) {
      KillQueued(*first.executor, *first.task, *refusal);
    }
  }
}

bool Executors::Admit(wire::RunTask message,
                      const std::optional<Verdict>& refusal) {
  const TaskInfo& task = message.task();
  const absl::Status valid = ValidateIds(message.framework_info(), task);
  if (!valid.ok()) {
    LOG(ERROR) << "not launching a task: " << valid.message();
    return false;
  }
  Framework& framework =
      workload_.AddFramework(std::move(*message.mutable_framework_info()));
  if (framework.terminating) {
    LOG(WARNING) << "not launching task '" << task.task_id().value()
                 << "' of framework " << framework.id()
                 << ", which is being shut down";
    return false;
  }
  const Task* known =
      workload_.FindTask(framework.id(), task.task_id().value()).task;
  if (known != nullptr && known->phase != Task::Phase::kTerminated) {
    LOG(WARNING) << "task '" << task.task_id().value()
                 << "' is already running; ignoring its launch";
    return false;
  }
  if (known != nullptr) {
    // The framework has used the id again before it is durable here that it
    // has acknowledged the end of the former task.
    Refuse(
        framework, message,
        {DroppedState(framework.info), TaskStatus::REASON_EXECUTOR_TERMINATED,
         "The previous task with this id is not acknowledged yet; retry or use "
         "a new id"});
    return false;
  }
  LOG_IF(INFO, LogsInfo()) << "launching task '" << task.task_id().value()
                           << "' of framework " << framework.id();
  Executor* executor = ExecutorFor(framework, message, refusal);
  if (executor != nullptr) {
    Queue(*executor, std::move(message));
    return true;
  }
  CompleteIfOver(framework);
  return false;
}

Executor* Executors::ExecutorFor(Framework& framework,
                                 const wire::RunTask& message,
                                 const std::optional<Verdict>& refusal) {
  const TaskInfo& task = message.task();
  const auto refuse = [&](const Verdict& verdict) {
    Refuse(framework, message, verdict);
    return nullptr;
  };
  const auto drop = [&](const char* why) {
    return refuse({DroppedState(framework.info),
                   TaskStatus::REASON_EXECUTOR_TERMINATED, why});
  };
  const StatusUpdates::Stream stream = {framework.id(), task.task_id().value()};
  if (updates_.HasPending(stream)) {
    // The framework would take the earlier task's end for that of this one.
    updates_.Remove(stream);
    return drop(
        "The last update of the previous task with this id was not "
        "acknowledged; retry or use a new id");
  }
  if (refusal.has_value()) return refuse(*refusal);
  if (const auto cause =
          context_.screen ? context_.screen(framework, task) : std::nullopt) {
    return refuse(
        {DroppedState(framework.info), cause->reason, cause->message});
  }
  if (!listing_.Admit(workload_, framework.info, task)) {
    return refuse({DroppedState(framework.info),
                   TaskStatus::REASON_CONTAINER_LAUNCH_FAILED,
                   "The agent's tasks would exceed the size limit of a "
                   "registration message; launch the task on another agent or "
                   "make its TaskInfo smaller"});
  }
  const auto it = framework.executors.find(ExecutorIdOf(task));
  if (it != framework.executors.end()) {
    Executor& executor = *it->second;
    if (executor.generated) {
      // It runs one task only. The framework has used the task's id again.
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
    // The master is about to hear that it has ended.
    return drop("The executor has ended");
  }
  ExecutorInfo info = generated ? CommandExecutorInfo(context_.options,
                                                      framework.info.id(), task)
                                : task.executor();
  if (!CanLaunch(framework, message, info, true)) return nullptr;
  return &AddExecutor(framework, std::move(info), generated, task);
}

bool Executors::CanLaunch(const Framework& framework,
                          const wire::RunTask& message,
                          const ExecutorInfo& executor, bool is_new) {
  const absl::Status checked =
      CheckLaunchable(context_.options, context_.containerizer, framework.info,
                      message.task(), executor, is_new);
  if (checked.ok()) return true;
  ++launch_errors_;
  Refuse(framework, message,
         {mesos::v1::TASK_FAILED, TaskStatus::REASON_CONTAINER_LAUNCH_FAILED,
          std::string(checked.message())});
  return false;
}

void Executors::Refuse(const Framework& framework, const wire::RunTask& message,
                       const Verdict& verdict) {
  // The framework hears of the task later: when it launches the executor again,
  // the master has given this one up.
  if (message.task().has_executor() && message.launch_executor()) {
    TellExited(framework.id(), ExecutorIdOf(message.task()), {});
  }
  ReportUnknown(framework.info, message.task().task_id().value(), verdict);
}

Executor& Executors::AddExecutor(Framework& framework, ExecutorInfo info,
                                 bool generated, const TaskInfo& task) {
  auto owned = std::make_unique<Executor>();
  Executor& executor = *owned;
  executor.run = std::make_shared<Run>(
      Run{agent_id_, framework.id(), info.executor_id().value(),
          context_.environment.random().Uuid()});
  *info.mutable_framework_id() = framework.info.id();
  executor.user = UserOf(framework.info, info, task);
  executor.info = std::move(info);
  executor.generated = generated;
  executor.checkpointed = framework.info.checkpoint();
  executor.sandbox = context_.store.paths().Sandbox(*executor.run);
  framework.executors[executor.id()] = std::move(owned);
  Attach(executor);
  return executor;
}

void Executors::Queue(Executor& executor, wire::RunTask message) {
  const std::string task_id = message.task().task_id().value();
  Task& task = executor.tasks[task_id];
  task.info = std::move(*message.mutable_task());
  task.launch = message.launch();
  executor.queue.push_back(task_id);
  Resize(executor);
  if (!executor.checkpointed) return OnTaskDurable(*executor.run, task_id);
  Record(executor, task);
}

// The executor itself as well, with its first task.
void Executors::Record(Executor& executor, const Task& task) {
  const auto done = [this, run = executor.run, id = task.id()] {
    OnTaskDurable(*run, id);
  };
  api::LocalMessage<RunRecord> record;
  record->unsafe_arena_set_allocated_task(api::Borrow(task.info));
  record->unsafe_arena_set_allocated_launch(api::Borrow(task.launch));
  if (std::exchange(executor.recorded, true)) {
    return context_.store.Write(
        [run = executor.run,
         next = EncodeRecord(*record)](Checkpoints& checkpoints) {
          return checkpoints.Append(*run, next);
        },
        done);
  }
  record->mutable_executor()->unsafe_arena_set_allocated_info(
      api::Borrow(executor.info));
  record->mutable_executor()->set_generated(executor.generated);
  const Framework& owner = *workload_.FindFramework(executor.run->framework_id);
  context_.store.Write(
      [run = executor.run, framework = EncodeRecord(owner.info),
       first = EncodeRecord(*record)](Checkpoints& checkpoints) {
        const absl::Status status = checkpoints.WriteFramework(*run, framework);
        return status.ok() ? checkpoints.BeginRun(*run, first) : status;
      },
      done);
}

void Executors::OnTaskDurable(const Run& run, const std::string& task_id) {
  Executor* executor = workload_.FindRun(run);
  if (executor == nullptr) return;
  const auto task = executor->tasks.find(task_id);
  if (task != executor->tasks.end()) task->second.durable = true;
  if (executor->state == Executor::State::kRegistering && !executor->launched) {
    return Launch(*executor);
  }
  SendQueued(*executor);
}

void Executors::Launch(Executor& executor) {
  executor.launched = true;
  LOG_IF(INFO, LogsInfo()) << "launching executor '" << executor.id()
                           << "' in container " << executor.run->container_id;
  runner_.Launch(executor.run);
}

void Executors::Resize(const Executor& executor) {
  if (!executor.launched || executor.generated) return;
  context_.containerizer.Update(executor.run->container_id,
                                ContainerResources(executor),
                                ContainerLimits(executor));
  if (IsBuiltIn(executor)) return;
  // Removes the links of the tasks that have ended.
  const agent::Launch* launch =
      context_.containerizer.Find(executor.run->container_id);
  if (launch == nullptr || launch->config.volumes.empty()) return;
  std::vector<mesos::v1::Resource> kept = launch->config.volumes;
  const auto is_unused =
      [used = ContainerResources(executor)](const auto& volume) {
        return std::ranges::none_of(used, [&volume](const auto& resource) {
          return IsSameVolume(resource, volume);
        });
      };
  if (std::erase_if(kept, is_unused) == 0) return;
  context_.containerizer.SetVolumes(
      executor.run->container_id, std::move(kept),
      [](const absl::Status& status) {
        LOG_IF(WARNING, !status.ok() && !absl::IsNotFound(status))
            << "failed to unlink a persistent volume: " << status;
      });
}

absl::StatusOr<ContainerConfig> Executors::ConfigOf(const Run& run) {
  const Executor* executor = workload_.FindRun(run);
  if (executor == nullptr || executor->state == Executor::State::kTerminating) {
    return absl::CancelledError("the executor was shut down during its launch");
  }
  return MakeContainerConfig(context_.options, self_, *executor);
}

void Executors::OnLaunched(const Run& run, int64_t pid) {
  Executor* executor = workload_.FindRun(run);
  if (executor == nullptr || executor->state == Executor::State::kTerminating) {
    return context_.containerizer.Destroy(run.container_id);
  }
  executor->pid = pid;
  // It may be quicker than the answer that its process has started.
  if (executor->state != Executor::State::kRegistering) return;
  ArmDeadline(*executor, context_.options.executor_registration_timeout,
              Executor::Cause{TaskStatus::REASON_EXECUTOR_REGISTRATION_TIMEOUT,
                              "Executor did not register in time"});
}

void Executors::OnLaunchFailed(const Run& run, const absl::Status& why) {
  Executor* executor = workload_.FindRun(run);
  if (executor == nullptr) return;
  if (absl::IsCancelled(why) &&
      executor->state == Executor::State::kTerminating) {
    return End(*executor, {});
  }
  ++launch_errors_;
  LOG(ERROR) << "executor '" << run.executor_id << "' cannot start: " << why;
  if (!executor->cause.has_value()) {
    executor->cause = Executor::Cause{
        TaskStatus::REASON_CONTAINER_LAUNCH_FAILED,
        absl::StrCat("Failed to launch container: ", why.message())};
  }
  End(*executor, {});
}

void Executors::KillTask(const wire::KillTask& message) {
  const std::string& task_id = message.task_id().value();
  const Workload::Place place =
      workload_.FindTask(message.framework_id().value(), task_id);
  if (place.framework == nullptr) {
    LOG(WARNING) << "not killing task '" << task_id
                 << "' of an unknown framework";
    return;
  }
  if (place.task == nullptr) {
    return ReportUnknown(
        place.framework->info, task_id,
        {DroppedState(place.framework->info),
         TaskStatus::REASON_EXECUTOR_TERMINATED, "Cannot find executor"});
  }
  LOG_IF(INFO, LogsInfo()) << "killing task '" << task_id << "'";
  Executor& executor = *place.executor;
  switch (place.task->phase) {
    case Task::Phase::kQueued:
      return KillQueued(
          executor, *place.task,
          {mesos::v1::TASK_KILLED, TaskStatus::REASON_TASK_KILLED_DURING_LAUNCH,
           "Killed before delivery to the executor"});
    case Task::Phase::kLaunched:
      return SendKill(executor, *place.task,
                      message.has_kill_policy()
                          ? message.kill_policy()
                          : place.task->info.kill_policy());
    case Task::Phase::kTerminated:
      return;
  }
}

void Executors::KillQueued(Executor& executor, const Task& task,
                           const Verdict& verdict) {
  for (const std::string& id : QueuedGroupOf(executor, task)) {
    Report(executor, executor.tasks.at(id), verdict);
  }
  // Nobody will tell an executor that has never had a task to end.
  if (!executor.HasLiveTasks() &&
      (IsBuiltIn(executor) ||
       executor.state == Executor::State::kRegistering)) {
    return ShutDown(executor);
  }
  Resize(executor);
}

void Executors::Acknowledge(const wire::StatusUpdateAcknowledgement& message) {
  updates_.Acknowledge(
      {message.framework_id().value(), message.task_id().value()},
      message.uuid());
}

void Executors::ShutDownFramework(const std::string& framework_id) {
  // Also of tasks that never had an executor here: nobody acknowledges them.
  updates_.RemoveFramework(framework_id);
  Framework* framework = workload_.FindFramework(framework_id);
  if (framework == nullptr || framework->terminating) return;
  LOG(INFO) << "shutting down framework " << framework_id;
  framework->terminating = true;
  // Shutting one down may complete it, and then the framework.
  std::vector<std::string> ids;
  for (const auto& [id, executor] : framework->executors) ids.push_back(id);
  for (const std::string& id : ids) {
    Executor* executor = workload_.FindExecutor(framework_id, id);
    if (executor == nullptr) continue;
    if (executor->state == Executor::State::kTerminated) {
      EndTasks(*executor);
      CompleteIfOver(*executor);
    } else {
      ShutDown(*executor);
    }
  }
  framework = workload_.FindFramework(framework_id);
  if (framework != nullptr) CompleteIfOver(*framework);
}

void Executors::ShutDownExecutor(const std::string& framework_id,
                                 const std::string& executor_id) {
  Executor* executor = workload_.FindExecutor(framework_id, executor_id);
  if (executor != nullptr) ShutDown(*executor);
}

void Executors::Reconcile(const wire::ReconcileTasks& message) {
  const FrameworkInfo& framework = message.framework_info();
  for (const auto& task_id : message.task_ids()) {
    const Workload::Place place =
        workload_.FindTask(framework.id().value(), task_id.value());
    // The updates of those that are here speak for themselves.
    if (place.task != nullptr && !IsOver(*place.executor, *place.task)) {
      continue;
    }
    ReportUnknown(framework, task_id.value(),
                  {DroppedState(framework), TaskStatus::REASON_RECONCILIATION,
                   "Task is unknown to the agent"});
  }
}

void Executors::SendMessage(const wire::FrameworkMessage& message) {
  Executor* executor = workload_.FindExecutor(message.framework_id().value(),
                                              message.executor_id().value());
  if (executor == nullptr || executor->stream == nullptr)
    return ++invalid_messages_;
  ++valid_messages_;
  Event event;
  event.set_type(Event::MESSAGE);
  event.mutable_message()->set_data(message.data());
  Send(*executor, event);
}

void Executors::OnMasterUp() {
  master_listens_ = true;
  for (const wire::AgentMessage& exit : std::exchange(untold_exits_, {})) {
    context_.send(exit);
  }
  updates_.Resume();
}

void Executors::OnMasterDown() {
  master_listens_ = false;
  groups_.Reset();
  updates_.Pause();
}

void Executors::AddTo(wire::ReregisterAgent* message) {
  untold_exits_.clear();
  const auto is_over = [this](const Executor& executor, const Task& task) {
    return IsOver(executor, task);
  };
  Listing::Write(workload_, is_over, message);
}

// -----------------------------------------------------------------------------
// Updates

bool Executors::IsOver(const Executor& executor, const Task& task) const {
  return task.phase == Task::Phase::kTerminated &&
         !updates_.Knows({executor.run->framework_id, task.id()},
                         task.statuses.back()->uuid());
}

std::shared_ptr<TaskStatus> Executors::MakeStatus(const std::string& task_id,
                                                  const Verdict& verdict) {
  auto status = std::make_shared<TaskStatus>();
  status->mutable_task_id()->set_value(task_id);
  status->set_state(verdict.state);
  status->set_message(verdict.message);
  status->set_source(TaskStatus::SOURCE_AGENT);
  if (verdict.limitation) *status->mutable_limitation() = *verdict.limitation;
  status->set_reason(verdict.reason);
  status->mutable_agent_id()->set_value(agent_id_);
  status->set_timestamp(io::ToUnixSeconds(clock_.WallNow()));
  status->set_uuid(context_.environment.random().UuidBytes());
  return status;
}

void Executors::TellExited(const std::string& framework_id,
                           const std::string& executor_id,
                           wire::ExecutorExited exited) {
  exited.mutable_framework_id()->set_value(framework_id);
  exited.mutable_executor_id()->set_value(executor_id);
  wire::AgentMessage message;
  *message.mutable_executor_exited() = std::move(exited);
  if (master_listens_) return context_.send(message);
  untold_exits_.push_back(std::move(message));
}

void Executors::Amend(const Executor& executor, TaskStatus* status) const {
  if (context_.amend == nullptr) return;
  context_.amend(*workload_.FindFramework(executor.run->framework_id), status);
}

void Executors::Report(Executor& executor, Task& task, const Verdict& verdict) {
  const std::shared_ptr<TaskStatus> status = MakeStatus(task.id(), verdict);
  status->mutable_executor_id()->set_value(executor.id());
  Amend(executor, status.get());
  std::erase(executor.queue, task.id());
  task.Add(status);
  CountEnd(status->state());
  const absl::Status taken =
      updates_.Take(executor.run->framework_id, executor.id(), status,
                    executor.checkpointed ? executor.run : nullptr);
  // Terminal updates are always taken.
  CHECK(taken.ok()) << taken;
}

void Executors::ReportUnknown(const FrameworkInfo& framework,
                              const std::string& task_id,
                              const Verdict& verdict) {
  LOG(INFO) << "task '" << task_id << "': " << TaskState_Name(verdict.state)
            << ", " << verdict.message;
  const absl::Status taken = updates_.Take(
      framework.id().value(), "", MakeStatus(task_id, verdict), nullptr);
  CHECK(taken.ok()) << taken;
}

void Executors::OnAccepted(const StatusUpdates::Update& update) {
  // No executor waits to hear of what the agent itself has said.
  if (update.status->source() == TaskStatus::SOURCE_AGENT) return;
  Executor* executor =
      workload_.FindExecutor(update.stream.framework_id, update.executor_id);
  if (executor != nullptr) SendAccepted(*executor, *update.status);
}

Workload::Place Executors::PlaceOf(const StatusUpdates::Update& update) const {
  Workload::Place place =
      workload_.FindTask(update.stream.framework_id, update.stream.task_id);
  if (update.executor_id.empty()) place.task = nullptr;
  return place;
}

void Executors::OnForward(const StatusUpdates::Update& update) {
  const Workload::Place place = PlaceOf(update);
  if (place.framework != nullptr && place.framework->terminating) return;
  api::LocalMessage<wire::AgentMessage> message;
  MakeMessage(update, message->mutable_status_update());
  if (place.task != nullptr) {
    place.task->forwarded_state = update.status->state();
    place.task->forwarded_uuid = update.uuid;
    message->mutable_status_update()->set_latest_state(place.task->state);
    message->mutable_status_update()->unsafe_arena_set_allocated_launch(
        api::Borrow(place.task->launch));
  }
  context_.send(*message);
}

void Executors::OnFinished(const StatusUpdates::Update& update) {
  const Workload::Place place = PlaceOf(update);
  if (place.task == nullptr) return;
  workload_.CompleteTask(*place.executor, update.stream.task_id);
  CompleteIfOver(*place.executor);
}

}  // namespace quorate::agent
