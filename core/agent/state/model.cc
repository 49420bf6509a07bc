#include "core/agent/state/model.h"

#include <utility>

#include "core/protocol/api/task_state.h"

namespace quorate::agent {

using mesos::v1::TaskStatus;

mesos::v1::TaskState DroppedState(const mesos::v1::FrameworkInfo& framework) {
  using Capability = mesos::v1::FrameworkInfo::Capability;
  for (const Capability& capability : framework.capabilities()) {
    if (capability.type() == Capability::PARTITION_AWARE) {
      return mesos::v1::TASK_DROPPED;
    }
  }
  return mesos::v1::TASK_LOST;
}

void Task::Add(std::shared_ptr<const TaskStatus> status) {
  state = status->state();
  if (api::IsTerminal(state)) {
    phase = Phase::kTerminated;
    kill_deadline.Cancel();
  }
  const bool repeated = !statuses.empty() && statuses.back()->state() == state;
  if (repeated) statuses.pop_back();
  if (statuses.size() >= kMaxStatuses) statuses.erase(statuses.begin());
  if (status->has_data()) {
    // Payload for the framework, of any size; it is not ours to show.
    auto shown = std::make_shared<TaskStatus>(*status);
    shown->clear_data();
    status = std::move(shown);
  }
  statuses.push_back(std::move(status));
}

bool Executor::HasLiveTasks() const {
  for (const auto& [id, task] : tasks) {
    if (task.phase != Task::Phase::kTerminated) return true;
  }
  return false;
}

bool Executor::HasHad(const std::string& task_id) const {
  if (tasks.count(task_id) > 0) return true;
  for (const Task& task : completed) {
    if (task.id() == task_id) return true;
  }
  return false;
}

Resources Executor::Used() const {
  Resources used;
  if (state == State::kTerminated) return used;
  const auto add = [&used](const Resources::Protos& protos) {
    // Validated when they arrived.
    auto resources = Resources::FromProto(protos);
    if (resources.ok()) used += *resources;
  };
  add(info.resources());
  for (const auto& [id, task] : tasks) {
    if (task.phase != Task::Phase::kTerminated) add(task.info.resources());
  }
  return used;
}

Framework* Workload::FindFramework(const std::string& id) const {
  const auto it = frameworks_.find(id);
  return it == frameworks_.end() ? nullptr : it->second.get();
}

Executor* Workload::FindExecutor(const std::string& framework_id,
                                 const std::string& executor_id) const {
  const Framework* framework = FindFramework(framework_id);
  if (framework == nullptr) return nullptr;
  const auto it = framework->executors.find(executor_id);
  return it == framework->executors.end() ? nullptr : it->second.get();
}

Executor* Workload::FindRun(const Run& run) const {
  Executor* executor = FindExecutor(run.framework_id, run.executor_id);
  if (executor == nullptr) return nullptr;
  const bool same = executor->run->container_id == run.container_id;
  return same ? executor : nullptr;
}

Workload::Place Workload::FindTask(const std::string& framework_id,
                                   const std::string& task_id) const {
  Place place;
  place.framework = FindFramework(framework_id);
  if (place.framework == nullptr) return place;
  const auto find_in = [&](Executor& executor) {
    const auto it = executor.tasks.find(task_id);
    if (it == executor.tasks.end()) return false;
    place.executor = &executor;
    place.task = &it->second;
    return true;
  };
  // The executor of a command task has the task's id.
  const auto& executors = place.framework->executors;
  const auto own = executors.find(task_id);
  if (own != executors.end() && find_in(*own->second)) return place;
  for (const auto& [id, executor] : executors) {
    if (find_in(*executor)) break;
  }
  return place;
}

Framework& Workload::AddFramework(mesos::v1::FrameworkInfo info) {
  const std::string& id = info.id().value();
  std::unique_ptr<Framework>& framework = frameworks_[id];
  for (auto it = completed_.begin();
       framework == nullptr && it != completed_.end(); ++it) {
    if ((*it)->id() != id) continue;
    framework = std::move(*it);
    framework->terminating = false;
    completed_.erase(it);
    break;
  }
  if (framework == nullptr) framework = std::make_unique<Framework>();
  framework->info = std::move(info);
  return *framework;
}

void Workload::CompleteTask(Executor& executor, const std::string& task_id) {
  auto node = executor.tasks.extract(task_id);
  if (node.empty()) return;
  executor.completed.push_back(std::move(node.mapped()));
  if (executor.completed.size() > kMaxCompletedTasks) {
    executor.completed.pop_front();
  }
}

std::unique_ptr<Executor> Workload::CompleteExecutor(
    Framework& framework, const std::string& executor_id) {
  auto node = framework.executors.extract(executor_id);
  if (node.empty()) return nullptr;
  framework.completed.push_back(std::move(node.mapped()));
  if (framework.completed.size() <= kMaxCompletedExecutors) return nullptr;
  std::unique_ptr<Executor> forgotten = std::move(framework.completed.front());
  framework.completed.pop_front();
  return forgotten;
}

std::unique_ptr<Framework> Workload::CompleteFramework(const std::string& id) {
  auto node = frameworks_.extract(id);
  if (node.empty()) return nullptr;
  completed_.push_back(std::move(node.mapped()));
  if (completed_.size() <= kMaxCompletedFrameworks) return nullptr;
  std::unique_ptr<Framework> forgotten = std::move(completed_.front());
  completed_.pop_front();
  return forgotten;
}

Resources Workload::Used() const {
  Resources used;
  for (const auto& [id, framework] : frameworks_) {
    for (const auto& [executor_id, executor] : framework->executors) {
      used += executor->Used();
    }
  }
  used.Unallocate();
  return used;
}

std::set<std::string> Workload::Containers() const {
  std::set<std::string> ids;
  const auto add = [&ids](const Framework& framework) {
    for (const auto& [id, executor] : framework.executors) {
      ids.insert(executor->run->container_id);
    }
    for (const auto& executor : framework.completed) {
      ids.insert(executor->run->container_id);
    }
  };
  for (const auto& [id, framework] : frameworks_) add(*framework);
  for (const auto& framework : completed_) add(*framework);
  return ids;
}

Executor::Cause FullDiskCause(absl::string_view shortage) {
  return {.reason = TaskStatus::REASON_CONTAINER_LAUNCH_FAILED,
          .message = "The agent's disk is full: " + std::string(shortage),
          .state = mesos::v1::TASK_DROPPED};
}

absl::string_view StateName(Executor::State state) {
  switch (state) {
    case Executor::State::kRegistering:
      return "registering";
    case Executor::State::kRunning:
      return "running";
    case Executor::State::kTerminating:
      return "terminating";
    case Executor::State::kTerminated:
      return "terminated";
  }
  return "";
}

mesos::v1::Task ToApi(const Executor& executor, const Task& task) {
  mesos::v1::Task message;
  const mesos::v1::TaskInfo& info = task.info;
  message.set_name(info.name());
  *message.mutable_task_id() = info.task_id();
  message.mutable_framework_id()->set_value(executor.run->framework_id);
  if (!executor.generated) {
    message.mutable_executor_id()->set_value(executor.id());
  }
  *message.mutable_agent_id() = info.agent_id();
  message.set_state(task.state);
  *message.mutable_resources() = info.resources();
  for (const auto& status : task.statuses) *message.add_statuses() = *status;
  if (task.forwarded_state.has_value()) {
    message.set_status_update_state(*task.forwarded_state);
    message.set_status_update_uuid(task.forwarded_uuid);
  }
  if (info.has_labels()) *message.mutable_labels() = info.labels();
  if (info.has_discovery()) *message.mutable_discovery() = info.discovery();
  if (info.has_container()) *message.mutable_container() = info.container();
  if (info.has_health_check()) {
    *message.mutable_health_check() = info.health_check();
  }
  if (info.has_kill_policy()) {
    *message.mutable_kill_policy() = info.kill_policy();
  }
  if (!executor.user.empty()) message.set_user(executor.user);
  *message.mutable_limits() = info.limits();
  return message;
}

}  // namespace quorate::agent
