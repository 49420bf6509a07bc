#include "core/agent/state/listing.h"

namespace quorate::agent {
namespace {

using mesos::v1::TaskInfo;

constexpr size_t kMaxBytesWithStatuses = wire::kMaxFrameBytes / 4;
// The room for a task's ids and state, beside its TaskInfo and statuses.
constexpr size_t kMaxStateBytes = 1024;

TaskInfo WhatMastersRead(const TaskInfo& task) {
  TaskInfo listed;
  listed.set_name(task.name());
  *listed.mutable_task_id() = task.task_id();
  *listed.mutable_agent_id() = task.agent_id();
  *listed.mutable_resources() = task.resources();
  if (task.has_executor()) {
    *listed.mutable_executor()->mutable_executor_id() =
        task.executor().executor_id();
  }
  const mesos::v1::CommandInfo& command =
      task.has_command() ? task.command() : task.executor().command();
  if (command.has_user()) listed.mutable_command()->set_user(command.user());
  if (task.has_labels()) *listed.mutable_labels() = task.labels();
  if (task.has_discovery()) *listed.mutable_discovery() = task.discovery();
  if (task.has_container()) *listed.mutable_container() = task.container();
  if (task.has_health_check()) {
    *listed.mutable_health_check() = task.health_check();
  }
  if (task.has_kill_policy()) {
    *listed.mutable_kill_policy() = task.kill_policy();
  }
  *listed.mutable_limits() = task.limits();
  return listed;
}

wire::AgentTask ToWire(const Executor& executor, const Task& task) {
  wire::AgentTask message;
  message.mutable_framework_id()->set_value(executor.run->framework_id);
  *message.mutable_task_info() = WhatMastersRead(task.info);
  message.mutable_executor_id()->set_value(executor.id());
  message.set_state(task.state);
  for (const auto& status : task.statuses) *message.add_statuses() = *status;
  if (task.forwarded_state.has_value()) {
    message.set_status_update_state(*task.forwarded_state);
    message.set_status_update_uuid(task.forwarded_uuid);
  }
  *message.mutable_launch() = task.launch;
  return message;
}

// `room` is the number of bytes available for tasks with their statuses.
void Write(const Workload& workload, const Listing::IsOver& is_over,
           size_t room, wire::ReregisterAgent* message) {
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    // The master expects no report about a framework that is shutting down.
    if (framework->terminating || framework->executors.empty()) continue;
    *message->add_frameworks() = framework->info;
    for (const auto& [executor_id, executor] : framework->executors) {
      for (const auto& [task_id, task] : executor->tasks) {
        if (is_over(*executor, task)) continue;
        wire::AgentTask& listed = *message->add_tasks();
        listed = ToWire(*executor, task);
        const size_t bytes = listed.ByteSizeLong();
        if (bytes > room) {
          listed.clear_statuses();
        } else {
          room -= bytes;
        }
      }
      if (executor->generated ||
          executor->state == Executor::State::kTerminated) {
        continue;
      }
      auto& entry = *message->add_executors();
      *entry.mutable_framework_id() = framework->info.id();
      *entry.mutable_executor_info() = executor->info;
    }
  }
}

}  // namespace

void Listing::Write(const Workload& workload, const IsOver& is_over,
                    wire::ReregisterAgent* message) {
  agent::Write(workload, is_over, kMaxBytesWithStatuses, message);
}

bool Listing::Admit(const Workload& workload,
                    const mesos::v1::FrameworkInfo& framework,
                    const TaskInfo& task) {
  // The task's command and check are measured too, which is cheaper than
  // leaving them out.
  const size_t more = framework.ByteSizeLong() + task.ByteSizeLong() -
                      task.data().size() + kMaxStateBytes;
  if (bytes_ + more > kMaxListedBytes) {
    const auto none_is_over = [](const auto&...) { return false; };
    wire::ReregisterAgent message;
    agent::Write(workload, none_is_over, 0, &message);
    bytes_ = message.ByteSizeLong();
  }
  if (bytes_ + more > kMaxListedBytes) return false;
  bytes_ += more;
  return true;
}

}  // namespace quorate::agent
