#include "core/master/agents/agent_removal.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/mutation.h"
#include "core/master/state/events.h"
#include "core/master/tasks/operations.h"

namespace quorate::master {
namespace {

absl::Status UnknownAgent(const std::string& id) {
  return absl::NotFoundError(absl::StrCat("No agent has the id ", id));
}

// True if `id` has the form "<master id>-S<number>" of the ids that masters
// assign. The ids of all masters have the same length.
bool IsAssignedId(absl::string_view id, absl::string_view master_id) {
  constexpr size_t kMaxDigits = 20;
  const absl::string_view prefix = id.substr(0, master_id.size());
  id.remove_prefix(prefix.size());
  return std::ranges::all_of(
             prefix,
             [](char c) { return absl::ascii_isalnum(c) || c == '-'; }) &&
         absl::ConsumePrefix(&id, "-S") && !id.empty() &&
         id.size() <= kMaxDigits &&
         std::ranges::all_of(id, absl::ascii_isdigit);
}

mesos::v1::OperationState OperationStateOf(mesos::v1::TaskState loss) {
  switch (loss) {
    case mesos::v1::TASK_UNREACHABLE:
      return mesos::v1::OPERATION_UNREACHABLE;
    case mesos::v1::TASK_GONE_BY_OPERATOR:
      return mesos::v1::OPERATION_GONE_BY_OPERATOR;
    default:
      return mesos::v1::OPERATION_UNKNOWN;
  }
}

// Completes the sentence "The agent ...".
absl::string_view TextOf(AgentRemoval::Cause cause) {
  switch (cause) {
    case AgentRemoval::Cause::kUnregistered:
      return "unregistered";
    case AgentRemoval::Cause::kRegisteredAnew:
      return "registered anew";
    case AgentRemoval::Cause::kMachineDown:
      return "was shut down for maintenance";
  }
  LOG(FATAL) << static_cast<int>(cause);
}

absl::string_view MetricOf(AgentRemoval::Cause cause) {
  switch (cause) {
    case AgentRemoval::Cause::kUnregistered:
    case AgentRemoval::Cause::kMachineDown:
      return "master/slave_removals/reason_unregistered";
    case AgentRemoval::Cause::kRegisteredAnew:
      return "master/slave_removals/reason_registered";
  }
  LOG(FATAL) << static_cast<int>(cause);
}

}  // namespace

AgentRemoval::AgentRemoval(Context& context, Offers& offers, Tasks& tasks,
                           AgentLinks& links, AgentHealth& health,
                           AgentRecovery& recovery)
    : context_(context),
      offers_(offers),
      tasks_(tasks),
      links_(links),
      health_(health),
      recovery_(recovery) {}

void AgentRemoval::AwaitReturn(const std::string& id) {
  const auto& admitted = context_.registry->state().admitted();
  auto known = admitted.find(id);
  if (known == admitted.end() || IsLeaving(id)) return;
  if (Agent* agent = context_.cluster.FindAgent(id)) {
    return health_.RestartTimeouts(*agent);
  }
  recovery_.AwaitReregistration(known->second);
}

void AgentRemoval::MarkUnreachable(const std::string& id,
                                   const std::string& reason) {
  leaving_.insert(id);
  LOG(WARNING) << "marking agent " << id << " unreachable: it " << reason;
  const mesos::v1::TimeInfo time = MakeTime(context_.clock().WallNow());
  registry::Operation operation;
  auto& mark = *operation.mutable_mark_agent_unreachable();
  mark.mutable_id()->set_value(id);
  *mark.mutable_timestamp() = time;
  if (Mutated(Bug::kUnreachableUncommitted)) OnMarkedUnreachable(id, time);
  context_.registry->Apply(
      std::move(operation), [this, id, time](const absl::Status& outcome) {
        leaving_.erase(id);
        if (outcome.ok()) {
          return OnMarkedUnreachable(id, time);
        }
        LOG(WARNING) << "agent " << id
                     << " is not marked unreachable yet: " << outcome.message();
        AwaitReturn(id);
      });
}

void AgentRemoval::OnMarkedUnreachable(const std::string& id,
                                       mesos::v1::TimeInfo time) {
  ++context_.metrics.AddCounter("master/slave_unreachable_completed");
  ++context_.metrics.AddCounter("master/slave_removals");
  ++context_.metrics.AddCounter("master/slave_removals/reason_unhealthy");
  if (Agent* agent = context_.cluster.FindAgent(id)) {
    return Remove(*agent,
                  {.message = absl::StrCat("Agent ", agent->info.hostname(),
                                           " is unreachable"),
                   .state = mesos::v1::TASK_UNREACHABLE,
                   .unreachable_time = time});
  }
  if (context_.cluster.recovered_agents().count(id) == 0) return;
  ++context_.metrics.AddCounter("master/recovery_slave_removals");
  RemoveRecovered(id);
}

void AgentRemoval::MarkGone(const std::string& id, OnMarked done) {
  const registry::RegistryState& registry = context_.registry->state();
  if (registry.gone().count(id) > 0) return done(absl::OkStatus());
  const bool listed =
      registry.admitted().contains(id) || registry.unreachable().contains(id);
  if (!listed && !IsAssignedId(id, context_.id())) {
    return done(UnknownAgent(id));
  }
  if (!leaving_.insert(id).second) {
    return done(absl::UnavailableError(absl::StrCat(
        "Agent ", id, " is being marked or removed already; try again")));
  }
  LOG(WARNING) << "marking agent " << id
               << " gone at the request of an operator";
  health_.CancelUnreachable(id);
  if (!listed) Relist(id);
  registry::Operation operation;
  auto& mark = *operation.mutable_mark_agent_gone();
  mark.mutable_id()->set_value(id);
  *mark.mutable_timestamp() = MakeTime(context_.clock().WallNow());
  context_.registry->Apply(
      std::move(operation),
      [this, id, done = std::move(done)](const absl::Status& outcome) {
        leaving_.erase(id);
        if (outcome.ok()) {
          OnMarkedGone(id);
          return done(outcome);
        }
        AwaitReturn(id);
        // The agent was unreachable, and has been pruned meanwhile.
        if (absl::IsNotFound(outcome)) return done(UnknownAgent(id));
        done(absl::UnavailableError(absl::StrCat(
            "Agent ", id, " could not be marked: ", outcome.message(),
            "; try again")));
      });
}

// The registry keeps no removed ids, and marks only ids that it lists. Stored
// logs must replay to the same state, so that rule cannot change.
void AgentRemoval::Relist(const std::string& id) {
  registry::Operation operation;
  auto& info = *operation.mutable_mark_agent_reachable()->mutable_info();
  info.mutable_id()->set_value(id);
  info.set_hostname("unknown");
  context_.registry->Apply(
      std::move(operation), [id](const absl::Status& outcome) {
        // The marking that follows reports the failure.
        LOG_IF(WARNING, !outcome.ok()) << "failed to list the removed agent "
                                       << id << " again: " << outcome.message();
      });
}

void AgentRemoval::OnMarkedGone(const std::string& id) {
  ++context_.metrics.AddCounter("master/slave_removals");
  Tasks::Loss loss{
      .reason = mesos::v1::TaskStatus::REASON_AGENT_REMOVED_BY_OPERATOR,
      .message = "Agent was marked gone by an operator",
      .state = mesos::v1::TASK_GONE_BY_OPERATOR};
  if (Agent* agent = context_.cluster.FindAgent(id)) {
    if (agent->connected())
      ConnectionOf(*agent)->SendShutdown(kMarkedGone, /*temporary=*/false,
                                         /*marked_gone=*/true);
    return Remove(*agent, loss);
  }
  tasks_.GiveUpUnreachable(id, loss);
  RemoveRecovered(id);
}

// A silently partitioned agent never gets the message and keeps its tasks. So
// the agent is removed only when it unregisters, and otherwise becomes
// unreachable.
void AgentRemoval::ShutDownForMaintenance(Agent& agent,
                                          absl::string_view reason) {
  if (IsLeaving(agent.id)) return;
  ConnectionOf(agent)->SendShutdown(reason);
  agent.deactivated = true;
  offers_.Reconsider(agent);
}

void AgentRemoval::RemoveFromRegistry(const std::string& id, Cause cause) {
  if (!leaving_.insert(id).second) return;
  LOG(INFO) << "removing agent " << id << ": it " << TextOf(cause);
  health_.CancelUnreachable(id);
  registry::Operation operation;
  operation.mutable_remove_agent()->mutable_id()->set_value(id);
  context_.registry->Apply(
      std::move(operation), [this, id, cause](const absl::Status& outcome) {
        leaving_.erase(id);
        if (outcome.ok()) return OnRemoved(id, cause);
        LOG(WARNING) << "agent " << id
                     << " is not removed: " << outcome.message();
        AwaitReturn(id);
      });
}

void AgentRemoval::OnRemoved(const std::string& id, Cause cause) {
  ++context_.metrics.AddCounter("master/slave_removals");
  ++context_.metrics.AddCounter(MetricOf(cause));
  Agent* agent = context_.cluster.FindAgent(id);
  if (agent == nullptr) return RemoveRecovered(id);
  Remove(*agent, {.message = absl::StrCat("Agent ", agent->info.hostname(), " ",
                                          TextOf(cause)),
                  .state = mesos::v1::TASK_GONE});
}

// The tasks of a recovered agent are not known. Frameworks receive a FAILURE
// event for the agent, and can then reconcile.
void AgentRemoval::RemoveRecovered(const std::string& id) {
  recovery_.Forget(id);
  for (const auto& [framework_id, framework] : context_.cluster.frameworks()) {
    SendAgentFailure(*framework, id);
  }
}

void AgentRemoval::Remove(Agent& agent, const Tasks::Loss& loss) {
  const std::string id = agent.id;
  AgentConnection* connection = ConnectionOf(agent);
  context_.cluster.SetPeer(agent, nullptr);
  offers_.RescindAll(agent);
  tasks_.Lose(agent, loss);
  context_.operations->OnAgentLost(agent, OperationStateOf(loss.state));
  for (const auto& [framework_id, framework] : context_.cluster.frameworks()) {
    SendAgentFailure(*framework, id);
  }
  offers_.Forget(agent);
  context_.cluster.RemoveAgent(agent);
  // If the agent is still running, it reconnects and reregisters.
  if (connection != nullptr) links_.Drop(connection->id());
}

}  // namespace quorate::master
