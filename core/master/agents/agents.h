// The leading master's side of the agent protocol. Agents dispatches the
// messages of agents to these parts, each of which owns its state:
//
//   AgentLinks           the connections
//   AgentHealth          pings, timeouts, and rate limits on unreachability
//   AgentRecovery        admitted agents that have yet to reregister
//   AgentRemoval         marking agents unreachable or gone, and removing them
//   AgentAdmission       the limit on agents, and the AgentListeners
//   AgentRegistration    agents without an id
//   AgentReregistration  agents with an id
//   RegistryGc           pruning unreachable and gone agents
//
// The registry is written first: an agent learns that it is registered, and
// frameworks learn that its tasks are lost, only when a quorum of masters has
// that on disk. A master that is deposed meanwhile has therefore announced
// nothing that its successor does not know.

#ifndef QUORATE_CORE_MASTER_AGENTS_AGENTS_H_
#define QUORATE_CORE_MASTER_AGENTS_AGENTS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/master/agents/agent_admission.h"
#include "core/master/agents/agent_connection.h"
#include "core/master/agents/agent_health.h"
#include "core/master/agents/agent_links.h"
#include "core/master/agents/agent_recovery.h"
#include "core/master/agents/agent_registration.h"
#include "core/master/agents/agent_removal.h"
#include "core/master/agents/agent_reregistration.h"
#include "core/master/agents/registry_gc.h"
#include "core/master/offers/offers.h"
#include "core/master/state/agent_listener.h"
#include "core/master/state/context.h"
#include "core/master/tasks/frameworks.h"
#include "core/master/tasks/tasks.h"
#include "core/protocol/link/link.h"

namespace quorate::master {

class Agents : private AgentConnection::Handler, private AgentHealth::Delegate {
 public:
  // All arguments outlive this object.
  Agents(Context& context, Offers& offers, Tasks& tasks,
         Frameworks& frameworks);
  ~Agents() override;

  // Call this when the master begins to lead. The agents in the registry then
  // have --agent_reregister_timeout to reregister.
  void Start();

  // Records that the agent will never come back. The agent is shut down and
  // rejected from then on, and its tasks are gone. `done` gets OK once that is
  // durable, even if it was before; NotFound if no master can have assigned the
  // id (that of a removed agent is accepted); and Unavailable if the agent is
  // already being removed or marked, or the registry could not be written.
  using OnMarked = AgentRemoval::OnMarked;
  void MarkGone(const std::string& id, OnMarked done);

  // Orders a connected agent to shut down. It is removed when it unregisters.
  void ShutDownForMaintenance(Agent& agent, absl::string_view reason);

  // `listener` outlives all registrations.
  void AddListener(AgentListener* listener) {
    admission_.AddListener(listener);
  }

  // `take` gets the answers to the master's own questions, which are framework
  // messages with an empty framework id.
  using OnAnswer = std::function<void(const Agent&, const std::string& data)>;
  void OnAnswers(OnAnswer take) { on_answer_ = std::move(take); }

  // The highest generation above this master's that an agent has recently
  // reported as accepted. Such an agent refuses this master.
  std::optional<uint32_t> NewerGeneration() const {
    return reregistration_.NewerGeneration();
  }

  // Takes over a link whose handshake has Purpose::kAgent.
  void Accept(std::unique_ptr<wire::Link> link);
  // The number of links whose agents are not registered yet.
  size_t unregistered() const { return links_.unregistered(); }

 private:
  // AgentConnection::Handler.
  void OnMessage(AgentConnection& connection,
                 wire::AgentMessage message) override;
  wire::AgentMessage BlankFor(absl::string_view payload) override {
    return reregistration_.BlankFor(payload);
  }
  bool OnRepeatedReregistration(AgentConnection& connection) override;
  void OnClosed(AgentConnection& connection,
                const absl::Status& reason) override;

  // AgentHealth::Delegate.
  bool IsLeaving(const std::string& id) const override;
  bool IsReregistering(const std::string& id) const override;
  void MarkUnreachable(const std::string& id,
                       const std::string& reason) override;

  // Closes the link and returns false if the ACLs reject the agent, or if this
  // master lacks a change that the agent has seen.
  bool Authorize(AgentConnection& connection, const wire::AgentMessage& request,
                 const std::string& claimed_id);
  void OnRegisteredMessage(Agent& agent, wire::AgentMessage message);
  void OnExecutorExited(Agent& agent, const wire::ExecutorExited& message);
  void OnUnregister(Agent& agent);
  void Disconnect(Agent& agent);

  Context& context_;
  Offers& offers_;
  Tasks& tasks_;
  Frameworks& frameworks_;
  OnAnswer on_answer_;

  // Each part refers only to parts that are declared before it.
  AgentLinks links_;
  AgentHealth health_;
  AgentRecovery recovery_;
  AgentRemoval removal_;
  AgentAdmission admission_;
  AgentRegistration registration_;
  AgentReregistration reregistration_;
  RegistryGc registry_gc_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_AGENTS_H_
