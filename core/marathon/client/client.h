// Sends requests to one of several instances of Marathon, or of Chronos.

#ifndef QUORATE_CORE_MARATHON_CLIENT_CLIENT_H_
#define QUORATE_CORE_MARATHON_CLIENT_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/http/client.h"
#include "core/json/value.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::marathon::client {

struct Service {
  const char* name;
  uint16_t port;  // The default.
};
inline constexpr Service kMarathon = {"Marathon", 8080};
inline constexpr Service kChronos = {"Chronos", 4400};

class Client {
 public:
  using Done = std::function<void(const absl::StatusOr<json::Value>&)>;

  // `servers` is not empty. `timeout` applies to each attempt.
  // `authorization` is the value of that header, or empty.
  Client(io::Clock& clock, io::Network& network,
         std::vector<io::Endpoint> servers, io::Duration timeout,
         std::string authorization = "", Service service = kMarathon);

  // Both pass the body of a 2xx response to `done`, as null if it is empty, and
  // allow one request at a time. Errors have a message for the user, possibly
  // of several lines: Unavailable if there was no response or no leader,
  // NotFound for 404, Aborted if a deployment holds a lock, and InvalidArgument
  // for the rest.

  // For a request that changes nothing. Tries each instance once. If the
  // request accepts text/plain, the result is the body as a string.
  void Read(http::Request request, Done done);
  // Makes one attempt. After Unavailable the change may or may not be stored.
  // The answer to an accepted change is {"deploymentId": ...} on every route.
  void Write(http::Request request, Done done);

  const std::vector<io::Endpoint>& servers() const { return servers_; }
  // The instance that the next request goes to.
  const io::Endpoint& server() const { return servers_[current_]; }
  // The texts of the Warning headers of the last response.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  void Attempt(http::Request request, size_t attempts, Done done);

  io::Clock& clock_;
  io::Network& network_;
  const std::vector<io::Endpoint> servers_;
  const io::Duration timeout_;
  const std::string authorization_;
  const Service service_;
  size_t current_ = 0;
  std::vector<std::string> warnings_;
  std::unique_ptr<http::ClientConnection> connection_;
};

// `id` as a URL path, with each segment percent-encoded.
std::string IdPath(absl::string_view id);

}  // namespace quorate::marathon::client

#endif  // QUORATE_CORE_MARATHON_CLIENT_CLIENT_H_
