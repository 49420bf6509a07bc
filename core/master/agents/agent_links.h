// Owns the connections of all agents, and attaches them to registered agents.

#ifndef QUORATE_CORE_MASTER_AGENTS_AGENT_LINKS_H_
#define QUORATE_CORE_MASTER_AGENTS_AGENT_LINKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "core/master/agents/agent_connection.h"
#include "core/master/state/context.h"
#include "core/protocol/link/link.h"

namespace quorate::master {

class AgentLinks {
 public:
  // `handler` receives the events of every connection. Both arguments outlive
  // this object, and no connection may still be a peer when it is destroyed.
  AgentLinks(Context& context, AgentConnection::Handler& handler);

  // Starts a connection on `link`, or closes the link if kMaxUnregisteredLinks
  // others are already waiting for registration.
  void Accept(std::unique_ptr<wire::Link> link);

  // Returns null if the connection has been dropped. Code that waits for the
  // registry keeps the id of a connection, never a pointer.
  AgentConnection* Find(uint64_t id);

  // Makes `connection` the agent's peer, drops its previous connection, and
  // clears its missed pings and its reregistration timeout.
  void Attach(Agent& agent, AgentConnection& connection);

  // Closes a connection that is no agent's peer. It is destroyed in the next
  // turn of the event loop, so this may be called from its own callbacks.
  void Drop(uint64_t id);

  // The number of connections that have not been attached to an agent yet.
  size_t unregistered() const { return unregistered_; }

 private:
  Context& context_;
  AgentConnection::Handler& handler_;
  uint64_t last_connection_ = 0;
  std::map<uint64_t, std::unique_ptr<AgentConnection>> connections_;
  size_t unregistered_ = 0;
  // Dropped connections, which `cleanup_timer_` destroys.
  std::map<uint64_t, std::unique_ptr<AgentConnection>> closed_;
  io::Timer cleanup_timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AGENTS_AGENT_LINKS_H_
