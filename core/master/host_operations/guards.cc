#include "core/master/host_operations/guards.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/tasks.h"

namespace quorate::master {
namespace {

std::set<std::string> PersistenceIds(const Context& context,
                                     const HostOperation& operation) {
  std::set<std::string> ids;
  for (const std::string& agent_id : operation.agent_ids()) {
    const Agent* agent = context.cluster.FindAgent(agent_id);
    if (agent == nullptr) continue;
    Resources::Protos resources;
    agent->total.ToProto(&resources);
    for (const mesos::v1::Resource& each : resources) {
      if (each.disk().has_persistence())
        ids.insert(each.disk().persistence().id());
    }
  }
  return ids;
}

}  // namespace

AgentPhase PhaseOf(const Context& context, const std::string& agent_id) {
  using enum AgentPhase;
  const registry::RegistryState& state = context.registry->state();
  const auto entry = state.deactivations().find(agent_id);
  if (entry != state.deactivations().end()) {
    if (!entry->second.has_drain_info()) return kDeactivated;
    return entry->second.drain_info().state() == mesos::v1::DRAINING ? kDraining
                                                                     : kDrained;
  }
  if (state.admitted().contains(agent_id) ||
      state.unreachable().contains(agent_id))
    return kActive;
  return state.gone().contains(agent_id) ? kGone : kUnknown;
}

std::vector<std::string> ConnectedAgents(const Context& context,
                                         const HostOperation& operation) {
  std::vector<std::string> ids;
  for (const std::string& id : operation.agent_ids()) {
    const Agent* agent = context.cluster.FindAgent(id);
    if (agent == nullptr || !agent->connected()) continue;
    // The connection of a host without power stays open for a minute.
    if (!operation.request().dead() || !agent->suspected) ids.push_back(id);
  }
  return ids;
}

Occupants OccupantsOf(const Context& context, const HostOperation& operation) {
  Occupants found;
  for (const std::string& agent_id : operation.agent_ids()) {
    const Agent* agent = context.cluster.FindAgent(agent_id);
    if (agent == nullptr || agent->drain_info) continue;
    for (const auto& [framework_id, task_ids] : agent->tasks) {
      const Framework& framework = *context.cluster.FindFramework(framework_id);
      for (const std::string& id : task_ids) {
        if (IsTerminal(framework.tasks.at(id).info.state())) continue;
        const client::TaskId parsed = client::ParseTaskId(id);
        if (parsed.is_run()) found.runs.push_back(id);
        if (parsed.is_service()) found.marathons.insert(framework_id);
        found.has_other_tasks |= !parsed.is_service();
      }
    }
  }
  return found;
}

absl::Status CheckAgents(const Context& context,
                         const HostOperation& operation) {
  const HostOperation::Request& request = operation.request();
  const std::vector<std::string> connected =
      ConnectedAgents(context, operation);
  for (const std::string& id : connected) {
    if (request.dead()) {
      return absl::FailedPreconditionError(
          absl::StrCat(operation.subject(),
                       " is not dead: its agent is connected; omit --dead, or "
                       "wait a minute if the host has only just failed"));
    }
    if (context.cluster.FindAgent(id)->unavailability) {
      return client::Because(
          client::kInUseCode,
          absl::FailedPreconditionError("the agent is part of a maintenance "
                                        "schedule; take its machine out "
                                        "of the schedule before draining it"));
    }
  }
  if (!connected.empty() || operation.agent_ids().empty())
    return absl::OkStatus();
  const AgentPhase phase = PhaseOf(context, request.agent_id());
  if (!Retires(request) && phase == AgentPhase::kGone)
    return client::Because(
        client::kSilentHostCode,
        absl::FailedPreconditionError("the agent has been marked gone"));
  if (!Retires(request) || request.now() || request.dead() ||
      phase == AgentPhase::kDrained || phase == AgentPhase::kGone) {
    return absl::OkStatus();
  }
  return client::Because(
      client::kSilentHostCode,
      absl::FailedPreconditionError(absl::StrCat(
          "the agent of ", operation.subject(),
          " is not connected, and may still run tasks; start it, or add ",
          request.has_host() ? "--dead" : "--now", " to give them up")));
}

absl::Status CheckPermitted(const wire::EvacuationReport& report) {
  if (!report.has_denial()) return absl::OkStatus();
  return {report.unknown_principal() ? absl::StatusCode::kUnimplemented
                                     : absl::StatusCode::kFailedPrecondition,
          absl::StrCat("Marathon refuses to move anything: ", report.denial())};
}

absl::Status CheckNoVolumes(const Context& context,
                            const HostOperation& operation,
                            const MarathonPoll::Reports& reports) {
  // Only Marathon knows named volumes, those of an agent that is away, and
  // which copies a move has left behind.
  std::set<std::string> others = PersistenceIds(context, operation);
  std::vector<std::string> left;
  for (const auto& [id, report] : reports.by_framework) {
    left.insert(left.end(), report.volumes().begin(), report.volumes().end());
    for (const std::string& own : report.persistence_ids()) others.erase(own);
  }
  for (const std::string& id : others) {
    left.push_back("persistent volume " +
                   (operation.request().sees_all() ? id : "of a framework"));
  }
  if (left.empty()) return absl::OkStatus();
  std::string advice = absl::StrCat(
      "see 'mesos volume list'. ",
      ConnectedAgents(context, operation).empty()
          ? "Restore them elsewhere first"
          : "--move_volumes moves them",
      ". --leave_volumes retires it anyway, and its apps stay down");
  for (const auto& [id, report] : reports.by_framework) {
    if (report.has_file_advice() && report.volumes_size() == std::ssize(left))
      advice = report.file_advice() +
               ". --leave_volumes retires it anyway, and gives the change up";
  }
  return client::Because(
      client::kLosesDataCode,
      absl::FailedPreconditionError(absl::StrCat(
          operation.subject(), " still has the ", std::ranges::min(left),
          left.size() > 1 ? absl::StrCat(" and ", left.size() - 1, " more")
                          : "",
          operation.steps(0) == HostOperation::CHECK
              ? ", so nothing was changed"
              : ", so it was not retired",
          "; ", advice)));
}

void PlanSteps(const Context& context, HostOperation& operation) {
  const HostOperation::Request& request = operation.request();
  const std::vector<std::string> connected =
      ConnectedAgents(context, operation);
  const bool drains = !Retires(request) || !connected.empty();
  const auto add = [&](HostOperation::Step step, bool needed) {
    if (needed) operation.add_steps(step);
  };
  // The tasks that copy need offers of the agent.
  add(HostOperation::MOVE_VOLUMES, request.move_volumes());
  add(HostOperation::DEACTIVATE, drains);
  add(HostOperation::MOVE_INSTANCES, drains && !request.now());
  // A volume may have been made just before the agent was deactivated.
  add(HostOperation::CHECK_VOLUMES,
      Retires(request) && !request.leave_volumes());
  add(HostOperation::KILL, drains && request.kill());
  add(HostOperation::AWAIT_EMPTY, drains && request.kill());
  add(HostOperation::MARK_GONE, request.mark_gone() && !drains);
  add(HostOperation::AWAIT_HOSTS, operation.host_is_master());
  add(HostOperation::LEAVE_LOGS, operation.host_is_master());
  add(HostOperation::RETIRE_BALANCER, operation.host_is_master());
  add(HostOperation::REVOKE, request.has_host());
  // A host's other agent ids are earlier identities.
  if (!connected.empty())
    operation.mutable_agent_ids()->Assign(connected.begin(), connected.end());
  for (const std::string& id : operation.agent_ids()) {
    if (drains && PhaseOf(context, id) == AgentPhase::kActive)
      operation.add_deactivated(id);
  }
}

bool IsCancellable(const HostOperation& operation) {
  // The kills of a retirement tell the frameworks that the agent is gone.
  const auto final_step = operation.request().mark_gone()
                              ? HostOperation::KILL
                              : HostOperation::MARK_GONE;
  return operation.state() == HostOperation::RUNNING &&
         operation.steps(0) < final_step;
}

}  // namespace quorate::master
