// Authenticates, authorizes and audits the agent's HTTP requests by the rules
// of access_table.h.

#ifndef QUORATE_CORE_AGENT_AUTH_AGENT_GATE_H_
#define QUORATE_CORE_AGENT_AUTH_AGENT_GATE_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/agent/auth/intents.h"
#include "core/base/http/router.h"
#include "core/security/auth/request_shares.h"
#include "core/security/auth/security.h"
#include "core/security/auth/token.h"

namespace quorate::agent {

class TicketGuard;

class AgentGate {
 public:
  // `security` and the inventory's workload outlive the gate. While
  // `recovering` returns true, the workload may be incomplete.
  AgentGate(auth::Security& security, Inventory inventory,
            std::function<bool()> recovering);

  // Accepts tickets from now on. `tickets` outlives all requests.
  void AcceptTickets(TicketGuard& tickets) { tickets_ = &tickets; }

  // Ends the process if one of the router's routes has no rule.
  static void CheckRules(const http::Router& router);

  // For http::Server::CheckHeads: authenticates a request before its body.
  auth::Refusal CheckHead(const http::Router& router, http::Request head);

  // Refuses the request, or passes it to `router`.
  void Route(const http::Router& router, http::Request request,
             http::Responder responder);

  // For ATTACH_CONTAINER_INPUT, whose body is a stream that no router sees.
  // `container` is from its first record.
  auth::Refusal AdmitInput(http::Request request,
                           const mesos::v1::ContainerID& container);

 private:
  using Call = mesos::v1::agent::Call;

  bool protects() const;
  // As HttpGuard::Authenticate. Sets `ticket` if the caller has a valid one.
  auth::Refusal Authenticate(auth::Realm realm, http::Request& request,
                             std::optional<auth::Ticket>& ticket);
  // Nothing if the request has no token.
  std::optional<absl::StatusOr<auth::ExecutorClaims>> TokenOf(
      const http::Request& request) const;
  auth::Refusal CheckRoute(const RouteRule& rule, http::Request& request,
                           http::Responder& responder);
  auth::Refusal RequireToken(const http::Request& request);
  auth::Refusal CheckExecutorApi(const http::Request& request);
  // `parse` returns null if the body is no call; the handler then refuses it.
  auth::Refusal CheckCall(http::Request& request,
                          const std::function<const Call*()>& parse,
                          http::Responder& responder);
  auth::Refusal CheckExecutorCall(const http::Request& request,
                                  const auth::ExecutorClaims& claims,
                                  const Call* call);

  auth::Security& security_;
  auth::HttpGuard& guard_;
  const Inventory inventory_;
  const std::function<bool()> recovering_;
  // Each is as large as the smallest pool that its requests can fill.
  auth::RequestShares downloads_{"downloads", 100};
  auth::RequestShares calls_{"open calls", 256};
  auth::RequestShares reads_{"open requests", 1000};
  TicketGuard* tickets_ = nullptr;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_AUTH_AGENT_GATE_H_
