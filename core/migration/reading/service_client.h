// Sends requests to the masters, Marathon or Chronos, be they Quorate's or the
// originals. It finds the leader only through redirects, which all of them have
// in common.

#ifndef QUORATE_CORE_MIGRATION_READING_SERVICE_CLIENT_H_
#define QUORATE_CORE_MIGRATION_READING_SERVICE_CLIENT_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/http/client.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::migration {

struct Origin {
  bool tls = false;
  std::string host;
  uint16_t port = 0;

  std::string Url() const;
};

// Reads "[http[s]://]host[:port]" items, separated by commas. `defaults` has
// the scheme and the port of a bare host.
absl::StatusOr<std::vector<Origin>> ParseOrigins(absl::string_view text,
                                                 const Origin& defaults);

// The instances of one service.
struct Service {
  std::vector<Origin> origins;
  std::string authorization = {};  // The header's value, or empty.
};

struct Transport {
  io::Clock* clock = nullptr;
  std::function<io::Network&(bool tls)> network;
  io::Duration timeout = std::chrono::seconds(30);  // For each attempt.
};

class ServiceClient {
 public:
  // How long a read waits for a service that has answered before, or that is
  // electing a leader.
  static constexpr io::Duration kPatience = std::chrono::seconds(30);

  // Receives the body of a 2xx response. An error has the server's address and
  // explanation: Unavailable without an answer or a leader, Unauthenticated for
  // 401, NotFound for 404, Aborted for 409, and otherwise InvalidArgument.
  using Done = std::function<void(absl::StatusOr<std::string>)>;

  // `service` has at least one origin.
  ServiceClient(Transport transport, Service service);

  // One request at a time. A request other than GET is never repeated, except
  // after a redirect. `done` runs in a later turn, and may destroy the client.
  void Send(http::Request request, Done done);

  // The server that answered last.
  const Origin& origin() const { return origin_; }

 private:
  void Connect();
  void Transmit();
  void OnResponse(absl::StatusOr<http::Response> response);
  void OnUnavailable(absl::string_view cause);
  void Finish(absl::StatusOr<std::string> result);

  const Transport transport_;
  const Service service_;
  Origin origin_;
  size_t next_origin_ = 1;
  bool has_answered_ = false;
  std::unique_ptr<io::Connector> lookup_;
  std::unique_ptr<http::ClientConnection> connection_;
  io::Timer timer_;

  // Of the current request.
  http::Request request_;
  Done done_;
  io::Instant deadline_;
  size_t failures_ = 0;
  size_t redirects_ = 0;
};

}  // namespace quorate::migration

#endif  // QUORATE_CORE_MIGRATION_READING_SERVICE_CLIENT_H_
