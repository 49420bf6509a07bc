#include "core/master/tasks/reconciliation.h"

#include <optional>
#include <utility>
#include <vector>

#include "core/master/state/events.h"
#include "core/master/state/subscriber.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/wire/pending_end.h"
#include "core/protocol/wire/suspected_agents.h"

namespace quorate::master {
namespace {

using mesos::v1::OperationStatus;
using mesos::v1::TaskState;
using mesos::v1::scheduler::Call;

// The newest state that was forwarded, if one was: the framework must not
// learn here of an update that it has yet to acknowledge.
TaskState KnownState(const mesos::v1::Task& task) {
  return task.has_status_update_state() ? task.status_update_state()
                                        : task.state();
}

void SendKnown(Context& context, Framework& framework, const Task& task) {
  api::LocalMessage<mesos::v1::Task> record;
  task.info.Unpack(record.get());
  mesos::v1::TaskStatus status =
      MakeStatus(context, {.task_id = task.id(),
                           .agent_id = task.agent_id(),
                           .state = KnownState(*record),
                           .message = "Reconciliation: Latest task state"});
  // Copy the other fields from the newest status with that state.
  for (auto it = record->statuses().rbegin(); it != record->statuses().rend();
       ++it) {
    if (it->state() != status.state()) continue;
    if (it->has_healthy()) status.set_healthy(it->healthy());
    if (it->has_labels()) *status.mutable_labels() = it->labels();
    if (it->has_check_status()) {
      *status.mutable_check_status() = it->check_status();
    }
    if (it->has_container_status()) {
      *status.mutable_container_status() = it->container_status();
    }
    break;
  }
  if (IsTerminal(task.info.state()))
    wire::MarkPendingEnd(framework.info, task.info.state(), status);
  SendUpdate(framework, status);
}

// Where a task that the master does not have may be.
enum class Whereabouts { kMayReturn, kGone, kUnreachable, kRemoved, kUnknown };

// A registry that was restored or removed lacks agents that still run tasks.
// They get time to register, or frameworks would replace those tasks.
bool AwaitsForgottenAgents(const Context& context, const Framework& framework) {
  constexpr io::Duration kTimeToRegister = std::chrono::seconds(90);
  if (context.options.in_memory_disk != nullptr) return false;
  // Without any agent, no replacement could run. The agents of a framework from
  // an earlier master may be waiting for `mesos-log reinitialize`.
  const registry::RegistryState& registry = context.registry->state();
  if (registry.admitted().empty() && registry.unreachable().empty() &&
      registry.gone().empty() && !framework.id.starts_with(context.id())) {
    return true;
  }
  return context.term.generation() > 0 && context.elected_time &&
         std::chrono::abs(context.environment.clock().WallNow() -
                          *context.elected_time) < kTimeToRegister;
}

Whereabouts WhereaboutsOf(const Context& context, const Framework& framework,
                          const std::string& agent_id) {
  const auto& recovered = context.cluster.recovered_agents();
  if (agent_id.empty()) {
    return recovered.empty() ? Whereabouts::kUnknown : Whereabouts::kMayReturn;
  }
  const registry::RegistryState& registry = context.registry->state();
  if (recovered.count(agent_id) > 0) return Whereabouts::kMayReturn;
  if (context.cluster.FindAgent(agent_id) != nullptr) return Whereabouts::kGone;
  if (registry.unreachable().count(agent_id) > 0) {
    return Whereabouts::kUnreachable;
  }
  if (registry.gone().count(agent_id) > 0) return Whereabouts::kRemoved;
  return AwaitsForgottenAgents(context, framework) ? Whereabouts::kMayReturn
                                                   : Whereabouts::kUnknown;
}

struct Asked {
  std::string task_id;
  std::string agent_id;  // Empty if the task may be on any agent.
};

void Answer(Context& context, Framework& framework, const Asked& asked) {
  auto known = framework.tasks.find(asked.task_id);
  if (known != framework.tasks.end()) {
    return SendKnown(context, framework, known->second);
  }
  MasterStatus status{.task_id = asked.task_id};
  if (!asked.agent_id.empty()) status.agent_id = asked.agent_id;
  Whereabouts whereabouts = WhereaboutsOf(context, framework, asked.agent_id);
  const Task* unreachable = framework.unreachable_tasks.Find(asked.task_id);
  if (unreachable != nullptr) {
    whereabouts = Whereabouts::kUnreachable;
    status.agent_id = unreachable->agent_id();
  }
  switch (whereabouts) {
    case Whereabouts::kMayReturn:
      return;
    case Whereabouts::kGone:
      status.state = mesos::v1::TASK_GONE;
      status.message = "Reconciliation: Task is gone";
      break;
    case Whereabouts::kUnreachable: {
      status.state = mesos::v1::TASK_UNREACHABLE;
      status.message = "Reconciliation: Task is unreachable";
      const auto& times = context.registry->state().unreachable();
      auto time = times.find(*status.agent_id);
      if (time != times.end()) status.unreachable_time = time->second;
      break;
    }
    case Whereabouts::kRemoved:
      status.state = mesos::v1::TASK_GONE_BY_OPERATOR;
      status.message = "Reconciliation: Task is gone by operator";
      break;
    case Whereabouts::kUnknown:
      status.state = mesos::v1::TASK_UNKNOWN;
      status.message = "Reconciliation: Task is unknown";
      break;
  }
  status.state = LostState(framework, status.state);
  SendUpdate(framework, MakeStatus(context, status));
}

// A master that was paused may not know yet that another one leads and has
// launched the tasks that it does not know.
void AnswerWhenLeading(Context& context, const Framework& framework,
                       std::vector<Asked> unknown) {
  context.registry->Confirm(
      [&context, id = framework.id, unknown = std::move(unknown)]() mutable {
        Framework* framework = context.cluster.FindFramework(id);
        if (framework == nullptr || !framework->connected()) return;
        const size_t count = unknown.size();
        framework->subscriber->Produce(
            count, [&context, framework, unknown = std::move(unknown),
                    next = size_t{0}]() mutable {
              Answer(context, *framework, unknown[next++]);
              return next < unknown.size();
            });
      });
}

// Each task is reported with the state that it has when its turn comes, so the
// answers never contradict the updates that are sent in between.
void ReconcileAll(Context& context, Framework& framework) {
  framework.subscriber->Produce(
      framework.tasks.size(),
      [&context, &framework, last = std::string()]() mutable {
        const auto next = framework.tasks.upper_bound(last);
        if (next == framework.tasks.end()) return false;
        last = next->first;
        api::LocalMessage<mesos::v1::Task> task;
        next->second.info.Unpack(task.get());
        if (!IsTerminal(KnownState(*task))) {
          SendKnown(context, framework, next->second);
        }
        return true;
      });
}

void ReconcileListed(Context& context, Framework& framework,
                     std::vector<Asked> listed) {
  const size_t count = listed.size();
  framework.subscriber->Produce(
      count, [&context, &framework, listed = std::move(listed),
              unknown = std::vector<Asked>(), next = size_t{0}]() mutable {
        Asked& asked = listed[next++];
        const auto known = framework.tasks.find(asked.task_id);
        if (known != framework.tasks.end()) {
          SendKnown(context, framework, known->second);
        } else {
          unknown.push_back(std::move(asked));
        }
        if (next < listed.size()) return true;
        if (!unknown.empty()) {
          AnswerWhenLeading(context, framework, std::move(unknown));
        }
        return false;
      });
}

}  // namespace

void ReconcileTask(Context& context, Framework& framework,
                   const std::string& task_id, const std::string& agent_id) {
  AnswerWhenLeading(context, framework, {{task_id, agent_id}});
}

void ReportRecoveredTasks(Context& context, const Agent& agent) {
  for (const auto& [framework_id, ids] : agent.tasks) {
    Framework& framework = *context.cluster.FindFramework(framework_id);
    if (ids.empty() || !framework.connected() ||
        !wire::AsksForSuspects(framework.info))
      continue;
    std::vector<Asked> listed;
    listed.reserve(ids.size());
    for (const std::string& id : ids) listed.push_back({id, agent.id});
    ReconcileListed(context, framework, std::move(listed));
  }
}

void Reconcile(Context& context, Framework& framework,
               const Call::Reconcile& call) {
  if (!framework.connected()) return;
  if (call.tasks().empty()) return ReconcileAll(context, framework);
  std::vector<Asked> listed;
  listed.reserve(call.tasks_size());
  for (const Call::Reconcile::Task& task : call.tasks()) {
    listed.push_back({task.task_id().value(), task.agent_id().value()});
  }
  ReconcileListed(context, framework, std::move(listed));
}

void ReconcileOperations(Context& context, Framework& framework,
                         const Call::ReconcileOperations& call) {
  for (const auto& operation : call.operations()) {
    OperationStatus status;
    *status.mutable_operation_id() = operation.operation_id();
    status.set_message("Reconciliation: Operation is unknown");
    if (operation.has_agent_id()) {
      *status.mutable_agent_id() = operation.agent_id();
    }
    if (operation.has_resource_provider_id()) {
      *status.mutable_resource_provider_id() = operation.resource_provider_id();
    }
    switch (WhereaboutsOf(context, framework, operation.agent_id().value())) {
      case Whereabouts::kMayReturn:
        status.set_state(mesos::v1::OPERATION_RECOVERING);
        break;
      case Whereabouts::kUnreachable:
        status.set_state(mesos::v1::OPERATION_UNREACHABLE);
        break;
      case Whereabouts::kRemoved:
        status.set_state(mesos::v1::OPERATION_GONE_BY_OPERATOR);
        break;
      case Whereabouts::kGone:
      case Whereabouts::kUnknown:
        status.set_state(mesos::v1::OPERATION_UNKNOWN);
        break;
    }
    SendOperationStatus(framework, status);
  }
}

}  // namespace quorate::master
