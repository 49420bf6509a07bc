#include "core/master/routing/protected_changes.h"

#include <memory>
#include <utility>

#include "absl/time/time.h"
#include "core/protocol/client/codes.h"

namespace quorate::master {

auth::Refusal RequireLogin(const http::Request& request) {
  if (request.principal) return std::nullopt;
  // A browser would answer a Basic challenge with a dialog in front of the UI.
  return auth::Unauthorized(
      request.headers.Has("X-Requested-With") ? "Bearer" : "Basic",
      "Tokens and secrets need a login, and a master with --credentials; "
      "`mesos security init` sets both up");
}

http::Response ErrorResponse(const absl::Status& status) {
  const int code = absl::IsInvalidArgument(status)      ? 400
                   : absl::IsNotFound(status)           ? 404
                   : absl::IsFailedPrecondition(status) ? 409
                   : absl::IsOutOfRange(status)         ? 413
                                                        : 503;
  http::Response response = http::Response::Text(code, status.message());
  client::SendCodes(status, response);
  return response;
}

void ApplyAndRespond(
    Context& context, registry::Operation operation, http::Responder responder,
    std::function<http::Response(const absl::Status&)> respond) {
  context.registry->Apply(
      std::move(operation),
      [shared = std::make_shared<http::Responder>(std::move(responder)),
       respond = std::move(respond)](const absl::Status& outcome) {
        shared->Send(respond(outcome));
      });
}

std::string TimeText(const mesos::v1::TimeInfo& time) {
  return absl::FormatTime("%Y-%m-%dT%H:%M:%SZ",
                          absl::FromUnixNanos(time.nanoseconds()),
                          absl::UTCTimeZone());
}

}  // namespace quorate::master
