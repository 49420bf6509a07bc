// The mechanics of a reverse proxy for one request: sends it to an upstream
// server and passes the response on, with back-pressure. The owner chooses the
// headers and timeouts, and answers the client if the upstream server fails.

#ifndef QUORATE_CORE_BASE_HTTP_PROXIED_REQUEST_H_
#define QUORATE_CORE_BASE_HTTP_PROXIED_REQUEST_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "core/base/http/client.h"
#include "core/base/http/server.h"

namespace quorate::http {

// Destroying the object cuts a response that has begun, so that the client sees
// the truncation.
class ProxiedRequest {
 public:
  // How to pass a response on.
  struct Plan {
    Headers headers;
    // Whether to collect the whole body and send it at once, or to stream it.
    bool collect = false;
    // Limits the wait for a whole collected body, or for each piece of a
    // streamed one. It does not run while the client is the slow side.
    std::optional<io::Duration> body_timeout = std::nullopt;
  };

  // Both run from the event loop.
  struct Callbacks {
    // `length` is that of the body, if known. An error goes to `on_end`.
    std::function<absl::StatusOr<Plan>(const Response& head,
                                       std::optional<uint64_t> length)>
        on_head;
    // Called once, with OK if the whole response was passed on. It should
    // destroy this object, which ends a response that is incomplete.
    std::function<void(const absl::Status&)> on_end;
  };

  // `clock`, `network` and `responder` outlive this object.
  ProxiedRequest(io::Clock& clock, io::Network& network,
                 const io::Endpoint& upstream, ClientOptions options,
                 Request request, Responder& responder, Callbacks callbacks);

  const io::Endpoint& upstream() const { return upstream_.server(); }
  // True if the upstream server may have received the request.
  bool connected() const { return upstream_.has_connected(); }
  // True if the responder has been used. Until then the owner may use it.
  bool answered() const { return answered_; }

 private:
  void OnHead(const Response& head);
  void OnData(absl::string_view bytes);
  void OnClosed(const absl::Status& status);
  void RestartTimer();
  void End(const absl::Status& status);
  bool ended() const { return callbacks_.on_end == nullptr; }

  io::Clock& clock_;
  Responder& responder_;
  Callbacks callbacks_;
  bool answered_ = false;
  bool paused_ = false;
  Response collected_;
  std::unique_ptr<Stream> stream_;
  std::optional<io::Duration> body_timeout_;
  io::Timer timer_;
  ClientConnection upstream_;  // Last, so that its callbacks stop first.
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_PROXIED_REQUEST_H_
