// Issues the tickets of core/auth/ticket.h.
//
// An agent of protocol version 3 knows only access tokens. It is told of one
// that no other server accepts, and that expires like a ticket. An agent
// therefore gets no password by claiming to be old.

#ifndef QUORATE_CORE_MASTER_TOKENS_TICKET_ISSUER_H_
#define QUORATE_CORE_MASTER_TOKENS_TICKET_ISSUER_H_

#include <functional>
#include <list>
#include <map>
#include <string>

#include "core/auth/ticket.h"
#include "core/master/state/context.h"

namespace quorate::master {

class TicketIssuer {
 public:
  // Gets a bearer token, which is empty if the agent has asked for none.
  using OnTicket = std::function<void(const std::string&)>;

  // `context` outlives this object.
  explicit TicketIssuer(Context& context) : context_(context) {}

  void OnSubscribed(const Agent& agent,
                    const wire::SubscribeToTokens& subscription);

  // False if this master has no logins. A caller's password is then meant for
  // the agents themselves.
  bool replaces_logins() const;
  // Whether the agent applies only its own logins and ACLs.
  bool PredatesTickets(const std::string& agent_id) const;

  // Sets the ticket's expiry. An anonymous caller, whose principal is empty,
  // gets none. `done` may be called at once, and is dropped with this object.
  void Issue(const std::string& agent_id, auth::Ticket ticket, OnTicket done);

 private:
  struct LocalToken {
    std::string text;
    io::Instant sent_at = {};
    io::Instant usable_at = {};
  };
  struct Recipient {
    std::string key;  // Empty for an agent that predates tickets.
    io::Duration clock_offset = {};  // Its monotonic clock less this master's.
    std::map<std::string, LocalToken> tokens = {};  // By principal.
  };

  void IssueLocalToken(const std::string& agent_id,
                       const std::string& principal, OnTicket done);
  void SendLocalToken(const std::string& agent_id, const std::string& principal,
                      const std::string& text);

  Context& context_;
  std::map<std::string, Recipient> recipients_;  // By agent id.
  std::list<io::Timer> delays_;  // One for each request that waits.
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TOKENS_TICKET_ISSUER_H_
