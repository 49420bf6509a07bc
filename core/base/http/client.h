// HTTP/1.1 client over io::Network.
//
// A ClientConnection carries requests to one server, in order, over a single
// connection that it opens when the first request is sent:
//
//   http::ClientConnection calls(clock, network, leader, {});
//   calls.Send(request, [](absl::StatusOr<http::Response> response) {...});
//
// A request that asks for a stream (SUBSCRIBE) takes the connection for itself.
//
// Each request is sent when the one before it is answered, unless both are
// pipelined. A connection that the server closed in between is opened anew; a
// request of which a byte may have been sent is never repeated.
//
// Callbacks run from the event loop, never from inside Send. Any of them may
// destroy the ClientConnection, and none runs afterwards.

#ifndef QUORATE_CORE_BASE_HTTP_CLIENT_H_
#define QUORATE_CORE_BASE_HTTP_CLIENT_H_

#include <cstddef>
#include <functional>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::http {

struct ClientOptions {
  io::Duration connect_timeout = std::chrono::seconds(5);
  // Limits the time from sending a request to the end of its response, or of
  // the head for a stream. It does not include opening the connection, and
  // begins anew after each 64 KiB of a body.
  io::Duration response_timeout = std::chrono::seconds(30);
  size_t max_header_bytes = 64 << 10;
  size_t max_body_bytes = 256 << 20;
  size_t max_queued_requests = 1024;
};

class ClientConnection {
 public:
  using OnResponse = std::function<void(absl::StatusOr<Response>)>;

  struct StreamCallbacks {
    // Status and headers have arrived; `body` is empty.
    std::function<void(const Response& head)> on_head;
    std::function<void(absl::string_view bytes)> on_data;
    // The last callback, even if no head arrived. The status is OK if the
    // message ended properly.
    std::function<void(const absl::Status&)> on_closed;
  };

  ClientConnection(io::Clock& clock, io::Network& network, io::Endpoint server,
                   ClientOptions options);
  // Drops all requests, without callbacks.
  ~ClientConnection();

  // Unavailable or DeadlineExceeded when there is no answer: the server may
  // or may not have acted. ResourceExhausted when too many are queued, or the
  // response is too long; Internal when it is not HTTP; InvalidArgument when
  // the request is not. When no connection can be opened, all that are queued
  // fail. Adds Host and Content-Length.
  void Send(Request request, OnResponse done);
  // Like Send, but does not wait for the responses to other pipelined requests,
  // unless kMaxPipelined are outstanding. The server may work on such requests
  // concurrently. All that were sent fail when their connection ends.
  void SendPipelined(Request request, OnResponse done);
  static constexpr size_t kMaxPipelined = 256;

  // Must be the only request of this ClientConnection. on_closed receives the
  // same errors as Send reports.
  void SendForStream(Request request, StreamCallbacks callbacks);

  // Back-pressure for a stream: nothing more is read while it is paused. Bytes
  // that have already arrived may still be delivered.
  void PauseStream();
  void ResumeStream();

  const io::Endpoint& server() const;
  // True once a connection to the server has been established.
  bool has_connected() const;

 private:
  class Core;
  std::shared_ptr<Core> core_;
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_CLIENT_H_
