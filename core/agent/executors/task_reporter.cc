#include "core/agent/executors/task_reporter.h"

#include <glog/logging.h>

#include <functional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/agent/executors/executor_events.h"
#include "core/agent/executors/resize.h"
#include "core/base/logging.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/api/task_state.h"
#include "core/protocol/launch_spec/unfit_host.h"

namespace quorate::agent {

using mesos::v1::FrameworkInfo;
using mesos::v1::TaskStatus;

namespace {

// Gives `container` the named networks that the task has last reported. The
// containerizer does not know them before its recovery, after a failed read of
// their record, or after the container's end.
void AddReportedNetworks(const Task& task,
                         mesos::v1::ContainerStatus& container) {
  for (const auto& status : task.statuses) {
    const auto& networks = status->container_status().network_infos();
    if (!networks.empty() && networks[0].has_name())
      *container.mutable_network_infos() = networks;
  }
}

}  // namespace

TaskReporter::TaskReporter(Context context, Store& store,
                           UpdateObserver* observer)
    : context_(std::move(context)),
      clock_(context_.environment.clock()),
      valid_updates_(context_.metrics.AddCounter("slave/valid_status_updates")),
      invalid_updates_(
          context_.metrics.AddCounter("slave/invalid_status_updates")),
      updates_(context_.environment, store, this, observer) {
  context_.containerizer.set_on_progress(
      std::bind_front(&TaskReporter::OnLaunchProgress, this));
}

absl::Status TaskReporter::Update(Executor& executor, TaskStatus status) {
  const StatusUpdates::Stream stream = {executor.run->framework_id,
                                        status.task_id().value()};
  const auto it = executor.tasks.find(stream.task_id);
  const bool known = updates_.Knows(stream, status.uuid());
  if (it == executor.tasks.end() || it->second.phase == Task::Phase::kQueued ||
      (it->second.phase == Task::Phase::kTerminated && !known) ||
      updates_.IsOfFormer(status.uuid()) ||
      context_.workload.FindFramework(stream.framework_id)->terminating) {
    // The framework no longer waits for this update. A task that was found is
    // only kept until the acknowledgement of its end is durable, or is a newer
    // task with the same id.
    SendAcknowledged(executor, status);
    return absl::OkStatus();
  }
  status.mutable_agent_id()->set_value(context_.agent_id);
  status.mutable_executor_id()->set_value(executor.id());
  if (!status.has_timestamp()) {
    status.set_timestamp(io::ToUnixSeconds(clock_.WallNow()));
  }
  AddContainerStatus(executor, &status);
  if (!known) {
    AddLimitation(executor, &status);
    Amend(executor, &status);
  }
  const mesos::v1::TaskState state = status.state();
  const auto shared = std::make_shared<const TaskStatus>(std::move(status));
  // The task changes first: without a checkpoint to wait for, Take forwards the
  // update at once, together with the task's latest state.
  if (!known) it->second.Add(shared);
  const absl::Status taken =
      updates_.Take(stream.framework_id, executor.id(), shared,
                    executor.checkpointed ? executor.run : nullptr);
  if (!taken.ok() || known) return taken;
  LOG_IF(INFO, LogsInfo()) << "task '" << stream.task_id << "' is "
                           << TaskState_Name(state);
  ++valid_updates_;
  if (!api::IsTerminal(state)) return absl::OkStatus();
  CountEnd(state);
  ResizeContainer(context_.containerizer, executor);
  return absl::OkStatus();
}

void TaskReporter::AddContainerStatus(const Executor& executor,
                                      TaskStatus* status) const {
  const std::string& own_id = executor.run->container_id;
  mesos::v1::ContainerStatus& container = *status->mutable_container_status();
  // An executor names the nested container in which the task runs.
  const Launch* launch = nullptr;
  if (container.container_id().parent().value() == own_id) {
    launch = context_.containerizer.Find(
        absl::StrCat(own_id, ".", container.container_id().value()));
  } else {
    container.clear_container_id();
    container.mutable_container_id()->set_value(own_id);
  }
  if (launch == nullptr) launch = context_.containerizer.Find(own_id);
  const auto add_label = [status](const char* key, const std::string& value) {
    if (value.empty()) return;
    mesos::v1::Label& label = *status->mutable_labels()->add_labels();
    label.set_key(key);
    label.set_value(value);
  };
  if (launch != nullptr) {
    add_label("QUORATE_IMAGE_DIGEST", launch->image_digest);
    add_label("QUORATE_UNMOUNTED_VOLUMES", launch->unmounted_volumes);
  }
  if (status->reason() == TaskStatus::REASON_CONTAINER_LAUNCH_FAILED)
    add_label(launch_spec::kUnfitHostLabel,
              context_.containerizer.WasUnfitFor(own_id) ? "true" : "false");
  if (executor.pid > 0) {
    container.set_executor_pid(static_cast<uint32_t>(executor.pid));
  }
  for (; launch != nullptr && container.network_infos_size() == 0;
       launch = launch->parent) {
    *container.mutable_network_infos() = launch->status.network_infos();
  }
  if (container.network_infos_size() > 0) return;
  AddReportedNetworks(executor.tasks.at(status->task_id().value()), container);
  if (container.network_infos_size() > 0) return;
  auto& address = *container.add_network_infos()->add_ip_addresses();
  address.set_protocol(mesos::v1::NetworkInfo::IPv4);
  address.set_ip_address(context_.self.ip);
}

// An executor that outlives its task sees only a signal, or even a success if a
// shell ignored the death of its child.
void TaskReporter::AddLimitation(const Executor& executor, TaskStatus* status) {
  if (status->state() != mesos::v1::TASK_FAILED &&
      status->state() != mesos::v1::TASK_FINISHED) {
    return;
  }
  const std::optional<Termination> exceeded =
      context_.containerizer.Limitation(executor.run->container_id);
  if (!exceeded.has_value()) return;
  status->set_state(mesos::v1::TASK_FAILED);
  status->set_reason(*exceeded->reason);
  status->set_message(exceeded->message);
  *status->mutable_limitation() = *exceeded->limitation;
}

void TaskReporter::Amend(const Executor& executor, TaskStatus* status) const {
  if (context_.amend == nullptr) return;
  context_.amend(*context_.workload.FindFramework(executor.run->framework_id),
                 status);
}

std::shared_ptr<TaskStatus> TaskReporter::MakeStatus(
    const std::string& task_id, const TaskOutcome& outcome) {
  auto status = std::make_shared<TaskStatus>();
  status->mutable_task_id()->set_value(task_id);
  status->set_state(outcome.state);
  status->set_message(outcome.message);
  status->set_source(TaskStatus::SOURCE_AGENT);
  if (outcome.limitation) *status->mutable_limitation() = *outcome.limitation;
  status->set_reason(outcome.reason);
  status->mutable_agent_id()->set_value(context_.agent_id);
  status->set_timestamp(io::ToUnixSeconds(clock_.WallNow()));
  status->set_uuid(context_.environment.random().UuidBytes());
  return status;
}

void TaskReporter::Report(Executor& executor, Task& task,
                          const TaskOutcome& outcome) {
  const std::shared_ptr<TaskStatus> status = MakeStatus(task.id(), outcome);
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

void TaskReporter::OnLaunchProgress(const std::string& container_id,
                                    const std::string& message) {
  const std::vector<std::string> ids =
      absl::StrSplit(container_id, absl::MaxSplits('.', 1));
  for (const auto& [framework_id, framework] : context_.workload.frameworks()) {
    if (framework->terminating) continue;
    for (const auto& [executor_id, executor] : framework->executors) {
      if (executor->run->container_id != ids.front()) continue;
      for (auto& [task_id, task] : executor->tasks) {
        if (task.state != mesos::v1::TASK_STARTING) continue;
        const auto& container = task.statuses.back()->container_status();
        if (container.container_id().value() == ids.back()) {
          return ReportProgress(*executor, task, message);
        }
      }
    }
  }
}

void TaskReporter::ReportProgress(Executor& executor, Task& task,
                                  const std::string& message) {
  const std::string& framework_id = executor.run->framework_id;
  if (task.statuses.back()->message() == message ||
      updates_.HasPending({framework_id, task.id()})) {
    return;
  }
  const auto status = std::make_shared<TaskStatus>(*task.statuses.back());
  status->set_message(message);
  status->set_source(TaskStatus::SOURCE_AGENT);
  status->set_timestamp(io::ToUnixSeconds(clock_.WallNow()));
  status->set_uuid(context_.environment.random().UuidBytes());
  task.Add(status);
  const absl::Status taken =
      updates_.Take(framework_id, executor.id(), status,
                    executor.checkpointed ? executor.run : nullptr);
  CHECK(taken.ok()) << taken;  // The stream was empty.
}

void TaskReporter::ReportUnknown(const FrameworkInfo& framework,
                                 const std::string& task_id,
                                 const TaskOutcome& outcome) {
  LOG(INFO) << "task '" << task_id << "': " << TaskState_Name(outcome.state)
            << ", " << outcome.message;
  const absl::Status taken = updates_.Take(
      framework.id().value(), "", MakeStatus(task_id, outcome), nullptr);
  CHECK(taken.ok()) << taken;
}

void TaskReporter::MarkKilled(Task& task) {
  auto status = std::make_shared<TaskStatus>();
  *status->mutable_task_id() = task.info.task_id();
  status->set_state(mesos::v1::TASK_KILLED);
  status->set_reason(TaskStatus::REASON_FRAMEWORK_REMOVED);
  status->set_source(TaskStatus::SOURCE_AGENT);
  status->set_timestamp(io::ToUnixSeconds(clock_.WallNow()));
  task.Add(std::move(status));
  CountEnd(task.state);
}

void TaskReporter::CountEnd(mesos::v1::TaskState state) {
  // For example, TASK_FINISHED counts in slave/tasks_finished.
  ++context_.metrics.AddCounter(absl::StrCat(
      "slave/tasks", absl::AsciiStrToLower(TaskState_Name(state).substr(4))));
}

void TaskReporter::Reconcile(const wire::ReconcileTasks& message) {
  const FrameworkInfo& framework = message.framework_info();
  for (const auto& task_id : message.task_ids()) {
    const Workload::Place place =
        context_.workload.FindTask(framework.id().value(), task_id.value());
    // The master learns of a task that is here through its status updates.
    if (place.task != nullptr &&
        !IsAcknowledged(*place.executor, *place.task)) {
      continue;
    }
    ReportUnknown(framework, task_id.value(),
                  {DroppedState(framework), TaskStatus::REASON_RECONCILIATION,
                   "Task is unknown to the agent"});
  }
}

bool TaskReporter::IsAcknowledged(const Executor& executor,
                                  const Task& task) const {
  return task.phase == Task::Phase::kTerminated &&
         !updates_.Knows({executor.run->framework_id, task.id()},
                         task.statuses.back()->uuid());
}

void TaskReporter::OnAccepted(const StatusUpdates::Update& update) {
  // No executor waits for the acknowledgement of the agent's own updates.
  if (update.status->source() == TaskStatus::SOURCE_AGENT) return;
  Executor* executor = context_.workload.FindExecutor(
      update.stream.framework_id, update.executor_id);
  if (executor != nullptr) SendAcknowledged(*executor, *update.status);
}

Workload::Place TaskReporter::PlaceOf(
    const StatusUpdates::Update& update) const {
  Workload::Place place = context_.workload.FindTask(update.stream.framework_id,
                                                     update.stream.task_id);
  if (update.executor_id.empty()) place.task = nullptr;
  return place;
}

void TaskReporter::OnForward(const StatusUpdates::Update& update) {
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
  context_.master.Send(*message);
}

void TaskReporter::OnFinished(const StatusUpdates::Update& update) {
  const Workload::Place place = PlaceOf(update);
  if (place.task == nullptr) return;
  context_.workload.CompleteTask(*place.executor, update.stream.task_id);
  context_.on_task_completed(*place.executor);
}

}  // namespace quorate::agent
