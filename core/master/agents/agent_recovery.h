// Tracks the recovered agents: those that the registry has admitted, but that
// have not registered with this master. It maintains Cluster::recovered_agents
// and has the agents marked unreachable if they do not reregister in time.

#ifndef QUORATE_CORE_MASTER_AGENTS_AGENT_RECOVERY_H_
#define QUORATE_CORE_MASTER_AGENTS_AGENT_RECOVERY_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/master/agents/agent_health.h"
#include "core/master/state/context.h"

namespace quorate::master {

class AgentRecovery {
 public:
  // Both arguments outlive this object.
  AgentRecovery(Context& context, AgentHealth& health);

  // Expects every agent of the registry to reregister within
  // --agent_reregister_timeout. If more than --recovery_agent_removal_limit of
  // them are missing then, none is marked unreachable and the timeout restarts.
  void Start();

  // Takes the agent out of the group that Start expects. It stays recovered.
  void StopExpecting(const std::string& id);

  // Records an admitted agent as recovered, with a timeout of its own.
  void AwaitReregistration(const registry::Registry::Agent& entry);

  // Drops the record of an agent that has reregistered or been removed, if any.
  void Forget(const std::string& id);

  // Returns the id of the recovered agent that the registry has at `address`.
  std::optional<std::string> FindAt(const io::Endpoint& address) const;

 private:
  void Add(const registry::Registry::Agent& entry, io::Timer timer);
  void OnTimeout();

  Context& context_;
  AgentHealth& health_;
  // The address and the id of each recovered agent.
  std::set<std::pair<std::string, std::string>> recovered_at_;
  // The number of agents in the registry when this master was elected.
  size_t inherited_ = 0;
  // The inherited agents that have not tried to reregister yet.
  std::set<std::string> expected_;
  // How many of `expected_` the removal limit keeps from becoming unreachable.
  size_t withheld_ = 0;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_AGENT_RECOVERY_H_
