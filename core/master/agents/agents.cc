#include "core/master/agents/agents.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "core/master/agents/reservation_limits.h"
#include "core/master/auth/checks.h"
#include "core/master/auth/token_publisher.h"
#include "core/master/state/events.h"
#include "core/master/tasks/operations.h"
#include "core/protocol/wire/evacuation.h"
#include "core/protocol/wire/power_off.h"
#include "core/security/auth/security.h"

namespace quorate::master {
namespace {

constexpr char kValidMessages[] = "master/valid_executor_to_framework_messages";
constexpr char kInvalidMessages[] =
    "master/invalid_executor_to_framework_messages";

void NoteFullDisk(Agent& agent, const wire::Pong& pong, Offers& offers) {
  const bool was_full = agent.full_disk.has_value();
  agent.full_disk.reset();
  if (pong.has_full_disk()) agent.full_disk = pong.full_disk();
  if (pong.has_full_disk() == was_full) return;
  LOG(WARNING) << "the disk of agent " << agent.id
               << (was_full ? " has space again" : " is full");
  offers.Reconsider(agent);
}

void NoteCondition(Agent& agent, const wire::Pong& pong, io::WallTime now) {
  agent.condition = pong.condition();
  const io::Duration time(
      std::max<int64_t>(pong.condition().wall_time_ns(), 0));
  agent.clock_offset = io::WallTime(time) - now;
}

// Marathon must forget the notice before it is offered the agent again.
void RelayPowerOff(Agent& agent, const std::string& notice, Cluster& cluster,
                   Offers& offers) {
  offers.Withhold(agent, wire::kPowerOffExpiry + std::chrono::seconds(1));
  for (const auto& [id, framework] : cluster.frameworks()) {
    if (framework->connected() &&
        std::ranges::count(framework->info.labels().labels(), wire::kEvacuation,
                           &mesos::v1::Label::key) > 0)
      SendMessage(*framework, agent.id, wire::kPowerOff, notice);
  }
}

// Such an agent must get no more tasks and secrets. A host that has joined is
// removed by `mesos hosts remove` instead, which first shuts its agent down.
bool HasLostLogin(Context& context, const AgentConnection& connection) {
  return connection.authenticated() && context.options.joining == nullptr &&
         context.security != nullptr &&
         !context.security->settings().credentials().Has(
             connection.principal());
}

}  // namespace

Agents::Agents(Context& context, Offers& offers, Tasks& tasks,
               Frameworks& frameworks)
    : context_(context),
      offers_(offers),
      tasks_(tasks),
      frameworks_(frameworks),
      links_(context, *this),
      health_(context, *this),
      recovery_(context, health_),
      removal_(context, offers, tasks, links_, health_, recovery_),
      admission_(context, links_),
      registration_(context, offers, links_, health_, recovery_, removal_,
                    admission_),
      reregistration_(context, offers, tasks, frameworks, links_, health_,
                      recovery_, removal_, admission_, registration_),
      registry_gc_(context) {
  context_.metrics.AddCounter(
      kValidMessages, "Messages of executors that reached their framework.");
  context_.metrics.AddCounter(
      kInvalidMessages,
      "Messages of executors for an unknown or disconnected framework.");
}

Agents::~Agents() {
  for (const auto& [id, agent] : context_.cluster.agents()) {
    context_.cluster.SetPeer(*agent, nullptr);
  }
}

void Agents::Start() {
  recovery_.Start();
  registry_gc_.Start();
}

void Agents::MarkGone(const std::string& id, OnMarked done) {
  removal_.MarkGone(id, std::move(done));
}

void Agents::ShutDownForMaintenance(Agent& agent, absl::string_view reason) {
  removal_.ShutDownForMaintenance(agent, reason);
}

void Agents::Accept(std::unique_ptr<wire::Link> link) {
  links_.Accept(std::move(link));
}

bool Agents::IsLeaving(const std::string& id) const {
  return removal_.IsLeaving(id);
}

bool Agents::IsReregistering(const std::string& id) const {
  return reregistration_.IsPending(id);
}

void Agents::MarkUnreachable(const std::string& id, const std::string& reason) {
  CHECK(!IsReregistering(id)) << id;
  removal_.MarkUnreachable(id, reason);
}

// The agent is not shut down: a mistake in the ACLs must not kill tasks.
bool Agents::Authorize(AgentConnection& connection,
                       const wire::AgentMessage& request,
                       const std::string& claimed_id) {
  const mesos::v1::AgentInfo& info =
      request.has_register_agent() ? request.register_agent().agent_info()
                                   : request.reregister_agent().agent_info();
  absl::Status allowed =
      AuthorizeAgent(context_, connection.principal(), info, claimed_id);
  if (allowed.ok())
    allowed =
        CheckReportedReservations(context_, connection, request, claimed_id);
  const std::string& seen = request.has_register_agent()
                                ? request.register_agent().seen_changes()
                                : request.reregister_agent().seen_changes();
  if (allowed.ok() && context_.on_witness &&
      !context_.on_witness(info.hostname(), seen,
                           request.reregister_agent().newest_term()))
    allowed = absl::DataLossError("it has seen a change that the log lacks");
  if (allowed.ok()) return true;
  LOG(WARNING) << "closing the link of the agent at "
               << connection.address().ToString() << ": " << allowed.message();
  connection.Break(allowed);
  return false;
}

void Agents::OnMessage(AgentConnection& connection,
                       wire::AgentMessage message) {
  switch (message.kind_case()) {
    case wire::AgentMessage::kRegisterAgent:
      // A new agent replaces the one that was registered at its address.
      if (!Authorize(connection, message,
                     registration_.IdAt(connection.address()).value_or(""))) {
        return;
      }
      return registration_.OnRegister(connection, message);
    case wire::AgentMessage::kReregisterAgent:
      if (const auto& info = message.reregister_agent().agent_info();
          !Authorize(connection, message, info.id().value())) {
        return;
      }
      return reregistration_.OnReregister(connection, std::move(message));
    case wire::AgentMessage::kPong:
      if (!HasLostLogin(context_, connection)) break;
      return connection.Break(absl::UnauthenticatedError(
          "its principal has been removed from --credentials"));
    default:
      break;
  }
  Agent* agent = connection.agent();
  if (agent == nullptr) {
    ++context_.metrics.AddCounter("master/dropped_messages");
    return;
  }
  OnRegisteredMessage(*agent, std::move(message));
}

bool Agents::OnRepeatedReregistration(AgentConnection& connection) {
  return reregistration_.AnswerAgain(connection);
}

void Agents::OnRegisteredMessage(Agent& agent, wire::AgentMessage message) {
  switch (message.kind_case()) {
    case wire::AgentMessage::kPong:
      NoteFullDisk(agent, message.pong(), offers_);
      NoteCondition(agent, message.pong(), context_.clock().WallNow());
      // The next pong renews this, unless the agent has restarted meanwhile.
      if (message.pong().shutting_down())
        offers_.Withhold(agent, 2 * context_.options.agent_ping_timeout);
      return health_.OnPong(agent);
    case wire::AgentMessage::kStatusUpdate:
      ++context_.metrics.AddCounter("master/messages_status_update");
      // A framework that has ended would never acknowledge the update.
      if (const std::string& id =
              message.status_update().framework_id().value();
          context_.registry->state().HasEnded(id)) {
        frameworks_.ShutDownOn(agent, id);
      }
      return tasks_.OnStatusUpdate(agent,
                                   std::move(*message.mutable_status_update()));
    case wire::AgentMessage::kOperationStatusUpdate:
      return context_.operations->OnStatus(agent,
                                           message.operation_status_update());
    case wire::AgentMessage::kExecutorExited:
      ++context_.metrics.AddCounter("master/messages_exited_executor");
      return OnExecutorExited(agent, message.executor_exited());
    case wire::AgentMessage::kExecutorMessage: {
      ++context_.metrics.AddCounter("master/messages_executor_to_framework");
      const wire::FrameworkMessage& from = message.executor_message();
      if (from.executor_id().value() == wire::kPowerOff)
        return RelayPowerOff(agent, from.data(), context_.cluster, offers_);
      if (from.framework_id().value().empty() && on_answer_)
        return on_answer_(agent, from.data());
      Framework* framework =
          context_.cluster.FindFramework(from.framework_id().value());
      const bool valid = framework != nullptr && framework->connected();
      ++context_.metrics.AddCounter(valid ? kValidMessages : kInvalidMessages);
      if (!valid) return;
      return SendMessage(*framework, agent.id, from.executor_id().value(),
                         from.data());
    }
    case wire::AgentMessage::kNetworkReport:
      if (context_.on_network_report)
        context_.on_network_report(agent, message.network_report());
      return;
    case wire::AgentMessage::kSubscribeToTokens:
      if (context_.tokens == nullptr) return;
      context_.tokens->tickets().OnSubscribed(agent,
                                              message.subscribe_to_tokens());
      return context_.tokens->Subscribe(agent);
    case wire::AgentMessage::kUnregisterAgent:
      ++context_.metrics.AddCounter("master/messages_unregister_slave");
      return OnUnregister(agent);
    default:
      ++context_.metrics.AddCounter("master/dropped_messages");
      LOG(WARNING) << "agent " << agent.id
                   << " sent a message of unexpected kind "
                   << message.kind_case();
  }
}

void Agents::OnExecutorExited(Agent& agent,
                              const wire::ExecutorExited& message) {
  const std::string& framework_id = message.framework_id().value();
  const std::string& executor_id = message.executor_id().value();
  auto executors = agent.executors.find(framework_id);
  // The master does not track or report the command executor of a task.
  if (executors == agent.executors.end() ||
      executors->second.count(executor_id) == 0) {
    return;
  }
  context_.cluster.RemoveExecutor(agent, framework_id, executor_id);
  Framework* framework = context_.cluster.FindFramework(framework_id);
  if (framework == nullptr) return;
  std::optional<int> status;
  if (message.has_wait_status()) status = message.wait_status();
  SendExecutorFailure(*framework, agent.id, executor_id, status);
}

void Agents::OnUnregister(Agent& agent) {
  const bool is_down = agent.unavailability && agent.deactivated;
  removal_.RemoveFromRegistry(agent.id,
                              is_down ? AgentRemoval::Cause::kMachineDown
                                      : AgentRemoval::Cause::kUnregistered);
}

void Agents::OnClosed(AgentConnection& connection, const absl::Status& reason) {
  if (Agent* agent = connection.agent()) {
    LOG(WARNING) << "agent " << agent->id << " at " << agent->address.ToString()
                 << " is disconnected: " << reason;
    Disconnect(*agent);
  }
  links_.Drop(connection.id());
}

void Agents::Disconnect(Agent& agent) {
  context_.cluster.SetPeer(agent, nullptr);
  offers_.RescindAll(agent);
  tasks_.LoseUncheckpointed(agent);
  health_.AwaitLink(agent);
}

}  // namespace quorate::master
