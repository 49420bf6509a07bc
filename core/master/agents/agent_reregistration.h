// Reregisters agents that already have an id: after a broken link, a restart, a
// partition or a master failover.
//
// If the registry does not hold the agent as it now describes itself, the
// registry is written first. The master then answers the agent and takes over
// its frameworks, tasks and operations. If the agent repeats its request while
// the write is pending, the newest request is the one that counts.
//
// One write of the registry may hold thousands of agents. They are taken over a
// few in each turn of the event loop, so that the log's heartbeats do not wait.

#ifndef QUORATE_CORE_MASTER_AGENTS_AGENT_REREGISTRATION_H_
#define QUORATE_CORE_MASTER_AGENTS_AGENT_REREGISTRATION_H_

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "core/master/agents/agent_admission.h"
#include "core/master/agents/agent_health.h"
#include "core/master/agents/agent_links.h"
#include "core/master/agents/agent_recovery.h"
#include "core/master/agents/agent_registration.h"
#include "core/master/agents/agent_removal.h"
#include "core/master/agents/registration_request.h"
#include "core/master/offers/offers.h"
#include "core/master/state/context.h"
#include "core/master/tasks/frameworks.h"
#include "core/master/tasks/tasks.h"

namespace quorate::master {

class AgentReregistration {
 public:
  // All arguments outlive this object.
  AgentReregistration(Context& context, Offers& offers, Tasks& tasks,
                      Frameworks& frameworks, AgentLinks& links,
                      AgentHealth& health, AgentRecovery& recovery,
                      AgentRemoval& removal, AgentAdmission& admission,
                      const AgentRegistration& registration);

  // Handles an authorized ReregisterAgent message. An agent that is invalid,
  // was marked gone or has moved to another host is shut down. An agent that
  // may be acceptable later gets no answer, and retries.
  void OnReregister(AgentConnection& connection, wire::AgentMessage message);

  // Returns a message without content to merge `payload` into. While agents
  // return to a new leader, each request reuses the memory of the previous one,
  // which saves about half of all allocations.
  wire::AgentMessage BlankFor(absl::string_view payload);

  // Answers the repetition of a completed reregistration without processing it
  // again. Many agents repeat their requests while a new leader is busy, and
  // each would cost as much as the first. Returns false, and does nothing, if
  // the agent is not registered, is leaving or has a request pending.
  bool AnswerAgain(AgentConnection& connection);

  // True while a request of the agent waits for the registry.
  bool IsPending(const std::string& id) const { return pending_.count(id) > 0; }

  // Agents documents this method.
  std::optional<uint32_t> NewerGeneration() const;

 private:
  using Entry = registry::Registry::Agent;

  struct Written {
    std::string id;
    Entry entry;
    absl::Status outcome;
  };

  // Returns true if the agent has been shut down or is ignored.
  bool Reject(AgentConnection& connection,
              const wire::ReregisterAgent& message);
  // Returns true, and records it, if the agent would refuse this master's term.
  bool HasNewerGeneration(const wire::ReregisterAgent& message);
  // Writes until the registry holds what the newest request says.
  void Write(const std::string& id);
  bool NoteLink(const std::string& id, uint64_t link);
  void ScheduleTurn();
  void RunTurn();
  void OnWritten(const std::string& id, const Entry& written,
                 const absl::Status& outcome);
  void OnReadmitted(const std::string& id);
  void Recycle(wire::AgentMessage request);
  // `is_first` is true unless this link has registered the agent before.
  void Refresh(Agent& agent, const wire::ReregisterAgent& message,
               bool is_first);
  void Readmit(Agent& agent, const wire::ReregisterAgent& message,
               bool is_first);
  void RecoverFrameworks(Agent& agent, const wire::ReregisterAgent& message);
  void SendReregistered(Agent& agent);
  wire::AgentMessage ReregisteredMessage(const std::string& id) const;

  Context& context_;
  Offers& offers_;
  Tasks& tasks_;
  Frameworks& frameworks_;
  AgentLinks& links_;
  AgentHealth& health_;
  AgentRecovery& recovery_;
  AgentRemoval& removal_;
  AgentAdmission& admission_;
  const AgentRegistration& registration_;

  std::map<std::string, RegistrationRequest> pending_;  // By agent id.
  // By agent id: the newest link on which it has asked to register again.
  std::map<std::string, uint64_t> newest_links_;
  std::deque<Written> written_;  // These are still pending.
  io::Timer turn_;
  wire::AgentMessage spare_;
  size_t reused_bytes_ = 0;  // Parsed since the spare was last freed.
  uint32_t newer_generation_ = 0;
  io::Instant newer_generation_expiry_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_AGENT_REREGISTRATION_H_
