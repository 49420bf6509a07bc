#include "core/master/agents/agent_admission.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/master/state/host_settings.h"
#include "core/master/state/limits.h"
#include "io/status_macros.h"

namespace quorate::master {

absl::Status AgentAdmission::AskListeners(const mesos::v1::AgentInfo& info,
                                          const io::Endpoint& address) const {
  for (const AgentListener* listener : listeners_) {
    RETURN_IF_ERROR(listener->CheckAgent(info, address));
  }
  return absl::OkStatus();
}

void AgentAdmission::NotifyRegistered(Agent& agent) {
  for (AgentListener* listener : listeners_) listener->OnAgentRegistered(agent);
}

bool AgentAdmission::full() const {
  return context_.registry->state().admitted().size() + reserved_ >= kMaxAgents;
}

Agent& AgentAdmission::Add(const mesos::v1::AgentInfo& info, Resources total,
                           AgentConnection& connection) {
  auto agent = std::make_unique<Agent>();
  agent->id = info.id().value();
  agent->info = WithLabels(context_, info);
  agent->address = connection.address();
  agent->registered_time = context_.clock().WallNow();
  agent->total = std::move(total);
  Agent& added = context_.cluster.AddAgent(std::move(agent));
  links_.Attach(added, connection);
  return added;
}

int64_t AgentAdmission::PingTimeoutNs() const {
  return (context_.options.agent_ping_timeout *
          std::max(context_.options.max_agent_ping_timeouts, 2))
      .count();
}

}  // namespace quorate::master
