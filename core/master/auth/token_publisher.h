// Sends the hashes of the tokens from the leading master to agents, over their
// links, and to Marathon and Chronos, over HTTP streams. A subscriber gets the
// whole list, and then each change and a renewal every auth::kTokenRenewal.
// The stored users and teams travel with them.
// Nothing is sent unless a quorum has just confirmed the leader.

#ifndef QUORATE_CORE_MASTER_AUTH_TOKEN_PUBLISHER_H_
#define QUORATE_CORE_MASTER_AUTH_TOKEN_PUBLISHER_H_

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <set>
#include <string>

#include "core/base/http/server.h"
#include "core/master/auth/ticket_issuer.h"
#include "core/master/state/context.h"

namespace quorate::master {

class TokenPublisher {
 public:
  // A further stream replaces the principal's oldest.
  static constexpr size_t kMaxStreamsPerPrincipal = 64;
  static constexpr size_t kMaxUnreadBytes = 1 << 20;

  // `context` outlives the publisher. `on_confirmed` runs with each renewal.
  TokenPublisher(Context& context, std::function<void()> on_confirmed);

  // This master has begun to lead.
  void Start();
  // Call this when a quorum has just committed a change or confirmed the
  // leader.
  void Publish();
  // Returns a responder that gives a change a head start on its success, so
  // that the caller's next request is not refused by a standby or a framework.
  http::Responder WithHeadStart(http::Responder responder);

  void Subscribe(const Agent& agent);
  void Subscribe(std::string principal, http::Responder responder);

  TicketIssuer& tickets() { return tickets_; }

 private:
  class HeadStartSink;
  struct Subscription {
    std::string principal;
    std::unique_ptr<http::Stream> stream;
  };

  void Renew();
  // The tokens of the registry that are not in `known`, and the reverse.
  wire::AgentMessage UpdateFrom(const std::set<std::string>& known) const;
  wire::AgentMessage CompleteList(const std::string& accounts) const;
  // Returns whether the accounts have changed.
  bool TakeAccounts();
  const std::string& AccountsFor(const std::string& principal) const;
  void AddStream(const std::string& principal, http::Responder& responder);

  Context& context_;
  const std::function<void()> on_confirmed_;
  std::set<std::string> published_;  // Token ids.
  // Two serialized rights::Accounts, as they were last published.
  std::string accounts_;
  std::string agents_accounts_;
  std::set<std::string> agents_;
  std::list<Subscription> streams_;  // Oldest first.
  io::Timer timer_;
  std::list<io::Timer> head_starts_;
  TicketIssuer tickets_{context_};
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_TOKEN_PUBLISHER_H_
