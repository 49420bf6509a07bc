#include "scenarios/agent/task_outcomes.h"

#include <sys/wait.h>

#include "absl/strings/str_cat.h"
#include "core/protocol/api/task_state.h"

namespace quorate::scenarios {

using mesos::v1::TaskStatus;

TaskOutcomes::TaskOutcomes(sim::AgentWorld& agent)
    : agent_(agent), world_(agent.world) {
  sim::HostContainers& containers = agent.agent_host.containers();
  containers.on_command = [this](const io::ContainerSpec& spec) {
    const std::string& id = spec.environment.at("MESOS_EXECUTOR_ID");
    task_of_container_[spec.id] = id;
    if (tasks_.at(id).started) world_.Fail(id + " was started twice");
    tasks_.at(id).started = world_.now();
  };
  containers.on_command_ended = [this](const std::string& id,
                                       std::optional<int> wait_status) {
    OnEnded(task_of_container_.at(id), wait_status);
  };
}

TaskOutcomes::~TaskOutcomes() {
  agent_.agent_host.containers().on_command = nullptr;
  agent_.agent_host.containers().on_command_ended = nullptr;
}

void TaskOutcomes::OnLaunch(const std::string& id, io::Duration limit) {
  tasks_[id].limit = limit;
}

void TaskOutcomes::OnReboot() {
  ReadUpdates();
  for (auto& [id, task] : tasks_) task.saw_reboot |= !task.end;
}

void TaskOutcomes::OnFullDisk() {
  ReadUpdates();
  for (auto& [id, task] : tasks_) task.saw_full_disk |= !task.end;
}

void TaskOutcomes::OnUnattended(io::Duration time) {
  for (auto& [id, task] : tasks_) task.unattended += time;
}

void TaskOutcomes::OnEnded(const std::string& id,
                           std::optional<int> wait_status) {
  // The signal may be lost in a crash, and SIGKILL follows after three seconds.
  constexpr io::Duration kTimeToKill = std::chrono::seconds(5);
  Task& task = tasks_.at(id);
  task.wait_status = wait_status;
  const io::Duration age = world_.now() - *task.started;
  if (wait_status && WIFSIGNALED(*wait_status) && age < task.limit) {
    world_.Fail(id + " was killed before its time limit");
  }
  // A full disk keeps the progress of a task from being recorded.
  if (age > task.limit + task.unattended + kTimeToKill && !task.saw_full_disk) {
    world_.Fail(id + " has outlived its time limit");
  }
}

void TaskOutcomes::ReadUpdates() {
  while (updates_read_ < agent_.script.updates.size()) {
    const TaskStatus& status = agent_.script.updates[updates_read_++];
    const std::string& id = status.task_id().value();
    Task& task = tasks_.at(id);
    if (task.end || !task.states.insert(status.state()).second) {
      world_.Fail(absl::StrCat("the agent has forgotten an update of ", id,
                               ", and reports ",
                               TaskState_Name(status.state())));
    }
    if (api::IsTerminal(status.state())) task.end = status;
  }
}

bool TaskOutcomes::IsTrue(const Task& task, const TaskStatus& end) {
  if (end.state() == mesos::v1::TASK_GONE) return task.saw_reboot;
  if (end.state() == mesos::v1::TASK_DROPPED)
    return task.saw_full_disk && !task.started;
  if (!task.wait_status) return false;
  if (task.wait_status == 0) return end.state() == mesos::v1::TASK_FINISHED;
  if (WIFSIGNALED(*task.wait_status)) {
    return end.reason() == TaskStatus::REASON_MAX_COMPLETION_TIME_REACHED ||
           (task.saw_full_disk && end.state() != mesos::v1::TASK_FINISHED);
  }
  return end.state() == mesos::v1::TASK_FAILED && !end.has_reason() &&
         end.message() == absl::StrCat("Command exited with status ",
                                       WEXITSTATUS(*task.wait_status));
}

void TaskOutcomes::Verify() {
  ReadUpdates();
  for (const auto& [id, task] : tasks_) {
    // A launch that never became durable is the master's to reconcile.
    if (!task.started && task.states.empty()) continue;
    if (!task.end) return world_.Fail("no end was reported for " + id);
    if (IsTrue(task, *task.end)) continue;
    return world_.Fail(absl::StrCat(id, " is wrongly reported as ",
                                    TaskState_Name(task.end->state()), ": ",
                                    task.end->message()));
  }
}

}  // namespace quorate::scenarios
