// HTTP/1.1 server over io::Network: keep-alive, pipelining, chunked bodies,
// Expect: 100-continue, streaming responses with back-pressure.
//
//   http::Server server(environment.clock(), {}, [&](http::Request request,
//                                                    http::Responder responder)
//                                                    {
//     responder.Send(http::Response::Text(200, "hello"));
//   });
//   server.Adopt(std::move(connection), first_bytes);
//
// Responses leave in the order of their requests, whenever they are given.
// Malformed input is answered with 400, 408, 413, 414, 415, 417, 431, 501 or
// 505 and the connection closed; nothing from the network ends the process.
//
// The handler may answer at once, destroy the server, or keep the responder.
// Responders and streams outlive their connection and the server, but not the
// clock; what is given to them then is dropped.
//
// A request body in gzip arrives unpacked; a response body worth it leaves in
// gzip when the client accepts that. Among streams, only documents do.
//
// All clients share one budget for requests and one for unread responses. When
// a budget is exceeded, the clients that have stalled longest get 503 or are
// cut, and the others are served.
//
// Idle connections stay open, because clients of Mesos take the loss of one for
// the loss of their subscription. See Server::ShedIdle.

#ifndef QUORATE_CORE_BASE_HTTP_SERVER_H_
#define QUORATE_CORE_BASE_HTTP_SERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::http {

struct ServerOptions {
  size_t max_request_line_bytes = 8 << 10;
  size_t max_header_bytes = 64 << 10;
  size_t max_headers = 100;
  size_t max_body_bytes = 64 << 20;
  size_t max_pipelined_requests = 64;
  size_t max_connections = 20000;
  // Limits the time from a request's first byte to the end of its headers.
  io::Duration header_timeout = std::chrono::seconds(10);
  // In each period of this length, a request's body must either end or arrive
  // at 1 KiB per second or more.
  io::Duration body_timeout = std::chrono::seconds(30);
  // Closes a connection whose peer does not read the responses for this long.
  io::Duration idle_timeout = std::chrono::minutes(5);
  // Whether a GET with ?jsonp=NAME gets a successful JSON answer wrapped in a
  // call of NAME.
  bool jsonp = false;
  // Whether an HTTP/1.1 request without Host gets 400 (RFC 9112, 3.2).
  bool requires_host = false;
  // The budget for all requests, from their first byte until they are answered.
  size_t max_total_request_bytes = 128 << 20;
  // The budget for all responses that their clients have not read yet.
  size_t max_total_response_bytes = 256 << 20;
};

// A response that is sent piece by piece: as chunks, unless its length was
// given. Destroying it without Close cuts the connection, so that the peer sees
// a truncated message.
class Stream {
 public:
  virtual ~Stream() = default;

  // Sends a piece. The total must not exceed the length, if one was given.
  // Returns false, but still accepts the bytes, when more than
  // io::Connection::kHighWaterBytes are queued. Drops them if the peer has
  // left.
  virtual bool Write(absl::string_view bytes) = 0;
  // Counts the bytes that the peer has not read yet. The writer must bound
  // them.
  virtual size_t queued_bytes() const = 0;
  // Called, from the event loop, each time that the peer has taken enough after
  // Write returned false. Not after Close, or after destruction of the stream
  // or the server.
  virtual void OnWritable(std::function<void()> callback) = 0;
  // Ends the message. Cuts the connection if fewer bytes were written than the
  // declared length.
  virtual void Close() = 0;
  // Called once, from the event loop, when the peer has left (or only ended
  // its side) or the connection broke. Not after Close, or after destruction of
  // the stream or the server.
  virtual void OnClosed(std::function<void()> callback) = 0;
};

// The right to answer one request, once, now or later. Movable. One that is
// destroyed without an answer answers 500.
class Responder {
 public:
  // Where answers go; the server's side of a connection implements it. The
  // sink knows when its connection is gone and then drops the answer.
  class Sink {
   public:
    virtual ~Sink() = default;
    virtual void Send(Response response) = 0;
    virtual std::unique_ptr<Stream> StartStream(
        int status, Headers headers, std::optional<uint64_t> length) = 0;
    virtual std::unique_ptr<Stream> StartDocument(int status, Headers headers) {
      return StartStream(status, std::move(headers), std::nullopt);
    }
    virtual bool HasClientLeft() const { return false; }
  };

  explicit Responder(std::unique_ptr<Sink> sink);
  Responder(Responder&&) noexcept;
  Responder& operator=(Responder&&) noexcept;
  ~Responder();

  // Adds Date, Content-Length and the connection's header fields. A response
  // with "Connection: close" ends the connection. HEAD requests get no body.
  void Send(Response response);
  // Adds Date and Transfer-Encoding: chunked; or Content-Length.
  std::unique_ptr<Stream> StartStream(
      int status, Headers headers,
      std::optional<uint64_t> length = std::nullopt);
  // A stream for a finite body that is produced in pieces. It gets gzip and
  // JSONP as with Send, so a piece may be held back until a later one or Close.
  std::unique_ptr<Stream> StartDocument(int status, Headers headers);

  // Whether the client is known to have closed its side of the connection.
  bool HasClientLeft() const { return sink_ && sink_->HasClientLeft(); }

 private:
  std::unique_ptr<Sink> sink_;
};

using Handler = std::function<void(Request, Responder)>;

// The body of a request that is handled while it still arrives. It has no limit
// of size or time. No callback runs after the request is answered or this
// object is destroyed; a callback may do either.
class RequestBody {
 public:
  struct Callbacks {
    std::function<void(absl::string_view bytes)> on_data;
    // The last callback: OK when the body ended properly.
    std::function<void(const absl::Status&)> on_end;
  };

  virtual ~RequestBody() = default;

  // Must be called before the handler returns. Bytes that arrive before the
  // call are dropped.
  virtual void Read(Callbacks callbacks) = 0;
  // Back-pressure. Bytes that have already arrived are still delivered.
  virtual void SetPaused(bool paused) = 0;
};

using StreamingHandler =
    std::function<void(Request, std::unique_ptr<RequestBody>, Responder)>;

struct ServerState;

class Server {
 public:
  // Destruction cuts all connections, without callbacks.
  Server(io::Clock& clock, ServerOptions options, Handler handler);
  ~Server();

  // Serves a connection whose first bytes were already read; the handler may
  // run from inside. With max_connections open, idle ones make room for it; if
  // there are none, it is dropped.
  void Adopt(std::unique_ptr<io::Connection> connection,
             absl::string_view first_bytes);

  // Requests for which `wanted` returns true go to `handler` as soon as their
  // headers have arrived. The connection is closed after the response.
  void StreamBodies(std::function<bool(const Request&)> wanted,
                    StreamingHandler handler);

  // Calls `check` for each request that has a body, before any of the body is
  // kept or asked for with 100 Continue. If it returns a response, that is the
  // answer, and no handler sees the request.
  void CheckHeads(std::function<std::optional<Response>(const Request&)> check);

  // Closes some idle connections to free their descriptors, the longest idle
  // first. It spares those on which a subscriber makes its calls.
  void ShedIdle();

  // Says which requests are served on a connection that TLS admits for
  // executors only (io::ConnectionSecurity). The others get 403.
  void SetExecutorRequests(std::function<bool(const Request&)> is_allowed);

  size_t connections() const;

 private:
  std::shared_ptr<ServerState> state_;
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_SERVER_H_
