// The single table of the permissions that each route and call of the agent
// requires.

#ifndef QUORATE_CORE_AGENT_AUTH_ACCESS_TABLE_H_
#define QUORATE_CORE_AGENT_AUTH_ACCESS_TABLE_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/protocol/api/agent.pb.h"
#include "core/security/auth/http_guard.h"
#include "core/security/auth/ticket.h"

namespace quorate::agent {

inline constexpr absl::string_view kOperatorApiPath = "/api/v1";
inline constexpr absl::string_view kExecutorApiPath = "/api/v1/executor";

struct CallRule {
  mesos::v1::agent::Call::Type type;
  bool changes = false;
  // Without an action, every caller that is let in may make the call, and its
  // answer passes through an auth::ViewFilter.
  std::optional<auth::Action> action = std::nullopt;
};

struct RouteRule {
  absl::string_view path;  // As Router::Match returns it.
  auth::Realm realm;
  // The route is authorized like this operator call.
  std::optional<mesos::v1::agent::Call::Type> call = std::nullopt;
  // The route needs get_endpoints for this path, instead of the call's action.
  absl::string_view endpoint = {};
};

absl::Span<const CallRule> CallRules();
absl::Span<const RouteRule> RouteRules();

// Null if there is none.
const CallRule* FindCallRule(mesos::v1::agent::Call::Type type);
const RouteRule* FindRouteRule(absl::string_view path);

// Whether a ticket with this purpose is valid for the route.
bool TicketCovers(auth::Ticket::Purpose purpose, const RouteRule& route);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_AUTH_ACCESS_TABLE_H_
