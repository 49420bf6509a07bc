// Serves requests whose bodies do not matter, without keeping those in memory.
// The answer waits for the end of the body, because many clients take an
// earlier one for a broken connection.

#ifndef QUORATE_CORE_BASE_HTTP_BODY_DISCARDER_H_
#define QUORATE_CORE_BASE_HTTP_BODY_DISCARDER_H_

#include <cstdint>
#include <list>
#include <memory>
#include <utility>

#include "core/base/http/server.h"

namespace quorate::http {

class BodyDiscarder {
 public:
  // This is the most that GitHub sends to a hook.
  static constexpr uint64_t kMaxBytes = 25 << 20;

  // `handler` gets each request without its body. A body that is too long or
  // too slow (see ServerOptions::body_timeout) is refused instead.
  BodyDiscarder(io::Clock& clock, Handler handler)
      : clock_(clock), handler_(std::move(handler)) {}

  // This is the handler for Server::StreamBodies.
  void Take(Request request, std::unique_ptr<RequestBody> body,
            Responder responder);

 private:
  struct Upload {
    Request request;
    std::unique_ptr<RequestBody> body;
    Responder responder;
    uint64_t bytes = 0;
    io::Timer check = {};
  };
  using Position = std::list<Upload>::iterator;

  void ExpectProgress(Position upload);
  Upload Remove(Position upload);

  io::Clock& clock_;
  const Handler handler_;
  std::list<Upload> uploads_;
};

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_BODY_DISCARDER_H_
