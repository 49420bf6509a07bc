#include "core/master/tasks/tasks.h"

#include <glog/logging.h>

#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/logging.h"
#include "core/base/mutation.h"
#include "core/master/secrets/delivery.h"
#include "core/master/state/events.h"
#include "core/master/state/limits.h"
#include "core/master/tasks/confinement.h"
#include "core/master/tasks/reconciliation.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/wire/leader_term.h"
#include "core/protocol/wire/pending_end.h"
#include "core/resources/roles.h"

namespace quorate::master {
namespace {

using mesos::v1::TaskInfo;
using mesos::v1::TaskState;
using mesos::v1::TaskStatus;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;

// Fills in what the master keeps of `info`, except for the ids and resources.
// `record` is a LocalMessage, and borrows from `info`.
void Describe(const TaskInfo& info, mesos::v1::Task& record) {
  record.set_name(info.name());
  record.set_state(mesos::v1::TASK_STAGING);
  if (info.has_executor()) {
    *record.mutable_executor_id() = info.executor().executor_id();
  }
  if (info.has_labels()) {
    record.unsafe_arena_set_allocated_labels(api::Borrow(info.labels()));
  }
  if (info.has_discovery()) {
    record.unsafe_arena_set_allocated_discovery(api::Borrow(info.discovery()));
  }
  if (info.has_container()) {
    record.unsafe_arena_set_allocated_container(api::Borrow(info.container()));
  }
  if (info.has_health_check()) {
    *record.mutable_health_check() = info.health_check();
  }
  if (info.has_kill_policy()) {
    *record.mutable_kill_policy() = info.kill_policy();
  }
  const mesos::v1::CommandInfo& command =
      info.has_command() ? info.command() : info.executor().command();
  if (command.has_user()) record.set_user(command.user());
  if (!info.limits().empty()) *record.mutable_limits() = info.limits();
}

void KeepStatus(mesos::v1::Task& task, const TaskStatus& status) {
  auto& statuses = *task.mutable_statuses();
  if (!statuses.empty() && statuses.rbegin()->state() == status.state()) {
    statuses.RemoveLast();
  }
  if (statuses.size() >= kMaxStatusesPerTask) {
    statuses.DeleteSubrange(0, statuses.size() - kMaxStatusesPerTask + 1);
  }
  // The data may have any size, and is of no use to operators.
  (*statuses.Add() = status).clear_data();
}

void KeepStatus(Task& task, const TaskStatus& status) {
  task.info.Edit([&](mesos::v1::Task& record) { KeepStatus(record, status); });
}

void KeepListedStatuses(mesos::v1::Task& task, const wire::AgentTask& listed) {
  if (listed.statuses_size() > 0) task.clear_statuses();
  for (const TaskStatus& status : listed.statuses()) KeepStatus(task, status);
  if (listed.has_status_update_state()) {
    task.set_status_update_state(listed.status_update_state());
    task.set_status_update_uuid(listed.status_update_uuid());
  }
}

// Returns the role to which an agent reports these resources as allocated, or a
// role of the framework if it reports no valid one.
std::string RoleOf(const Resources::Protos& resources,
                   const Framework& framework) {
  for (const mesos::v1::Resource& resource : resources) {
    const std::string& role = resource.allocation_info().role();
    if (ValidateRole(role).ok()) return role;
  }
  const std::vector<std::string> roles = framework.roles();
  return roles.empty() ? "*" : roles.front();
}

// Returns the resources, marked as allocated to `role`. Invalid resources count
// as none, because the agent runs the task regardless.
Resources ResourcesOf(const Resources::Protos& protos,
                      const std::string& role) {
  absl::StatusOr<Resources> resources = Resources::FromProto(protos);
  if (!resources.ok()) {
    LOG(ERROR) << "an agent reported a task or executor with invalid "
                  "resources, which are counted as none: "
               << resources.status();
    return Resources();
  }
  resources->Allocate(role);
  return *std::move(resources);
}

Task ListedTask(const Framework& framework, const Agent& agent,
                const wire::AgentTask& listed) {
  const TaskInfo& info = listed.task_info();
  api::LocalMessage<mesos::v1::Task> record;
  Describe(info, *record);
  KeepListedStatuses(*record, listed);
  const std::string role = RoleOf(info.resources(), framework);
  return {.info = {info.task_id().value(), framework.shared_id, agent.shared_id,
                   record.get()},
          .resources = ResourcesOf(info.resources(), role),
          .role = role,
          .launch = listed.launch()};
}

// True if the framework has since launched another task with this id. `last` is
// its active task with that id, or null. The result is false for a launch
// without a number, as in the update for a task that its agent has not taken.
bool IsSuperseded(const Framework& framework, const std::string& id,
                  const Task* last, const wire::Launch& launch) {
  if (launch.number() == 0) return false;
  if (last == nullptr) last = framework.unreachable_tasks.Find(id);
  if (last == nullptr) last = framework.completed_tasks.Find(id);
  return last != nullptr && wire::IsEarlier(launch, last->launch);
}

// True if `listed` rather than `other`, a task with the same id on another
// agent, is the framework's current task.
bool IsMeant(const wire::AgentTask& listed, const Task& other) {
  if (listed.launch().number() > 0 && other.launch.number() > 0) {
    return wire::IsEarlier(other.launch, listed.launch());
  }
  return IsTerminal(other.info.state()) && !IsTerminal(listed.state());
}

// Launches that never reached the agent, and whose resources it does not have
// because the operations that were to produce them were lost, too.
std::vector<Task*> LaunchesWithoutResources(
    const Cluster& cluster, const Agent& agent,
    const std::set<std::pair<std::string, std::string>>& listed) {
  if (agent.total.Contains(agent.used)) return {};
  Resources left = agent.total;
  const auto take = [&left](Resources resources) {
    resources.Unallocate();
    const bool fits = left.Contains(resources);
    if (fits) left -= resources;
    return fits;
  };
  for (const auto& [framework_id, executors] : agent.executors) {
    for (const auto& [id, executor] : executors) take(executor.resources);
  }
  std::vector<Task*> unlisted;
  for (const auto& [framework_id, ids] : agent.tasks) {
    for (const std::string& id : ids) {
      Task& task = cluster.FindFramework(framework_id)->tasks.at(id);
      if (IsTerminal(task.info.state())) continue;
      if (listed.count({framework_id, id}) > 0) {
        take(task.resources);
      } else if (task.info.state() == mesos::v1::TASK_STAGING) {
        unlisted.push_back(&task);
      }
    }
  }
  std::vector<Task*> dropped;
  for (Task* task : unlisted) {
    if (!take(task->resources)) dropped.push_back(task);
  }
  return dropped;
}

}  // namespace

void RecordStatus(mesos::v1::Task& task, TaskStatus status) {
  KeepStatus(task, status);
}

Tasks::Tasks(Context& context) : context_(context) {}

void Tasks::Launch(Framework& framework, Agent& agent, const TaskInfo& task,
                   TaskDemand demand, const std::string& role) {
  Run(framework, agent, task, std::move(demand), role,
      wire::Launch::default_instance());
}

void Tasks::LaunchGroup(Framework& framework, Agent& agent,
                        const mesos::v1::TaskGroupInfo& group,
                        std::vector<TaskDemand> demands,
                        const std::string& role) {
  wire::Launch place;
  place.set_group_size(group.tasks_size());
  for (int i = 0; i < group.tasks_size(); ++i) {
    place.set_group_index(i);
    Run(framework, agent, group.tasks(i), std::move(demands[i]), role, place);
  }
}

void Tasks::Run(Framework& framework, Agent& agent, const TaskInfo& task,
                TaskDemand demand, const std::string& role,
                const wire::Launch& place) {
  const std::optional<TaskInfo> marked = MarkedIfConfined(context_, task);
  api::LocalMessage<wire::AgentMessage> message;
  wire::RunTask& run = *message->mutable_run_task();
  run.unsafe_arena_set_allocated_term(api::Borrow(context_.term));
  run.unsafe_arena_set_allocated_framework_info(api::Borrow(framework.info));
  run.unsafe_arena_set_allocated_task(api::Borrow(marked ? *marked : task));
  wire::Launch& launch = *run.mutable_launch() = place;
  launch.set_generation(context_.term.generation());
  launch.set_epoch(context_.term.epoch());
  launch.set_number(++launches_);
  if (task.has_executor()) {
    run.set_launch_executor(demand.is_new_executor);
    if (demand.is_new_executor) {
      context_.cluster.AddExecutor(agent, framework.id,
                                   {.info = task.executor(),
                                    .resources = std::move(demand.executor),
                                    .role = role});
    }
  }
  api::LocalMessage<mesos::v1::Task> record;
  Describe(task, *record);
  Task added{.info = {task.task_id().value(), framework.shared_id,
                      agent.shared_id, record.get()},
             .resources = std::move(demand.task),
             .role = role,
             .launch = launch};
  context_.cluster.Notify(&ClusterObserver::OnTaskAdded,
                          context_.cluster.AddTask(std::move(added)));
  LOG_IF(INFO, LogsInfo()) << "launching task " << task.task_id().value()
                           << " of framework " << framework.id << " on agent "
                           << agent.id;
  AttachSecrets(context_, *agent.peer, role, run);
  if (context_.on_launch) context_.on_launch(*agent.peer, run);
  agent.peer->Send(*message);
}

void Tasks::Kill(Framework& framework, const Call::Kill& call) {
  const std::string& id = call.task_id().value();
  auto it = framework.tasks.find(id);
  if (it == framework.tasks.end()) {
    return ReconcileTask(context_, framework, id, call.agent_id().value());
  }
  Agent& agent =
      *CHECK_NOTNULL(context_.cluster.FindAgent(it->second.agent_id()));
  if (call.has_agent_id() && call.agent_id().value() != agent.id) {
    LOG(WARNING) << "framework " << framework.id << " wants to kill task " << id
                 << " on agent " << call.agent_id().value() << ", but it is on "
                 << agent.id;
    return;
  }
  if (!agent.connected()) {
    if (Mutated(Bug::kPendingKillDropped)) return;
    LOG_IF(INFO, LogsInfo())
        << "killing task " << id << " of framework " << framework.id
        << " when agent " << agent.id << " is back";
    agent.kills[framework.id][id] = call.kill_policy();
    return;
  }
  SendKill(agent, framework.id, id, call.kill_policy());
}

void Tasks::SendKill(Agent& agent, const std::string& framework_id,
                     const std::string& task_id,
                     const mesos::v1::KillPolicy& policy) {
  LOG_IF(INFO, LogsInfo()) << "killing task " << task_id << " of framework "
                           << framework_id << " on agent " << agent.id;
  wire::AgentMessage message;
  wire::KillTask& kill = *message.mutable_kill_task();
  *kill.mutable_term() = context_.term;
  kill.mutable_framework_id()->set_value(framework_id);
  kill.mutable_task_id()->set_value(task_id);
  if (policy.has_grace_period()) *kill.mutable_kill_policy() = policy;
  agent.peer->Send(message);
}

void Tasks::Acknowledge(Framework& framework, const Call::Acknowledge& call) {
  Agent* agent = context_.cluster.FindAgent(call.agent_id().value());
  if (agent == nullptr || !agent->connected()) {
    // The agent resends the update when it has reregistered.
    ++context_.metrics.AddCounter(
        "master/invalid_status_update_acknowledgements");
    return;
  }
  ++context_.metrics.AddCounter("master/valid_status_update_acknowledgements");
  SendAcknowledgement(*agent, framework.id, call.task_id(), call.uuid());

  auto it = framework.tasks.find(call.task_id().value());
  if (it == framework.tasks.end()) return;
  Task& task = it->second;
  if (task.agent_id() != agent->id) return;
  api::LocalMessage<mesos::v1::Task> record;
  task.info.Unpack(record.get());
  if (IsTerminal(record->status_update_state()) &&
      record->status_update_uuid() == call.uuid()) {
    Complete(framework, task);
  }
}

void Tasks::SendAcknowledgement(Agent& agent, const std::string& framework_id,
                                const mesos::v1::TaskID& task_id,
                                const std::string& uuid) {
  api::LocalMessage<wire::AgentMessage> message;
  auto& acknowledgement = *message->mutable_status_update_acknowledgement();
  acknowledgement.unsafe_arena_set_allocated_term(api::Borrow(context_.term));
  acknowledgement.mutable_framework_id()->set_value(framework_id);
  acknowledgement.unsafe_arena_set_allocated_task_id(api::Borrow(task_id));
  acknowledgement.set_uuid(uuid);
  agent.peer->Send(*message);
}

void Tasks::OnStatusUpdate(Agent& agent, wire::StatusUpdate update) {
  Event event = MakeUpdate(std::move(*update.mutable_status()));
  TaskStatus& status = *event.mutable_update()->mutable_status();
  Framework* framework =
      context_.cluster.FindFramework(update.framework_id().value());
  if (framework == nullptr || status.uuid().size() != kUpdateUuidBytes) {
    ++context_.metrics.AddCounter("master/invalid_status_updates");
    LOG(WARNING) << "ignoring an update of task " << status.task_id().value()
                 << " of framework " << update.framework_id().value()
                 << " from agent " << agent.id << ": "
                 << (framework == nullptr ? "unknown framework" : "bad UUID");
    return;
  }
  ++context_.metrics.AddCounter("master/valid_status_updates");
  const std::string& id = status.task_id().value();
  const auto it = framework->tasks.find(id);
  Task* const known = it == framework->tasks.end() ? nullptr : &it->second;
  const bool is_here = known != nullptr && known->agent_id() == agent.id;
  if ((known != nullptr && !is_here) ||
      IsSuperseded(*framework, id, known, update.launch())) {
    // Do not forward the update: the framework would attribute it to its
    // current task with this id.
    SendAcknowledgement(agent, framework->id, status.task_id(), status.uuid());
    // The agent accepts no launch with this id until the earlier task has
    // ended, so it may not have the later one.
    if (is_here && IsTerminal(status.state())) {
      AskAbout(agent, *framework, {id});
    }
    return;
  }
  status.mutable_agent_id()->set_value(agent.id);
  const TaskState latest =
      update.has_latest_state() ? update.latest_state() : status.state();
  if (IsTerminal(latest)) wire::MarkPendingEnd(framework->info, latest, status);
  Send(*framework, event);
  if (known == nullptr) {
    // For example, the agent has dropped the task. The framework's
    // acknowledgement stops the retries.
    framework->agents_with_others.insert(agent.id);
    return;
  }
  Task& task = *known;
  if (!IsTerminal(task.info.state())) {
    LOG_IF(INFO, LogsInfo())
        << "task " << task.id() << " of framework " << framework->id << " is "
        << mesos::v1::TaskState_Name(latest);
    if (IsTerminal(latest)) CountTerminal(*framework, latest, status);
    context_.cluster.SetTaskState(task, latest);
  }
  task.info.Edit([&status](mesos::v1::Task& record) {
    record.set_status_update_state(status.state());
    record.set_status_update_uuid(status.uuid());
    KeepStatus(record, status);
  });
  context_.cluster.Notify(&ClusterObserver::OnTaskUpdated, task);
}

void Tasks::Complete(Framework& framework, Task& task) {
  context_.cluster.CompleteTask(
      framework, task, context_.options.max_completed_tasks_per_framework);
}

void Tasks::CountTerminal(const Framework& framework, TaskState state,
                          const TaskStatus& status) {
  static constexpr struct {
    TaskState state;
    const char* name;
  } kNames[] = {
      {mesos::v1::TASK_FINISHED, "master/tasks_finished"},
      {mesos::v1::TASK_FAILED, "master/tasks_failed"},
      {mesos::v1::TASK_KILLED, "master/tasks_killed"},
      {mesos::v1::TASK_ERROR, "master/tasks_error"},
      {mesos::v1::TASK_LOST, "master/tasks_lost"},
      {mesos::v1::TASK_DROPPED, "master/tasks_dropped"},
      {mesos::v1::TASK_GONE, "master/tasks_gone"},
      {mesos::v1::TASK_GONE_BY_OPERATOR, "master/tasks_gone_by_operator"},
  };
  for (const auto& [counted, name] : kNames) {
    if (counted != state) continue;
    ++context_.metrics.AddCounter(name);
    // The source and reason of an earlier update say nothing about the end.
    TaskStatus end;
    end.set_state(state);
    context_.cluster.Notify(&ClusterObserver::OnTaskEnded, framework,
                            status.state() == state ? status : end);
  }
}

void Tasks::End(Framework& framework, Task& task, TaskStatus::Reason reason,
                const std::string& message) {
  if (!IsTerminal(task.info.state())) {
    TaskStatus status = MakeStatus(context_, {.task_id = task.id(),
                                              .agent_id = task.agent_id(),
                                              .state = mesos::v1::TASK_KILLED,
                                              .reason = reason,
                                              .message = message});
    CountTerminal(framework, mesos::v1::TASK_KILLED, status);
    context_.cluster.SetTaskState(task, mesos::v1::TASK_KILLED);
    KeepStatus(task, status);
    context_.cluster.Notify(&ClusterObserver::OnTaskUpdated, task);
  }
  Complete(framework, task);
}

void Tasks::EndAll(Framework& framework) {
  while (!framework.tasks.empty()) {
    End(framework, framework.tasks.begin()->second,
        TaskStatus::REASON_FRAMEWORK_REMOVED,
        absl::StrCat("Framework ", framework.id, " removed"));
  }
}

void Tasks::LoseTask(Framework& framework, Task& task, const Loss& loss) {
  // No agent is left to resend the terminal update.
  if (IsTerminal(task.info.state())) return Complete(framework, task);
  const TaskState state = LostState(framework, loss.state);
  TaskStatus status =
      MakeStatus(context_, {.task_id = task.id(),
                            .agent_id = task.agent_id(),
                            .state = state,
                            .reason = loss.reason,
                            .message = loss.message,
                            .unreachable_time = loss.unreachable_time});
  LOG(WARNING) << "task " << task.id() << " of framework " << framework.id
               << " is " << mesos::v1::TaskState_Name(state) << ": "
               << loss.message;
  CountTerminal(framework, state, status);
  context_.cluster.SetTaskState(task, state);
  KeepStatus(task, status);
  context_.cluster.Notify(&ClusterObserver::OnTaskUpdated, task);
  SendUpdate(framework, std::move(status));
  if (loss.state == mesos::v1::TASK_UNREACHABLE) {
    context_.cluster.MoveToUnreachable(framework, task);
  } else {
    Complete(framework, task);
  }
}

void Tasks::LoseTasksOf(Agent& agent, Framework& framework, const Loss& loss) {
  context_.cluster.RemoveExecutors(agent, framework.id);
  auto it = agent.tasks.find(framework.id);
  if (it == agent.tasks.end()) return;
  const std::set<std::string> ids = it->second;
  for (const std::string& id : ids) {
    LoseTask(framework, framework.tasks.at(id), loss);
  }
}

void Tasks::Lose(Agent& agent, const Loss& loss) {
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    LoseTasksOf(agent, *framework, loss);
  }
}

void Tasks::LoseUncheckpointed(Agent& agent) {
  const Loss loss{.reason = TaskStatus::REASON_AGENT_DISCONNECTED,
                  .message = absl::StrCat("Agent ", agent.info.hostname(),
                                          " disconnected")};
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (!framework->info.checkpoint()) LoseTasksOf(agent, *framework, loss);
  }
}

void Tasks::OnReregistered(Agent& agent, const wire::ReregisterAgent& message) {
  // After a failover, the master knows no task that the agent could omit.
  const bool had_tasks = !agent.tasks.empty();
  std::set<Key> listed;
  for (const wire::AgentTask& task : message.tasks()) {
    Framework* framework =
        context_.cluster.FindFramework(task.framework_id().value());
    // The framework is completed, and the agent is ordered to shut it down.
    if (framework == nullptr) continue;
    if (had_tasks)
      listed.insert({framework->id, task.task_info().task_id().value()});
    Readmit(agent, *framework, task);
  }
  if (context_.cluster.recovered_agents().contains(agent.id))
    ReportRecoveredTasks(context_, agent);
  ReadmitExecutors(agent, message);
  // The unreachable tasks that the agent did not report are gone.
  GiveUpUnreachable(agent.id, {.reason = TaskStatus::REASON_AGENT_REREGISTERED,
                               .message = "Agent registered again without it",
                               .state = mesos::v1::TASK_GONE});
  if (!had_tasks) return RepeatKills(agent);
  for (Task* task : LaunchesWithoutResources(context_.cluster, agent, listed)) {
    LoseTask(*context_.cluster.FindFramework(task->framework_id()), *task,
             {.reason = TaskStatus::REASON_RESOURCES_UNKNOWN,
              .message = "The launch was lost on its way to the agent, which "
                         "does not have the task's resources",
              .state = mesos::v1::TASK_DROPPED});
  }
  AskAboutUnlisted(agent, listed);
  RepeatKills(agent);
}

void Tasks::Readmit(Agent& agent, Framework& framework,
                    const wire::AgentTask& listed) {
  const std::string& id = listed.task_info().task_id().value();
  auto it = framework.tasks.find(id);
  if (IsSuperseded(framework, id,
                   it == framework.tasks.end() ? nullptr : &it->second,
                   listed.launch())) {
    return Dismiss(agent, framework, listed);
  }
  if (it != framework.tasks.end() && it->second.agent_id() != agent.id) {
    if (!IsMeant(listed, it->second)) return Dismiss(agent, framework, listed);
    Displace(framework, it->second);
    it = framework.tasks.end();
  }
  const bool is_new = it == framework.tasks.end();
  Task& task =
      is_new ? context_.cluster.AddTask(ListedTask(framework, agent, listed))
             : it->second;
  if (!is_new) {
    task.info.Edit(
        [&](mesos::v1::Task& record) { KeepListedStatuses(record, listed); });
  }
  context_.cluster.SetTaskState(task, listed.state());
  context_.cluster.Notify(
      is_new ? &ClusterObserver::OnTaskAdded : &ClusterObserver::OnTaskUpdated,
      task);
  // Frameworks ask about the agents that a new master waits for. Any other task
  // that it does not know may have been reported as unreachable.
  if (framework.unreachable_tasks.Find(id) != nullptr) {
    context_.cluster.DropUnreachable(framework, id);
  } else if (!is_new ||
             context_.cluster.recovered_agents().contains(agent.id)) {
    return;
  }
  if (IsTerminal(listed.state())) return;
  SendUpdate(
      framework,
      MakeStatus(context_, {.task_id = id,
                            .agent_id = agent.id,
                            .state = listed.state(),
                            .reason = TaskStatus::REASON_AGENT_REREGISTERED,
                            .message = "Agent registered again"}));
}

void Tasks::Dismiss(Agent& agent, Framework& framework,
                    const wire::AgentTask& listed) {
  const std::string& id = listed.task_info().task_id().value();
  LOG(WARNING) << "agent " << agent.id << " has a task " << id
               << " of framework " << framework.id
               << ", which has since launched another task with that ID";
  if (!IsTerminal(listed.state())) SendKill(agent, framework.id, id, {});
}

void Tasks::Displace(Framework& framework, Task& earlier) {
  Agent& agent = *CHECK_NOTNULL(context_.cluster.FindAgent(earlier.agent_id()));
  // A disconnected agent gets the kill when it next reports the task.
  if (!IsTerminal(earlier.info.state()) && agent.connected()) {
    SendKill(agent, framework.id, earlier.id(), {});
  }
  End(framework, earlier, TaskStatus::REASON_AGENT_REREGISTERED,
      "Another agent has a later task of that id");
}

void Tasks::ReadmitExecutors(Agent& agent,
                             const wire::ReregisterAgent& message) {
  const auto known = agent.executors;
  for (const auto& [framework_id, executors] : known) {
    context_.cluster.RemoveExecutors(agent, framework_id);
  }
  for (const auto& listed : message.executors()) {
    const std::string& framework_id = listed.framework_id().value();
    const Framework* framework = context_.cluster.FindFramework(framework_id);
    if (framework == nullptr) continue;
    const mesos::v1::ExecutorInfo& info = listed.executor_info();
    const std::string role = RoleOf(info.resources(), *framework);
    context_.cluster.AddExecutor(
        agent, framework_id,
        {.info = info,
         .resources = ResourcesOf(info.resources(), role),
         .role = role});
  }
}

// A launch, or the end of a task, may have been lost with the connection.
void Tasks::AskAboutUnlisted(Agent& agent, const std::set<Key>& listed) {
  if (Mutated(Bug::kLaunchLossUnreported)) return;
  for (const auto& [framework_id, tasks] : agent.tasks) {
    std::vector<std::string> unlisted;
    for (const std::string& id : tasks) {
      if (listed.count({framework_id, id}) == 0) unlisted.push_back(id);
    }
    if (unlisted.empty()) continue;
    AskAbout(agent, *context_.cluster.FindFramework(framework_id), unlisted);
  }
}

void Tasks::AskAbout(Agent& agent, const Framework& framework,
                     const std::vector<std::string>& task_ids) {
  wire::AgentMessage message;
  wire::ReconcileTasks& question = *message.mutable_reconcile_tasks();
  *question.mutable_term() = context_.term;
  *question.mutable_framework_info() = framework.info;
  for (const std::string& id : task_ids) {
    question.add_task_ids()->set_value(id);
  }
  agent.peer->Send(message);
}

void Tasks::GiveUpUnreachable(const std::string& agent_id, const Loss& loss) {
  for (const auto& [framework_id, framework] : context_.cluster.frameworks()) {
    std::vector<std::string> gone;
    for (const Task& task : framework->unreachable_tasks) {
      if (task.agent_id() == agent_id) gone.push_back(task.id());
    }
    const TaskState state = LostState(*framework, loss.state);
    for (const std::string& id : gone) {
      context_.cluster.CompleteUnreachable(
          *framework, id, state,
          context_.options.max_completed_tasks_per_framework);
      // Frameworks that are not partition-aware have already received
      // TASK_LOST.
      if (state != loss.state) continue;
      TaskStatus status = MakeStatus(context_, {.task_id = id,
                                                .agent_id = agent_id,
                                                .state = state,
                                                .reason = loss.reason,
                                                .message = loss.message});
      CountTerminal(*framework, state, status);
      SendUpdate(*framework, std::move(status));
    }
  }
}

void Tasks::RepeatKills(Agent& agent) {
  const auto kills = std::exchange(agent.kills, {});
  for (const auto& [framework_id, tasks] : kills) {
    const Framework* framework = context_.cluster.FindFramework(framework_id);
    if (framework == nullptr) continue;
    for (const auto& [id, policy] : tasks) {
      auto it = framework->tasks.find(id);
      if (it == framework->tasks.end() || IsTerminal(it->second.info.state())) {
        continue;
      }
      SendKill(agent, framework_id, id, policy);
    }
  }
}

}  // namespace quorate::master
