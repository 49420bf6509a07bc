// The one table of the access rules for each route and call of the master.

#ifndef QUORATE_CORE_MASTER_AUTH_ACCESS_TABLE_H_
#define QUORATE_CORE_MASTER_AUTH_ACCESS_TABLE_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/protocol/api/master.pb.h"
#include "core/security/auth/http_guard.h"

namespace quorate::master {

struct CallRule {
  mesos::v1::master::Call::Type type;
  bool changes = false;
  // Without an action, every caller that is let in may make the call, and its
  // answer passes through an auth::ViewFilter.
  std::optional<auth::Action> action = std::nullopt;
};

struct RouteRule {
  // "GET" includes HEAD, and "*" takes every method. The first match counts.
  absl::string_view method;
  absl::string_view path;  // As it is registered.
  auth::Realm realm;
  // The route is authorized like this operator call.
  std::optional<mesos::v1::master::Call::Type> call = std::nullopt;
  // The route needs get_endpoints for this path, instead of the action of
  // `call`.
  absl::string_view endpoint = {};
};

absl::Span<const CallRule> CallRules();
absl::Span<const RouteRule> RouteRules();

// Null if there is none.
const CallRule* FindCallRule(mesos::v1::master::Call::Type type);
const RouteRule* FindRouteRule(absl::string_view method,
                               absl::string_view path);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_ACCESS_TABLE_H_
