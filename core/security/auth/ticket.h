// Tickets, which stand for a caller's login on one agent, for one purpose and
// for a short time: "Authorization: Bearer qtt_...".
//
// The leading master signs them with a key that the agent has chosen, so an
// agent gains nothing from the tickets that it receives.

#ifndef QUORATE_CORE_SECURITY_AUTH_TICKET_H_
#define QUORATE_CORE_SECURITY_AUTH_TICKET_H_

#include <chrono>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "io/clock.h"

namespace quorate::auth {

inline constexpr io::Duration kTicketLifetime = std::chrono::minutes(5);

struct Ticket {
  // The numbers are part of the ticket's text.
  enum class Purpose { kLogs = 1, kUsage = 2, kExec = 3, kFlags = 4 };

  std::string principal;
  Purpose purpose = Purpose::kLogs;
  // For kExec: the flat id ("parent.child") of the container to enter. For
  // kLogs: the path that is granted.
  std::string container = {};
  // A team's rights allow it, so the agent's ACLs do not apply.
  bool granted = false;
  // On the agent's monotonic clock, so that wall clocks need not agree.
  io::Instant expires = {};
};

std::string SignTicket(absl::string_view key, const Ticket& ticket);

// Unauthenticated, with the reason, unless SignTicket made `text` with `key`
// and the ticket has not expired.
absl::StatusOr<Ticket> VerifyTicket(absl::string_view key,
                                    absl::string_view text, io::Instant now);

// The request's bearer token, if it begins like a ticket.
std::optional<std::string> TicketTextOf(const http::Request& request);

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_TICKET_H_
