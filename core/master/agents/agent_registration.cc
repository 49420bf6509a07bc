#include "core/master/agents/agent_registration.h"

#include <glog/logging.h>

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::master {

AgentRegistration::AgentRegistration(Context& context, Offers& offers,
                                     AgentLinks& links, AgentHealth& health,
                                     AgentRecovery& recovery,
                                     AgentRemoval& removal,
                                     AgentAdmission& admission)
    : context_(context),
      offers_(offers),
      links_(links),
      health_(health),
      recovery_(recovery),
      removal_(removal),
      admission_(admission) {}

void AgentRegistration::OnRegister(AgentConnection& connection,
                                   const wire::AgentMessage& message) {
  ++context_.metrics.AddCounter("master/messages_register_slave");
  const wire::RegisterAgent& wanted = message.register_agent();
  if (!connection.Claim("")) return;
  if (!connection.agent_id().empty()) {
    // The agent has not received the answer yet.
    if (connection.agent() != nullptr) SendRegistered(*connection.agent());
    return;
  }
  if (!IsSupportedAgentVersion(wanted.version())) {
    LOG(WARNING) << "ignoring the agent at " << connection.address().ToString()
                 << ": its version " << wanted.version()
                 << " is older than 1.0.0";
    return;
  }
  const io::Endpoint address = connection.address();
  absl::Status valid = ValidateAgentResources(wanted);
  if (valid.ok()) {
    valid = CheckAgentDomain(wanted.agent_info(), context_.options);
  }
  if (!valid.ok()) return connection.SendShutdown(valid.message());
  // If the agent of a machine that is down exited, its supervisor would restart
  // it in a loop.
  valid = admission_.AskListeners(wanted.agent_info(), address);
  if (!valid.ok()) {
    return connection.SendShutdown(valid.message(), /*temporary=*/true);
  }
  const bool pending = pending_.count(address) > 0;
  if (!pending && admission_.full()) {
    return connection.SendShutdown("There are too many agents");
  }
  pending_[address] = {.connection = connection.id(),
                       .address = address,
                       .message = message,
                       .principal = connection.principal()};
  if (pending) return;
  ReplaceFormerAt(address);
  Admit(address);
}

std::optional<std::string> AgentRegistration::IdAt(
    const io::Endpoint& address) const {
  const Agent* agent = context_.cluster.FindAgentAt(address);
  return agent != nullptr ? agent->id : recovery_.FindAt(address);
}

// An agent that registers from this address has lost its id, so nothing that it
// ran under that id is left.
void AgentRegistration::ReplaceFormerAt(const io::Endpoint& address) {
  if (const std::optional<std::string> id = IdAt(address)) {
    removal_.RemoveFromRegistry(*id, AgentRemoval::Cause::kRegisteredAnew);
  }
}

void AgentRegistration::Admit(const io::Endpoint& address) {
  const std::string id = absl::StrCat(context_.id(), "-S", next_agent_++);
  const Entry entry = RegistryEntryOf(pending_.at(address), id);
  registry::Operation operation;
  CopyEntry(entry, operation.mutable_admit_agent());
  undelivered_.insert(id);
  admission_.ReserveSlot();
  context_.registry->Apply(std::move(operation),
                           [this, address, entry](const absl::Status& outcome) {
                             admission_.ReleaseSlot();
                             OnAdmitted(address, entry, outcome);
                           });
}

void AgentRegistration::OnAdmitted(const io::Endpoint& address,
                                   const Entry& written,
                                   const absl::Status& outcome) {
  const std::string& id = written.info().id().value();
  if (!outcome.ok()) {
    undelivered_.erase(id);
    // Another agent has reregistered under that id. Try the next one.
    if (absl::IsAlreadyExists(outcome)) return Admit(address);
    // The agent will retry.
    pending_.erase(address);
    return removal_.AwaitReturn(id);
  }
  const RegistrationRequest& newest = pending_.at(address);
  if (links_.Find(newest.connection) == nullptr) {
    pending_.erase(address);
    return RemoveUndelivered(id);
  }
  const Entry entry = RegistryEntryOf(newest, id);
  if (!IsSameEntry(entry, written)) return Correct(address, entry);
  undelivered_.erase(id);
  Register(address, id);
}

// The agent restarted with other resources while the write was pending.
// Frameworks must be offered only the resources that it has now.
void AgentRegistration::Correct(const io::Endpoint& address,
                                const Entry& entry) {
  registry::Operation operation;
  CopyEntry(entry, operation.mutable_update_agent());
  context_.registry->Apply(std::move(operation),
                           [this, address, entry](const absl::Status& outcome) {
                             OnAdmitted(address, entry, outcome);
                           });
}

void AgentRegistration::Register(const io::Endpoint& address,
                                 const std::string& id) {
  const RegistrationRequest request =
      std::move(pending_.extract(address).mapped());
  mesos::v1::AgentInfo info = request.message.register_agent().agent_info();
  info.mutable_id()->set_value(id);
  Agent& agent =
      admission_.Add(info, TotalResourcesOf(request.message.register_agent()),
                     *links_.Find(request.connection));
  CopyVersionAndCapabilities(request.message.register_agent(), agent);
  ++context_.metrics.AddCounter("master/slave_registrations");
  LOG(INFO) << "agent " << agent.id << " at " << agent.address.ToString()
            << " (" << agent.info.hostname() << ") is registered with "
            << agent.total.ToText();
  SendRegistered(agent);
  // The ping must follow the answer: until then the agent ignores this master.
  health_.Ping(agent.id);
  admission_.NotifyRegistered(agent);
  offers_.Poke();
}

// The agent disconnected before it could be sent its id.
void AgentRegistration::RemoveUndelivered(const std::string& id) {
  registry::Operation operation;
  operation.mutable_remove_agent()->mutable_id()->set_value(id);
  context_.registry->Apply(std::move(operation),
                           [this, id](const absl::Status&) {
                             undelivered_.erase(id);
                             removal_.AwaitReturn(id);
                           });
}

void AgentRegistration::SendRegistered(Agent& agent) {
  wire::AgentMessage message;
  wire::AgentRegistered& registered = *message.mutable_agent_registered();
  registered.mutable_agent_id()->set_value(agent.id);
  *registered.mutable_term() = context_.term;
  registered.set_ping_timeout_ns(admission_.PingTimeoutNs());
  agent.peer->Send(message);
}

}  // namespace quorate::master
