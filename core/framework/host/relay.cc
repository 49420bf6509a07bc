#include "core/framework/host/relay.h"

#include <cstdint>
#include <utility>

namespace quorate::framework_host {
namespace {

constexpr io::Duration kConnectTimeout = std::chrono::seconds(2);

// These describe the client's connection, or a body that is decoded by now.
// The HTTP library replaces Connection and the framing fields itself.
http::Request WithoutHopHeaders(http::Request request) {
  for (const char* name : {"Content-Encoding", "Expect", "Proxy-Authorization",
                           "TE", "Trailer", "Upgrade"}) {
    request.headers.Remove(name);
  }
  return request;
}

http::ProxiedRequest::Plan PassThrough(const http::Response& head,
                                       std::optional<uint64_t>) {
  return {.headers = head.headers,
          .collect = head.status == 204 || head.status == 304};
}

}  // namespace

Relay::Relay(io::Environment& environment, const io::Endpoint& leader,
             io::Duration timeout, http::Request request,
             http::Responder& responder,
             std::function<void(const absl::Status&)> on_end)
    : request_(
          environment.clock(), environment.network(), leader,
          {.connect_timeout = kConnectTimeout, .response_timeout = timeout},
          WithoutHopHeaders(std::move(request)), responder,
          {.on_head = PassThrough, .on_end = std::move(on_end)}) {}

}  // namespace quorate::framework_host
