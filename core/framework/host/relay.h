// One request on its way to the leader, and its response on the way back.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_RELAY_H_
#define QUORATE_CORE_FRAMEWORK_HOST_RELAY_H_

#include <functional>

#include "absl/status/status.h"
#include "core/base/http/proxied_request.h"
#include "core/base/http/server.h"
#include "io/environment.h"

namespace quorate::framework_host {

// Passes the response on as it arrives, with back-pressure, so it carries event
// streams as well. Destroying it cuts a response that has begun.
class Relay final {
 public:
  // `on_end` is called once from the event loop, and may destroy the relay.
  // `responder` outlives the relay; it is used only if answered() becomes true.
  Relay(io::Environment& environment, const io::Endpoint& leader,
        io::Duration timeout, http::Request request, http::Responder& responder,
        std::function<void(const absl::Status&)> on_end);

  // Whether the leader may have received the request.
  bool connected() const { return request_.connected(); }
  // Whether the client has received at least the head of the response.
  bool answered() const { return request_.answered(); }

 private:
  http::ProxiedRequest request_;
};

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_RELAY_H_
