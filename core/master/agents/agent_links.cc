#include "core/master/agents/agent_links.h"

#include <glog/logging.h>

#include <utility>

#include "core/master/state/limits.h"

namespace quorate::master {

AgentLinks::AgentLinks(Context& context, AgentConnection::Handler& handler)
    : context_(context), handler_(handler) {}

void AgentLinks::Accept(std::unique_ptr<wire::Link> link) {
  if (unregistered_ >= kMaxUnregisteredLinks) {
    LOG(WARNING) << "refusing a link from " << link->peer_address().ToString()
                 << ": too many agents wait for registration";
    return;
  }
  ++unregistered_;
  const uint64_t id = ++last_connection_;
  auto& connection = connections_[id];
  connection = std::make_unique<AgentConnection>(context_, handler_, id,
                                                 std::move(link));
  connection->Start();
}

AgentConnection* AgentLinks::Find(uint64_t id) {
  auto it = connections_.find(id);
  return it == connections_.end() ? nullptr : it->second.get();
}

void AgentLinks::Attach(Agent& agent, AgentConnection& connection) {
  AgentConnection* former = ConnectionOf(agent);
  context_.cluster.SetPeer(agent, &connection);
  if (former != nullptr && former != &connection) Drop(former->id());
  if (connection.agent_id().empty()) --unregistered_;
  connection.set_agent_id(agent.id);
  agent.missed_pings = 0;
  agent.silent_rounds = 0;
  agent.awaits_pong = false;
  agent.reregister_timer.Cancel();
}

void AgentLinks::Drop(uint64_t id) {
  auto node = connections_.extract(id);
  if (node.empty()) return;
  if (node.mapped()->agent_id().empty()) --unregistered_;
  closed_.insert(std::move(node));
  cleanup_timer_ = context_.clock().RunAfter(io::Duration::zero(),
                                             [this] { closed_.clear(); });
}

}  // namespace quorate::master
