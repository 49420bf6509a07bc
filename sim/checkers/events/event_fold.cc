#include "sim/checkers/events/event_fold.h"

#include "absl/strings/str_cat.h"
#include "core/master/state/cluster.h"

namespace quorate::sim {
namespace {

using mesos::v1::master::Event;
using mesos::v1::master::Response;
using Framework = Response::GetFrameworks::Framework;

bool IsLive(mesos::v1::TaskState state) {
  return !master::IsTerminal(state) && state != mesos::v1::TASK_UNREACHABLE;
}

const std::string& IdOf(const Framework& framework) {
  return framework.framework_info().id().value();
}

std::string Describe(const Framework& framework) {
  return absl::StrCat(framework.connected() ? "connected " : "disconnected ",
                      framework.recovered() ? "recovered " : "",
                      framework.framework_info().name(), " ",
                      framework.framework_info().failover_timeout(), " ",
                      framework.reregistered_time().nanoseconds());
}

absl::Status Require(bool condition, absl::string_view otherwise) {
  return condition ? absl::OkStatus()
                   : absl::FailedPreconditionError(otherwise);
}

}  // namespace

EventFold::EventFold(const Response::GetState& snapshot) {
  for (const auto& agent : snapshot.get_agents().agents()) {
    agents_.insert(agent.agent_info().id().value());
  }
  for (const Framework& framework : snapshot.get_frameworks().frameworks()) {
    frameworks_[IdOf(framework)] = Describe(framework);
  }
  for (const auto* list : {&snapshot.get_tasks().unreachable_tasks(),
                           &snapshot.get_tasks().tasks()}) {
    for (const mesos::v1::Task& task : *list) {
      tasks_[{task.framework_id().value(), task.task_id().value(),
              task.agent_id().value()}] = task.state();
    }
  }
}

absl::Status EventFold::Apply(const Event& event) {
  switch (event.type()) {
    case Event::HEARTBEAT:
      return absl::OkStatus();
    case Event::AGENT_ADDED:
      return Require(
          agents_.insert(event.agent_added().agent().agent_info().id().value())
              .second,
          "the agent was already added");
    case Event::AGENT_REMOVED: {
      const std::string& id = event.agent_removed().agent_id().value();
      if (agents_.erase(id) == 0) return Require(false, "the agent is unknown");
      return CheckNoLiveTasks<2>(id);
    }
    case Event::FRAMEWORK_ADDED: {
      const Framework& added = event.framework_added().framework();
      return Require(frameworks_.emplace(IdOf(added), Describe(added)).second,
                     "the framework was already added");
    }
    case Event::FRAMEWORK_UPDATED: {
      const Framework& updated = event.framework_updated().framework();
      return Require(
          !frameworks_.insert_or_assign(IdOf(updated), Describe(updated))
               .second,
          "the framework is unknown");
    }
    case Event::FRAMEWORK_REMOVED: {
      const std::string& id =
          event.framework_removed().framework_info().id().value();
      if (frameworks_.erase(id) == 0) {
        return Require(false, "the framework is unknown");
      }
      return CheckNoLiveTasks<0>(id);
    }
    case Event::TASK_ADDED:
      return AddTask(event.task_added().task());
    case Event::TASK_UPDATED: {
      const Event::TaskUpdated& update = event.task_updated();
      const auto task = tasks_.find({update.framework_id().value(),
                                     update.status().task_id().value(),
                                     update.status().agent_id().value()});
      if (task == tasks_.end()) return Require(false, "the task is unknown");
      task->second = update.state();
      return absl::OkStatus();
    }
    case Event::SUBSCRIBED:
    case Event::UNKNOWN:
      break;
  }
  return Require(false, "this type cannot follow the snapshot");
}

absl::Status EventFold::AddTask(const mesos::v1::Task& task) {
  const TaskKey key = {task.framework_id().value(), task.task_id().value(),
                       task.agent_id().value()};
  if (const auto old = tasks_.find(key);
      old != tasks_.end() && IsLive(old->second)) {
    return Require(false, "the task was already added");
  }
  tasks_[key] = task.state();
  return Require(frameworks_.contains(task.framework_id().value()) &&
                     agents_.contains(task.agent_id().value()),
                 "the task's framework or agent is unknown");
}

template <int index>
absl::Status EventFold::CheckNoLiveTasks(const std::string& id) const {
  for (const auto& [key, state] : tasks_) {
    if (std::get<index>(key) != id || !IsLive(state)) continue;
    return Require(
        false, absl::StrCat("its task ", std::get<1>(key), " has not ended"));
  }
  return absl::OkStatus();
}

EventFold::Facts EventFold::facts() const {
  Facts facts;
  for (const std::string& id : agents_) facts.insert("agent " + id);
  for (const auto& [id, description] : frameworks_) {
    facts.insert(absl::StrCat("framework ", id, " ", description));
  }
  for (const auto& [key, state] : tasks_) {
    if (!IsLive(state)) continue;
    const auto& [framework, task, agent] = key;
    facts.insert(absl::StrCat("task ", task, " of ", framework, " on ", agent,
                              " ", mesos::v1::TaskState_Name(state)));
  }
  return facts;
}

}  // namespace quorate::sim
