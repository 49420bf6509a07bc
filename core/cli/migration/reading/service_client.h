// Sends requests to the masters, Marathon or Chronos, be they Quorate's or the
// originals. It finds the leader only through redirects, which all of them have
// in common.

#ifndef QUORATE_CORE_CLI_MIGRATION_READING_SERVICE_CLIENT_H_
#define QUORATE_CORE_CLI_MIGRATION_READING_SERVICE_CLIENT_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/http/client.h"
#include "core/protocol/client/channel.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::migration {

using client::Origin;
using client::ParseOrigins;
using client::Transport;

// The instances of one service.
struct Service {
  std::vector<Origin> origins;
  std::string authorization = {};  // The header's value, or empty.
};

class ServiceClient {
 public:
  // How long a read waits for a service that has answered before, or that is
  // electing a leader.
  static constexpr io::Duration kWaitLimit = client::Channel::kWaitLimit;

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
  const Origin& origin() const { return channel_.origin(); }

 private:
  client::Channel channel_;
};

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_READING_SERVICE_CLIENT_H_
