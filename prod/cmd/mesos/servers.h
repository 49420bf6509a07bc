// Finds the servers that a run of `mesos` talks to. In order of precedence:
// flags, a profile that is asked for, the environment, the default profile, and
// the configuration of the services on this host.

#ifndef QUORATE_PROD_CMD_MESOS_SERVERS_H_
#define QUORATE_PROD_CMD_MESOS_SERVERS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"

namespace quorate::prod {

// Each is empty if nothing names the server.
struct Servers {
  std::string master;
  std::string marathon;
  std::string chronos;
  // Whether a flag or a profile chose the cluster. This host's own ports are
  // then no fallback.
  bool chosen = false;
  // True if no flag or profile names any server. One that is not named is then
  // looked for at its default port first.
  bool prefers_defaults = false;
  // Where to look for a Marathon that the masters do not list, as during its
  // failover, unless the cluster is `chosen`.
  std::string fallback_marathon = "127.0.0.1";

  bool empty() const {
    return master.empty() && marathon.empty() && chronos.empty();
  }
};

// The file of the profile with this name, which may also be a path.
std::string ProfilePath(const std::string& name);

// Completes `servers`, which holds the values of the flags. The credential and
// the TLS settings of a profile or host are put into this process' environment.
absl::Status FindServers(const std::optional<std::string>& profile,
                         Servers& servers);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_SERVERS_H_
