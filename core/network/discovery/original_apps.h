// Derives services from the apps of an original Marathon, 1.4 to 1.11, which
// has no route for load balancers. Like marathon-lb, it leaves out pods.

#ifndef QUORATE_CORE_NETWORK_DISCOVERY_ORIGINAL_APPS_H_
#define QUORATE_CORE_NETWORK_DISCOVERY_ORIGINAL_APPS_H_

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/network/discovery/service.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::discovery {

inline constexpr char kOriginalAppsTarget[] =
    "/v2/apps?embed=apps.tasks&embed=apps.readiness";

// Reads an answer to kOriginalAppsTarget. A server's `ip` may be a host name.
//
// `serving` holds the ids of the tasks that served in the previous answer, and
// is updated. A new leader reports no health until it has checked a task again,
// and such a task goes on serving.
absl::StatusOr<Services> ParseOriginalApps(absl::string_view body,
                                           std::set<std::string>& serving);

// Replaces the host names of servers by their addresses.
class ServerResolver {
 public:
  static constexpr io::Duration kRetryPause = std::chrono::seconds(30);

  struct Address {
    std::string ip;  // Empty if the lookup failed.
    io::Instant retry_at;
  };
  // By host name. An address is kept for as long as the host has a server.
  using Cache = std::map<std::string, Address>;
  using Done = std::function<void(absl::StatusOr<Services>)>;

  // Calls `done` from the event loop, without the servers whose names have no
  // address. If no name has one, the name service is more likely down than
  // every server, and the result is Unavailable. `done` may destroy the
  // resolver. `cache` outlives it.
  ServerResolver(io::Clock& clock, io::Network& network, Cache& cache,
                 Services services, Done done);

 private:
  void LookUpNext();
  absl::StatusOr<Services> Result();

  io::Clock& clock_;
  io::Network& network_;
  Cache& cache_;
  Services services_;
  Done done_;
  std::set<std::string> hosts_;
  std::set<std::string>::const_iterator next_;
  std::unique_ptr<io::Connector> lookup_;
  io::Timer step_;
};

}  // namespace quorate::discovery

#endif  // QUORATE_CORE_NETWORK_DISCOVERY_ORIGINAL_APPS_H_
