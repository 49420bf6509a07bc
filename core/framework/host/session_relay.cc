#include "core/framework/host/session_relay.h"

#include <chrono>
#include <memory>
#include <utility>

#include "core/security/auth/access_token.h"

namespace quorate::framework_host {
namespace {

constexpr size_t kMaxRelayedLogins = 64;

http::Response SessionAnswer(const absl::StatusOr<http::Response>& answer) {
  if (!answer.ok() || answer->status == 307)
    return http::Response::Text(503, "No leading master answers; try again");
  if (answer->status == 401 || answer->status == 404) {
    return http::Response::Text(
        501, "The masters keep no session for this login; use its password");
  }
  if (answer->status != 200)
    return http::Response::Text(answer->status, answer->body);
  http::Response response = http::Response::Json(answer->body);
  response.headers.Set("Cache-Control", "no-store");
  return response;
}

}  // namespace

void SessionRelay::Forward(const std::optional<io::Endpoint>& master,
                           const http::Request& request,
                           http::Responder responder) {
  if (!master || connections_.size() >= kMaxRelayedLogins)
    return responder.Send(SessionAnswer(absl::UnavailableError("")));
  http::Request passed{.method = request.method, .target = auth::kSessionPath};
  passed.headers.Set("Authorization",
                     request.headers.Get("Authorization").value_or(""));
  const auto connection = connections_.emplace(
      connections_.end(), environment_.clock(), environment_.network(), *master,
      http::ClientOptions{.response_timeout = std::chrono::seconds(10)});
  connection->Send(
      std::move(passed),
      [this, connection,
       shared = std::make_shared<http::Responder>(std::move(responder))](
          const absl::StatusOr<http::Response>& answer) {
        shared->Send(SessionAnswer(answer));
        connections_.erase(connection);
      });
}

}  // namespace quorate::framework_host
