// One request on its way to the leader, and its response on the way back.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_RELAY_H_
#define QUORATE_CORE_FRAMEWORK_HOST_RELAY_H_

#include <functional>
#include <memory>
#include <optional>

#include "absl/status/status.h"
#include "core/http/client.h"
#include "core/http/server.h"
#include "io/environment.h"

namespace quorate::framework_host {

// Passes the response on as it arrives, with back-pressure, so it carries event
// streams as well. Destroying it cuts a response that has begun.
class Relay final : private io::Network {
 public:
  // `on_end` is called once from the event loop, and may destroy the relay.
  // `responder` outlives the relay; it is used only if answered() becomes true.
  Relay(io::Environment& environment, const io::Endpoint& leader,
        io::Duration timeout, http::Request request, http::Responder& responder,
        std::function<void(const absl::Status&)> on_end);

  // Whether the leader may have received the request.
  bool connected() const { return connected_; }
  // Whether the client has received at least the head of the response.
  bool answered() const { return answered_; }

 private:
  // The client connects through this object, which notes whether it succeeded.
  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(
      const io::Endpoint& at, OnAccepted on_accepted) override;
  std::unique_ptr<io::Connector> Connect(const io::Endpoint& to,
                                         io::Duration timeout,
                                         OnConnected on_connected) override;

  void OnHead(const http::Response& head);
  void End(const absl::Status& status);

  io::Network& network_;
  http::Responder& responder_;
  std::function<void(const absl::Status&)> on_end_;
  bool connected_ = false;
  bool answered_ = false;
  std::unique_ptr<http::Stream> stream_;
  http::ClientConnection client_;
};

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_RELAY_H_
