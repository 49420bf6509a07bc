#include "core/master/maintenance/drains.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/maintenance/machines.h"
#include "core/master/state/events.h"
#include "core/protocol/client/causes.h"

namespace quorate::master {
namespace {

constexpr io::Duration kProgressInterval = std::chrono::milliseconds(250);

bool IsDraining(const Agent& agent) {
  return agent.drain_info && agent.drain_info->state() == mesos::v1::DRAINING;
}

bool IsEmpty(const Agent& agent) {
  return agent.tasks.empty() && agent.executors.empty() &&
         agent.operations.empty();
}

absl::Status ToAnswer(const std::string& id, const absl::Status& outcome) {
  if (outcome.ok()) return outcome;
  if (RegistryWriter::IsDurable(outcome)) {
    return absl::FailedPreconditionError(absl::StrCat(
        "Agent ", id, " has changed meanwhile: ", outcome.message()));
  }
  return absl::UnavailableError(
      absl::StrCat("The registry cannot be changed now: ", outcome.message(),
                   "; try again"));
}

}  // namespace

Drains::Drains(Context& context, Offers& offers, Agents& agents)
    : context_(context), offers_(offers), agents_(agents) {
  agents_.AddListener(this);
}

absl::Status Drains::CheckKnown(const std::string& id) const {
  const registry::RegistryState& state = context_.registry->state();
  if (state.admitted().count(id) + state.unreachable().count(id) > 0) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(state.gone().count(id) > 0
                                        ? "The agent has been marked gone"
                                        : "Unknown agent");
}

void Drains::Drain(const std::string& id, const mesos::v1::DrainConfig& config,
                   OnDone done) {
  const absl::Status known = CheckKnown(id);
  if (!known.ok()) return done(known);
  const Agent* agent = context_.cluster.FindAgent(id);
  if (agent != nullptr && agent->unavailability) {
    return done(client::Because(
        client::kInUseCode,
        absl::InvalidArgumentError(absl::StrCat(
            "Agent ", id,
            " is part of a maintenance schedule; take its machine out of the "
            "schedule before draining it"))));
  }
  registry::Operation operation;
  auto& deactivate = *operation.mutable_deactivate_agent();
  deactivate.mutable_id()->set_value(id);
  *deactivate.mutable_drain() = config;
  // Frameworks may already have been notified that their tasks are gone for
  // good.
  const auto& deactivations = context_.registry->state().deactivations();
  const auto former = deactivations.find(id);
  if (former != deactivations.end() &&
      former->second.drain_info().config().mark_gone()) {
    deactivate.mutable_drain()->set_mark_gone(true);
  }
  *deactivate.mutable_timestamp() = MakeTime(context_.clock().WallNow());
  Write(id, std::move(operation), std::move(done));
}

void Drains::Deactivate(const std::string& id, OnDone done) {
  const absl::Status known = CheckKnown(id);
  if (!known.ok()) return done(known);
  registry::Operation operation;
  operation.mutable_deactivate_agent()->mutable_id()->set_value(id);
  Write(id, std::move(operation), std::move(done));
}

void Drains::Reactivate(const std::string& id, OnDone done) {
  const absl::Status known = CheckKnown(id);
  if (!known.ok()) return done(known);
  const auto& deactivations = context_.registry->state().deactivations();
  const auto entry = deactivations.find(id);
  if (entry == deactivations.end()) {
    return done(client::Because(
        client::kNotFoundCode,
        absl::InvalidArgumentError("Agent is not deactivated")));
  }
  if (entry->second.drain_info().state() == mesos::v1::DRAINING) {
    return done(client::Because(
        client::kDrainingCode,
        absl::InvalidArgumentError(
            "Agent is still in the DRAINING state; reactivate it once it is "
            "DRAINED")));
  }
  registry::Operation operation;
  operation.mutable_reactivate_agent()->mutable_id()->set_value(id);
  Write(id, std::move(operation), std::move(done));
}

void Drains::Write(const std::string& id, registry::Operation operation,
                   OnDone done) {
  const bool drains = operation.deactivate_agent().has_drain();
  writing_.insert(id);
  context_.registry->Apply(
      std::move(operation),
      [this, id, drains, done = std::move(done)](const absl::Status& outcome) {
        writing_.erase(writing_.find(id));
        if (!outcome.ok()) return done(ToAnswer(id, outcome));
        if (Agent* agent = context_.cluster.FindAgent(id)) {
          FollowRegistry(*agent);
          if (drains) KillAll(*agent);
        } else {
          context_.cluster.Notify(&ClusterObserver::OnRecoveredAgentChanged,
                                  id);
        }
        done(outcome);
      });
}

void Drains::OnAgentRegistered(Agent& agent) {
  FollowRegistry(agent);
  if (IsDraining(agent) || !IsEmpty(agent)) KillAll(agent);
}

void Drains::FollowRegistry(Agent& agent) {
  const auto& deactivations = context_.registry->state().deactivations();
  const auto entry = deactivations.find(agent.id);
  if (entry == deactivations.end() && !agent.deactivated) return;
  agent.deactivated = entry != deactivations.end();
  agent.drain_info.reset();
  agent.drain_start_time.reset();
  if (agent.deactivated && entry->second.has_drain_info()) {
    agent.drain_info = entry->second.drain_info();
    agent.drain_start_time = ToWallTime(entry->second.drain_start_time());
  }
  LOG(INFO) << "agent " << agent.id << " is "
            << (IsDraining(agent)   ? "draining"
                : agent.drain_info  ? "drained"
                : agent.deactivated ? "deactivated"
                                    : "active again");
  offers_.Reconsider(agent);
  if (!IsDraining(agent)) return;
  if (draining_.empty()) {
    progress_timer_ = context_.clock().RunAfter(kProgressInterval,
                                                [this] { CheckProgress(); });
  }
  draining_.insert(agent.id);
}

void Drains::KillAll(Agent& agent) {
  if (!agent.drain_info || !agent.connected()) return;
  const mesos::v1::DrainConfig& config = agent.drain_info->config();
  wire::AgentMessage message;
  *message.mutable_drain_agent()->mutable_term() = context_.term;
  *message.mutable_drain_agent()->mutable_config() = config;
  agent.peer->Send(message);
}

void Drains::CheckProgress() {
  for (auto next = draining_.begin(); next != draining_.end();) {
    const auto at = next++;
    Agent* agent = context_.cluster.FindAgent(*at);
    if (agent == nullptr || !IsDraining(*agent)) {
      draining_.erase(at);
      continue;
    }
    // A disconnected agent may run tasks that the master has given up.
    if (!agent->connected() || writing_.count(agent->id) > 0) continue;
    if (IsEmpty(*agent)) Complete(*agent);
  }
  if (draining_.empty()) return;
  progress_timer_ =
      context_.clock().RunAfter(kProgressInterval, [this] { CheckProgress(); });
}

// After an error, the next CheckProgress tries again.
void Drains::Complete(const Agent& agent) {
  const std::string id = agent.id;
  const auto log_error = [id](const absl::Status& outcome) {
    LOG_IF(WARNING, !outcome.ok()) << "cannot complete the drain of agent "
                                   << id << " yet: " << outcome.message();
  };
  if (!agent.drain_info->config().mark_gone()) {
    registry::Operation operation;
    operation.mutable_mark_agent_drained()->mutable_id()->set_value(id);
    return Write(id, std::move(operation), log_error);
  }
  writing_.insert(id);
  agents_.MarkGone(id, [this, id, log_error](const absl::Status& outcome) {
    writing_.erase(writing_.find(id));
    log_error(outcome);
  });
}

}  // namespace quorate::master
