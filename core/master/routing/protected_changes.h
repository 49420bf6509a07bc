// The steps that the routes of tokens and of secrets share.

#ifndef QUORATE_CORE_MASTER_ROUTING_PROTECTED_CHANGES_H_
#define QUORATE_CORE_MASTER_ROUTING_PROTECTED_CHANGES_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "core/base/http/server.h"
#include "core/master/state/context.h"
#include "core/security/auth/http_guard.h"

namespace quorate::master {

// The description with which the command asks for a profile's token.
inline constexpr char kPlainLogin[] = "mesos login";

// Refuses an anonymous request, even where the master's flags allow those.
auth::Refusal RequireLogin(const http::Request& request);

// The status code and the message of an error.
http::Response ErrorResponse(const absl::Status& status);

// Applies the operation, and answers with what `respond` makes of the outcome.
void ApplyAndRespond(
    Context& context, registry::Operation operation, http::Responder responder,
    std::function<http::Response(const absl::Status&)> respond);

// "2026-01-05T09:30:00Z"
std::string TimeText(const mesos::v1::TimeInfo& time);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ROUTING_PROTECTED_CHANGES_H_
