#include "core/hosts/calls.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/flags/text.h"

namespace quorate::hosts {

std::unique_ptr<client::Channel> NewLeaderChannel(
    io::Clock& clock, io::Network& network,
    const std::vector<io::Endpoint>& masters, io::Duration hold) {
  client::Channel::Options options{.follows_redirects = true,
                                   .connect_timeout = std::chrono::seconds(3),
                                   .max_body_bytes = 16 << 20};
  for (const io::Endpoint& master : masters) {
    options.origins.push_back({true, master.ip, master.port});
  }
  return std::make_unique<client::Channel>(
      client::TransportOver(clock, network, hold + std::chrono::seconds(6)),
      std::move(options));
}

http::Request JsonPost(const char* target, json::Value::Object body) {
  http::Request request{.method = "POST", .target = target};
  request.headers.Set("Content-Type", "application/json");
  request.body = json::ToText(json::Value(std::move(body)));
  return request;
}

absl::StatusOr<std::string> BodyOf(
    const client::Origin& from,
    const absl::StatusOr<http::Response>& response) {
  constexpr size_t kMaxMessageBytes = 1000;
  if (!response.ok()) {
    return absl::UnavailableError(absl::StrCat(
        "cannot reach the master at ", from.Address(), " (",
        response.status().message(),
        "); check that it runs, and that no firewall blocks the port"));
  }
  const int status = response->status;
  if (status == 200) return response->body;
  const std::string text =
      flags::Printable(response->body.substr(0, kMaxMessageBytes));
  if (status == 403) return absl::UnauthenticatedError(text);
  if (status == 409) return absl::FailedPreconditionError(text);
  if (status == 410) return absl::PermissionDeniedError(text);
  const std::string message = absl::StrCat("the master at ", from.Address(),
                                           " answers ", status, ": ", text);
  return status == 307 || client::MeansUnavailable(status)
             ? absl::UnavailableError(message)
             : absl::FailedPreconditionError(message);
}

}  // namespace quorate::hosts
