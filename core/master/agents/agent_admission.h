// The steps that registration and reregistration share: enforcing kMaxAgents,
// consulting the AgentListeners, and adding the agent to the cluster.

#ifndef QUORATE_CORE_MASTER_AGENTS_AGENT_ADMISSION_H_
#define QUORATE_CORE_MASTER_AGENTS_AGENT_ADMISSION_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "core/master/agents/agent_links.h"
#include "core/master/state/agent_listener.h"
#include "core/master/state/context.h"

namespace quorate::master {

class AgentAdmission {
 public:
  // Both arguments outlive this object.
  AgentAdmission(Context& context, AgentLinks& links)
      : context_(context), links_(links) {}

  // `listener` outlives all registrations.
  void AddListener(AgentListener* listener) { listeners_.push_back(listener); }
  // Returns the first error with which a listener rejects the agent.
  absl::Status AskListeners(const mesos::v1::AgentInfo& info,
                            const io::Endpoint& address) const;
  void NotifyRegistered(Agent& agent);

  // True if the admitted agents and the reserved slots reach kMaxAgents.
  bool full() const;
  // A slot is reserved for the duration of a registry write that adds an agent.
  void ReserveSlot() { ++reserved_; }
  void ReleaseSlot() { --reserved_; }

  // Adds an agent that the registry has admitted to the cluster, and attaches
  // `connection` to it.
  Agent& Add(const mesos::v1::AgentInfo& info, Resources total,
             AgentConnection& connection);

  // How long an agent waits for a ping before it reconnects. This is at least
  // two ping intervals, so that the next ping can arrive in time.
  int64_t PingTimeoutNs() const;

 private:
  Context& context_;
  AgentLinks& links_;
  std::vector<AgentListener*> listeners_;
  size_t reserved_ = 0;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_AGENT_ADMISSION_H_
