// Checks the tickets with which the leading master vouches for the agent's
// callers; see core/security/auth/ticket.h.

#ifndef QUORATE_CORE_AGENT_AUTH_TICKET_GUARD_H_
#define QUORATE_CORE_AGENT_AUTH_TICKET_GUARD_H_

#include <map>
#include <string>
#include <tuple>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/security/auth/settings.h"
#include "core/security/auth/stream_registry.h"
#include "core/security/auth/ticket.h"
#include "io/environment.h"

namespace quorate::wire {
class SubscribeToTokens;
}

namespace quorate::agent {

class TicketGuard {
 public:
  // Both outlive this object.
  TicketGuard(io::Environment& environment, auth::Settings& settings)
      : environment_(environment), settings_(settings) {}

  // Adds what a master needs to issue tickets. Each registration has a new key,
  // so that a former leader's key expires with its last tickets.
  void Describe(wire::SubscribeToTokens& subscription);

  // Sets the request's principal and approver, or fails with Unauthenticated.
  absl::StatusOr<auth::Ticket> Authenticate(http::Request& request);

  // A stream in answer to the request is cut when the ACLs change, or when the
  // last ticket that the principal has shown for the container has expired.
  void WatchSession(const auth::Ticket& ticket, http::Responder& responder);

 private:
  void WatchExpiry();

  io::Environment& environment_;
  auth::Settings& settings_;
  std::string seed_;  // Chosen at the first registration of this process.
  std::string key_;
  std::map<std::string, io::Instant> former_keys_;  // With their expiry.
  // The ends of the sessions, by principal, container and Ticket::granted.
  std::map<std::tuple<std::string, std::string, bool>, io::Instant> sessions_;
  auth::StreamRegistry streams_;
  bool watching_ = false;  // From the first session on.
  io::Timer timer_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_AUTH_TICKET_GUARD_H_
