// HTTP requests that each have a connection of their own.

#ifndef QUORATE_CORE_MASTER_BUILDS_SINGLE_REQUESTS_H_
#define QUORATE_CORE_MASTER_BUILDS_SINGLE_REQUESTS_H_

#include <functional>
#include <list>
#include <utility>

#include "core/base/http/client.h"

namespace quorate::master {

// Destruction drops the requests and their callbacks.
class SingleRequests {
 public:
  using Done = std::function<void(const absl::StatusOr<http::Response>&)>;

  SingleRequests(io::Clock& clock, io::Network& network)
      : clock_(clock), network_(network) {}

  void Send(const io::Endpoint& to, io::Duration timeout, http::Request request,
            Done done) {
    const auto at = open_.emplace(
        open_.end(), clock_, network_, to,
        http::ClientOptions{.connect_timeout = std::chrono::seconds(2),
                            .response_timeout = timeout,
                            .max_body_bytes = 16 << 20});
    at->Send(std::move(request),
             [this, at, done = std::move(done)](
                 const absl::StatusOr<http::Response>& response) mutable {
               const Done kept = std::move(done);
               open_.erase(at);
               kept(response);
             });
  }

 private:
  io::Clock& clock_;
  io::Network& network_;
  std::list<http::ClientConnection> open_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_BUILDS_SINGLE_REQUESTS_H_
