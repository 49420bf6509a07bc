// What a call to the agent is about to do, and which permissions that needs.

#ifndef QUORATE_CORE_AGENT_AUTH_INTENTS_H_
#define QUORATE_CORE_AGENT_AUTH_INTENTS_H_

#include <functional>
#include <string>

#include "core/agent/auth/access_table.h"
#include "core/protocol/api/agent.pb.h"
#include "core/security/auth/http_guard.h"
#include "core/security/auth/token.h"

namespace quorate::agent {

class Workload;

// The agent's containers, as far as authorization needs to know them.
struct Inventory {
  const Workload& workload;
  // The user of the container with that flat ID ("parent.child"). Empty if the
  // container is unknown or runs as the agent's own user.
  std::function<std::string(const std::string& id)> user_of;
};

// For a caller with a password, or an anonymous one.
auth::Intent OperatorIntent(const Inventory& inventory, const CallRule& rule,
                            const mesos::v1::agent::Call& call);

// Why the call's ContainerInfo is refused, or empty if it is not. A nested
// container gets no privileges, images or host paths other than those that the
// framework asked for in a task.
std::string ContainerObjection(const Inventory& inventory,
                               const mesos::v1::agent::Call& call);

// Why the executor with these claims may not make the call, or empty if it may.
// It may only manage the containers below its own, and ContainerObjection
// applies. `network_only` is api::kNetworkOnlyHeader.
std::string ExecutorObjection(const Inventory& inventory,
                              const auth::ExecutorClaims& claims,
                              const mesos::v1::agent::Call& call,
                              bool network_only);

// Whether the ticket is valid for the call.
bool TicketCovers(const auth::Ticket& ticket,
                  const mesos::v1::agent::Call& call);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_AUTH_INTENTS_H_
