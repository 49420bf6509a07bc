// What executors say, and what they are told.

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/containerizer/persistent_volumes.h"
#include "core/agent/executors/executors.h"
#include "core/agent/executors/launching.h"
#include "core/api/local_message.h"
#include "core/api/media.h"
#include "core/base/logging.h"
#include "core/http/recordio.h"

namespace quorate::agent {
namespace {

using mesos::v1::TaskStatus;
using mesos::v1::executor::Call;

constexpr io::Duration kHeartbeatInterval = std::chrono::minutes(30);
// An executor that does not read: its stream is cut, and it may subscribe
// again.
constexpr size_t kMaxStreamBytes = 64 << 20;
// A subscription may be older than the one that it replaces, when a connection
// was slow: the executor comes back within that time.
constexpr io::Duration kStaleSubscription = std::chrono::seconds(5);

}  // namespace

void Executors::Subscribe(Executor& executor, const Call::Subscribe& call,
                          api::MediaType media,
                          std::unique_ptr<http::Stream> stream) {
  executor.media = media;
  executor.stream = std::move(stream);
  executor.stream->OnClosed([&executor] {
    LOG_IF(INFO, LogsInfo())
        << "executor '" << executor.id() << "' closed its subscription";
    executor.stream.reset();
  });
  LOG_IF(INFO, LogsInfo()) << "executor '" << executor.id() << "' of framework "
                           << executor.run->framework_id << " subscribed";
  if (executor.state == Executor::State::kTerminating) {
    Event event;
    event.set_type(Event::SHUTDOWN);
    return Send(executor, event);
  }
  if (executor.state == Executor::State::kRegistering) {
    executor.state = Executor::State::kRunning;
    executor.deadline.Cancel();
  }
  api::LocalMessage<Event> local;
  Event& event = *local;
  event.set_type(Event::SUBSCRIBED);
  Event::Subscribed& subscribed = *event.mutable_subscribed();
  subscribed.unsafe_arena_set_allocated_executor_info(
      api::Borrow(executor.info));
  subscribed.unsafe_arena_set_allocated_framework_info(
      api::Borrow(workload_.FindFramework(executor.run->framework_id)->info));
  subscribed.unsafe_arena_set_allocated_agent_info(
      api::Borrow(context_.agent_info));
  subscribed.mutable_container_id()->set_value(executor.run->container_id);
  Send(executor, event);
  SendHeartbeats(executor);
  AdoptTasks(executor, call);
  for (const Call::Update& update : call.unacknowledged_updates()) {
    const absl::Status taken = Update(executor, update.status());
    if (!taken.ok()) LOG(WARNING) << taken;
  }
  CompareTasks(executor, call);
  SendQueued(executor);
}

// Those that it has and the agent has forgotten. Their updates come with them:
// one may have ended since.
void Executors::AdoptTasks(Executor& executor, const Call::Subscribe& call) {
  const Framework& framework =
      *workload_.FindFramework(executor.run->framework_id);
  for (const mesos::v1::TaskInfo& info : call.unacknowledged_tasks()) {
    const std::string& task_id = info.task_id().value();
    if (!ValidateId(task_id).ok() || executor.HasHad(task_id)) continue;
    const auto refuse = [&](const char* reason) {
      LOG(ERROR) << "killing task '" << task_id << "': " << reason;
      Task stranger;
      stranger.info = info;
      SendKill(executor, stranger, {});
    };
    if (workload_.FindTask(framework.id(), task_id).task != nullptr) {
      refuse("the framework has launched it again, with another executor");
    } else if (!listing_.Admit(workload_, framework.info, info)) {
      refuse(
          "the agent's tasks would exceed the size limit of a registration "
          "message");
    } else {
      Task& task = executor.tasks[task_id];
      task.info = info;
      task.phase = Task::Phase::kLaunched;
    }
  }
}

void Executors::CompareTasks(Executor& executor, const Call::Subscribe& call) {
  std::set<std::string> listed;
  for (const mesos::v1::TaskInfo& info : call.unacknowledged_tasks()) {
    listed.insert(info.task_id().value());
  }
  bool any_missing = false;
  for (auto& [task_id, task] : executor.tasks) {
    if (task.phase != Task::Phase::kLaunched) continue;
    task.missing = task.statuses.empty() && listed.count(task_id) == 0;
    any_missing |= task.missing;
    if (!task.missing && task.kill.has_value()) {
      SendKill(executor, task, *task.kill);
    }
  }
  executor.comparison.Cancel();
  if (!any_missing) return DropLost(executor);
  executor.comparison = clock_.RunAfter(
      kStaleSubscription, [this, &executor] { DropLost(executor); });
}

// Tasks that were on their way to the executor when its stream broke. Without
// any other a built-in executor has nothing to do.
void Executors::DropLost(Executor& executor) {
  // One that has left comes back, and is compared again.
  if (executor.state != Executor::State::kRunning ||
      executor.stream == nullptr) {
    return;
  }
  const Framework& framework =
      *workload_.FindFramework(executor.run->framework_id);
  for (auto& [task_id, task] : executor.tasks) {
    if (!std::exchange(task.missing, false)) continue;
    if (task.statuses.empty()) {
      Report(executor, task,
             {DroppedState(framework.info), TaskStatus::REASON_AGENT_RESTARTED,
              "Task was lost on its way to the executor"});
    } else if (task.phase == Task::Phase::kLaunched && task.kill.has_value()) {
      SendKill(executor, task, *task.kill);
    }
  }
  if (IsBuiltIn(executor) && !executor.HasLiveTasks()) ShutDown(executor);
}

absl::Status Executors::Update(Executor& executor, TaskStatus status) {
  const StatusUpdates::Stream stream = {executor.run->framework_id,
                                        status.task_id().value()};
  const auto it = executor.tasks.find(stream.task_id);
  const bool known = updates_.Knows(stream, status.uuid());
  if (it == executor.tasks.end() || it->second.phase == Task::Phase::kQueued ||
      (it->second.phase == Task::Phase::kTerminated && !known) ||
      updates_.IsOfFormer(status.uuid()) ||
      workload_.FindFramework(stream.framework_id)->terminating) {
    // Nobody waits for it any more. The task may only be there until the
    // acknowledgement of its end is durable, or be another one that has the id
    // since.
    SendAccepted(executor, status);
    return absl::OkStatus();
  }
  status.mutable_agent_id()->set_value(agent_id_);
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
  // First the task: without a checkpoint to wait for, the update is forwarded
  // from within Take, together with the task's latest state.
  if (!known) it->second.Add(shared);
  const absl::Status taken =
      updates_.Take(stream.framework_id, executor.id(), shared,
                    executor.checkpointed ? executor.run : nullptr);
  if (!taken.ok() || known) return taken;
  LOG_IF(INFO, LogsInfo()) << "task '" << stream.task_id << "' is "
                           << TaskState_Name(state);
  ++valid_updates_;
  if (!IsTerminal(state)) return absl::OkStatus();
  CountEnd(state);
  Resize(executor);
  return absl::OkStatus();
}

void Executors::AddContainerStatus(const Executor& executor,
                                   TaskStatus* status) const {
  const std::string& own_id = executor.run->container_id;
  mesos::v1::ContainerStatus& container = *status->mutable_container_status();
  // An executor names the nested container in which the task runs.
  const agent::Launch* launch = nullptr;
  if (container.container_id().parent().value() == own_id) {
    launch = context_.containerizer.Find(
        absl::StrCat(own_id, ".", container.container_id().value()));
  } else {
    container.clear_container_id();
    container.mutable_container_id()->set_value(own_id);
  }
  if (launch == nullptr) launch = context_.containerizer.Find(own_id);
  if (executor.pid > 0) {
    container.set_executor_pid(static_cast<uint32_t>(executor.pid));
  }
  for (; launch != nullptr && container.network_infos_size() == 0;
       launch = launch->parent) {
    *container.mutable_network_infos() = launch->status.network_infos();
  }
  if (container.network_infos_size() > 0) return;
  auto& address = *container.add_network_infos()->add_ip_addresses();
  address.set_protocol(mesos::v1::NetworkInfo::IPv4);
  address.set_ip_address(self_.ip);
}

// An executor that outlives its task sees only a signal, or even a success if a
// shell ignored the death of its child.
void Executors::AddLimitation(const Executor& executor, TaskStatus* status) {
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

void Executors::ForwardMessage(const Executor& executor,
                               const std::string& data) {
  wire::AgentMessage message;
  wire::FrameworkMessage& forwarded = *message.mutable_executor_message();
  forwarded.mutable_framework_id()->set_value(executor.run->framework_id);
  forwarded.mutable_executor_id()->set_value(executor.id());
  forwarded.set_data(data);
  ++(master_listens_ ? valid_messages_ : invalid_messages_);
  context_.send(message);
}

// -----------------------------------------------------------------------------
// What they are told

void Executors::Send(Executor& executor, const Event& event) {
  if (executor.stream == nullptr) return;
  executor.stream->Write(
      http::EncodeRecord(api::SerializeBody(executor.media, event)));
  if (executor.stream->queued_bytes() <= kMaxStreamBytes) return;
  LOG(WARNING) << "executor '" << executor.id()
               << "' does not read its events; closing its subscription";
  executor.stream.reset();
}

std::vector<QueueSize> Executors::queues() const {
  size_t unread = 0;
  size_t executors_of_one = 0;
  for (const auto& [framework_id, framework] : workload_.frameworks()) {
    executors_of_one = std::max(executors_of_one, framework->completed.size());
    for (const auto& [id, executor] : framework->executors) {
      if (executor->stream == nullptr) continue;
      unread = std::max(unread, executor->stream->queued_bytes());
    }
  }
  std::vector<QueueSize> queues = updates_.queues();
  queues.push_back({"unread events", unread, kMaxStreamBytes, true});
  queues.push_back(
      {"completed executors", executors_of_one, kMaxCompletedExecutors, true});
  queues.push_back({"completed frameworks", workload_.completed().size(),
                    kMaxCompletedFrameworks, true});
  return queues;
}

void Executors::SendAccepted(Executor& executor, const TaskStatus& status) {
  Event event;
  event.set_type(Event::ACKNOWLEDGED);
  *event.mutable_acknowledged()->mutable_task_id() = status.task_id();
  event.mutable_acknowledged()->set_uuid(status.uuid());
  Send(executor, event);
}

void Executors::SendQueued(Executor& executor) {
  while (executor.state == Executor::State::kRunning &&
         executor.stream != nullptr && !executor.queue.empty()) {
    const Task& first = executor.tasks.at(executor.queue.front());
    const uint32_t group_size = first.launch.group_size();
    const std::vector<std::string> ids = QueuedGroupOf(executor, first);
    const auto is_durable = [&](const std::string& id) {
      return executor.tasks.at(id).durable;
    };
    if (ids.size() < group_size || !std::ranges::all_of(ids, is_durable))
      return;
    // A custom executor launches the containers of a group itself.
    if (group_size == 0 && !AttachVolumes(executor, first)) return;
    api::LocalMessage<Event> local;
    Event& event = *local;
    event.set_type(group_size > 0 ? Event::LAUNCH_GROUP : Event::LAUNCH);
    for (const std::string& id : ids) {
      Task& task = executor.tasks.at(id);
      executor.queue.pop_front();
      task.phase = Task::Phase::kLaunched;
      if (group_size > 0) {
        *event.mutable_launch_group()->mutable_task_group()->add_tasks() =
            task.info;
      } else {
        event.mutable_launch()->unsafe_arena_set_allocated_task(
            api::Borrow(task.info));
      }
    }
    Send(executor, event);
  }
}

bool Executors::AttachVolumes(Executor& executor, const Task& task) {
  if (IsBuiltIn(executor) || task.has_volumes_attached ||
      std::ranges::none_of(task.info.resources(), IsPersistentVolume)) {
    return true;
  }
  if (std::exchange(executor.attaching_volumes, true)) return false;
  std::vector<mesos::v1::Resource> volumes = SandboxVolumes(executor);
  AppendVolumes(task.info.resources(), &volumes);
  context_.containerizer.SetVolumes(
      executor.run->container_id, std::move(volumes),
      [this, run = executor.run, id = task.id(),
       launch = task.launch.SerializeAsString()](const absl::Status& status) {
        Executor* const owner = workload_.FindRun(*run);
        if (owner == nullptr) return;
        owner->attaching_volumes = false;
        const auto it = owner->tasks.find(id);
        // It may have been killed, and its id used again.
        if (it != owner->tasks.end() &&
            it->second.phase == Task::Phase::kQueued &&
            it->second.launch.SerializeAsString() == launch) {
          it->second.has_volumes_attached = status.ok();
          if (!status.ok()) {
            KillQueued(*owner, it->second,
                       {mesos::v1::TASK_FAILED,
                        TaskStatus::REASON_CONTAINER_UPDATE_FAILED,
                        std::string(status.message())});
          }
        }
        if (Executor* const live = workload_.FindRun(*run)) SendQueued(*live);
      });
  return false;
}

void Executors::SendKill(Executor& executor, Task& task,
                         const mesos::v1::KillPolicy& policy) {
  task.kill.reset();
  if (executor.stream == nullptr) {
    task.kill = policy;
    return;
  }
  Event event;
  event.set_type(Event::KILL);
  *event.mutable_kill()->mutable_task_id() = task.info.task_id();
  if (policy.has_grace_period()) {
    *event.mutable_kill()->mutable_kill_policy() = policy;
  }
  Send(executor, event);
}

void Executors::SendHeartbeats(Executor& executor) {
  executor.heartbeat = clock_.RunAfter(kHeartbeatInterval, [this, &executor] {
    Event event;
    event.set_type(Event::HEARTBEAT);
    Send(executor, event);
    SendHeartbeats(executor);
  });
}

}  // namespace quorate::agent
