#include "core/network/haproxy/hook_port.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "core/network/haproxy/settings.h"
#include "io/status_macros.h"

namespace quorate::haproxy {
namespace {

bool IsHookCall(absl::string_view call) {
  constexpr size_t kMaxCallBytes = 512;
  return call.size() <= kMaxCallBytes && std::ranges::count(call, '/') == 1 &&
         std::ranges::all_of(call, absl::ascii_isgraph);
}

}  // namespace

HookPort::HookPort(io::Clock& clock, OnCall on_call)
    : on_call_(std::move(on_call)),
      bodies_(clock, std::bind_front(&HookPort::Serve, this)),
      server_(clock,
              {.max_body_bytes = http::BodyDiscarder::kMaxBytes,
               .max_connections = 512},
              std::bind_front(&HookPort::Serve, this)) {
  server_.StreamBodies([](const http::Request&) { return true; },
                       std::bind_front(&http::BodyDiscarder::Take, &bodies_));
}

absl::StatusOr<uint16_t> HookPort::Listen(io::Network& network) {
  const auto adopt = [this](std::unique_ptr<io::Connection> connection) {
    server_.Adopt(std::move(connection), "");
  };
  ASSIGN_OR_RETURN(acceptor_, network.Listen({"127.0.0.1", 0}, adopt));
  return acceptor_->local().port;
}

// The answer does not say whether the project exists or the secret is right.
void HookPort::Serve(const http::Request& request, http::Responder responder) {
  using http::Response;
  absl::string_view call = request.path;
  if (request.method != "POST" ||
      !absl::ConsumePrefix(&call, kPublicHooksPath) || !IsHookCall(call)) {
    return responder.Send(Response::Text(
        404, "A hook takes a POST to the URL that 'mesos follow' prints\n"));
  }
  responder.Send(
      on_call_(std::string(call))
          ? Response::Text(202, "Accepted\n")
          : Response::Text(429, "Too many hooks are called; try again\n"));
}

}  // namespace quorate::haproxy
