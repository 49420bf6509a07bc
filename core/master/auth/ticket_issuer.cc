#include "core/master/auth/ticket_issuer.h"

#include <algorithm>
#include <chrono>

#include "core/security/auth/security.h"

namespace quorate::master {
namespace {

constexpr size_t kMaxTicketKeyBytes = 64;
// Keeps the arithmetic on an agent's clock from overflowing.
constexpr io::Duration kMaxAgentClock = std::chrono::years(100);

}  // namespace

void TicketIssuer::OnSubscribed(const Agent& agent,
                                const wire::SubscribeToTokens& subscription) {
  if (recipients_.size() > 2 * context_.cluster.agents().size()) {
    std::erase_if(recipients_, [this](const auto& entry) {
      return context_.cluster.FindAgent(entry.first) == nullptr;
    });
  }
  const io::Instant now(std::clamp(io::Duration(subscription.now_ns()),
                                   -kMaxAgentClock, kMaxAgentClock));
  recipients_[agent.id] = {
      .key = subscription.ticket_key().substr(0, kMaxTicketKeyBytes),
      .clock_offset = now - context_.clock().Now()};
}

bool TicketIssuer::replaces_logins() const {
  return context_.security->config().credentials.has_value();
}

std::string TicketIssuer::Issue(const std::string& agent_id,
                                auth::Ticket ticket) const {
  const auto found = recipients_.find(agent_id);
  if (found == recipients_.end() || found->second.key.empty() ||
      ticket.principal.empty())
    return "";
  const Recipient& agent = found->second;
  ticket.expires =
      context_.clock().Now() + agent.clock_offset + auth::kTicketLifetime;
  return auth::SignTicket(agent.key, ticket);
}

}  // namespace quorate::master
