#include "core/master/tokens/ticket_issuer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "core/auth/access_token.h"
#include "core/auth/security.h"
#include "core/master/state/events.h"

namespace quorate::master {
namespace {

// An old agent does not acknowledge a token, so a new one gets this head start
// over the request that uses it.
constexpr io::Duration kLocalTokenHeadStart = std::chrono::milliseconds(500);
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

bool TicketIssuer::PredatesTickets(const std::string& agent_id) const {
  const auto found = recipients_.find(agent_id);
  return found != recipients_.end() && found->second.key.empty();
}

void TicketIssuer::Issue(const std::string& agent_id, auth::Ticket ticket,
                         OnTicket done) {
  const auto found = recipients_.find(agent_id);
  if (found == recipients_.end() || ticket.principal.empty()) return done("");
  const Recipient& agent = found->second;
  if (agent.key.empty())
    return IssueLocalToken(agent_id, ticket.principal, std::move(done));
  ticket.expires =
      context_.clock().Now() + agent.clock_offset + auth::kTicketLifetime;
  done(auth::SignTicket(agent.key, ticket));
}

// The token stays the same and is prolonged, because the agent ends a session
// with the token that began it.
void TicketIssuer::IssueLocalToken(const std::string& agent_id,
                                   const std::string& principal,
                                   OnTicket done) {
  const io::Instant now = context_.clock().Now();
  LocalToken& token = recipients_.at(agent_id).tokens[principal];
  const bool is_new = token.text.empty();
  if (is_new) token.text = auth::NewAccessToken(context_.environment.random());
  if (is_new || now - token.sent_at > auth::kTicketLifetime / 2) {
    token.usable_at = now + kLocalTokenHeadStart;
  }
  if (is_new || now - token.sent_at > auth::kTokenRenewal) {
    token.sent_at = now;
    context_.registry->Confirm(std::bind_front(
        &TicketIssuer::SendLocalToken, this, agent_id, principal, token.text));
  }
  if (now >= token.usable_at) return done(token.text);
  const auto delay = delays_.emplace(delays_.end());
  *delay = context_.clock().RunAfter(
      token.usable_at - now,
      [this, delay, text = token.text, done = std::move(done)] {
        done(text);
        delays_.erase(delay);
      });
}

void TicketIssuer::SendLocalToken(const std::string& agent_id,
                                  const std::string& principal,
                                  const std::string& text) {
  const Agent* agent = context_.cluster.FindAgent(agent_id);
  if (agent == nullptr || !agent->connected()) return;
  wire::AgentMessage message;
  *message.mutable_token_update()->mutable_term() = context_.term;
  wire::TokenUpdate::Token& added =
      *message.mutable_token_update()->add_added();
  added.set_hash(crypto::Sha256(text));
  added.set_principal(principal);
  *added.mutable_expires() =
      MakeTime(context_.clock().WallNow() + auth::kTicketLifetime);
  agent->peer->Send(message);
}

}  // namespace quorate::master
