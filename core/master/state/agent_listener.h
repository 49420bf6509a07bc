// For components that take part in the registration and removal of agents.

#ifndef QUORATE_CORE_MASTER_STATE_AGENT_LISTENER_H_
#define QUORATE_CORE_MASTER_STATE_AGENT_LISTENER_H_

#include "absl/status/status.h"
#include "core/master/state/cluster.h"

namespace quorate::master {

class AgentListener {
 public:
  virtual ~AgentListener() = default;

  // If this returns an error, the agent is shut down with its message.
  virtual absl::Status CheckAgent(const mesos::v1::AgentInfo&,
                                  const io::Endpoint&) const {
    return absl::OkStatus();
  }

  // The agent has registered, and the master has taken over its tasks. Called
  // before any new offer of it is made.
  virtual void OnAgentRegistered(Agent&) {}
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_AGENT_LISTENER_H_
