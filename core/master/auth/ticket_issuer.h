// Issues the tickets of core/security/auth/ticket.h.

#ifndef QUORATE_CORE_MASTER_AUTH_TICKET_ISSUER_H_
#define QUORATE_CORE_MASTER_AUTH_TICKET_ISSUER_H_

#include <map>
#include <string>

#include "core/master/state/context.h"
#include "core/security/auth/ticket.h"

namespace quorate::master {

class TicketIssuer {
 public:
  // `context` outlives this object.
  explicit TicketIssuer(Context& context) : context_(context) {}

  void OnSubscribed(const Agent& agent,
                    const wire::SubscribeToTokens& subscription);

  // False if this master has no logins. A caller's password is then meant for
  // the agents themselves.
  bool replaces_logins() const;

  // Sets the ticket's expiry, and returns a bearer token. That is empty if the
  // agent has asked for none, or if the caller is anonymous.
  std::string Issue(const std::string& agent_id, auth::Ticket ticket) const;

 private:
  struct Recipient {
    std::string key;
    io::Duration clock_offset = {};  // Its monotonic clock less this master's.
  };

  Context& context_;
  std::map<std::string, Recipient> recipients_;  // By agent id.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_TICKET_ISSUER_H_
