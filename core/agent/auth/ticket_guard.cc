#include "core/agent/auth/ticket_guard.h"

#include <algorithm>
#include <chrono>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/protocol/wire/agent.pb.h"

namespace quorate::agent {

void TicketGuard::Describe(wire::SubscribeToTokens& subscription) {
  constexpr size_t kKeyBytes = 32;
  while (seed_.size() < kKeyBytes) seed_ += environment_.random().UuidBytes();
  const io::Instant now = environment_.clock().Now();
  std::erase_if(former_keys_,
                [now](const auto& key) { return key.second <= now; });
  if (!key_.empty()) former_keys_[key_] = now + auth::kTicketLifetime;
  key_ = crypto::HmacSha256(seed_, key_);
  subscription.set_ticket_key(key_);
  subscription.set_now_ns(now.time_since_epoch().count());
}

absl::StatusOr<auth::Ticket> TicketGuard::Authenticate(http::Request& request) {
  const std::string text = auth::TicketTextOf(request).value_or("");
  const io::Instant now = environment_.clock().Now();
  absl::StatusOr<auth::Ticket> ticket = auth::VerifyTicket(key_, text, now);
  for (const auto& [key, expires] : former_keys_) {
    if (ticket.ok() || expires <= now) continue;
    const auto former = auth::VerifyTicket(key, text, now);
    if (!former.ok()) continue;
    ticket = former;
    ticket->expires = std::min(ticket->expires, expires);
  }
  if (!ticket.ok()) return ticket;
  const std::shared_ptr<const auth::Acls>& acls = settings_.acls();
  // Every login on the masters, even an agent's, would otherwise open an agent
  // that is protected only by its own list of principals.
  if (!ticket->granted && (acls == nullptr || acls->permissive()) &&
      !settings_.credentials().Has(ticket->principal)) {
    return absl::UnauthenticatedError(absl::StrCat(
        "This agent does not know the principal '", ticket->principal,
        "'; add it to --http_credentials, or to --acls that are not "
        "permissive"));
  }
  request.principal = ticket->principal;
  if (acls != nullptr) {
    request.approver =
        std::make_shared<const auth::Approver>(acls, request.principal);
  }
  const auto session =
      sessions_.find({ticket->principal, ticket->container, ticket->granted});
  if (session != sessions_.end())
    session->second = std::max(session->second, ticket->expires);
  return ticket;
}

void TicketGuard::WatchSession(const auth::Ticket& ticket,
                               http::Responder& responder) {
  if (!std::exchange(watching_, true)) WatchExpiry();
  const std::tuple session(ticket.principal, ticket.container, ticket.granted);
  sessions_.emplace(session, ticket.expires);
  streams_.Watch(responder, [this, session, acls = settings_.acls()] {
    return acls == settings_.acls() && sessions_.contains(session);
  });
}

void TicketGuard::WatchExpiry() {
  timer_ = environment_.clock().RunAfter(std::chrono::seconds(1), [this] {
    std::erase_if(sessions_, [this](const auto& session) {
      return session.second <= environment_.clock().Now();
    });
    streams_.CutRevoked();
    WatchExpiry();
  });
}

}  // namespace quorate::agent
