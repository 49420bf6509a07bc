// Finds the servers that a run of `mesos` talks to. In order of precedence:
// flags, a profile that is asked for, the variables, the default profile, and
// the configuration of the services on this host.

#ifndef QUORATE_PROD_CMD_MESOS_SESSION_SERVERS_H_
#define QUORATE_PROD_CMD_MESOS_SESSION_SERVERS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/cli/commands/shell.h"

namespace quorate::prod {

using Servers = cli::commands::Servers;

// Begins the line of a profile that has the command which wrote it.
inline constexpr char kLoginComment[] = "# mesos login ";

// The file of the profile with this name, which may also be a path.
std::string ProfilePath(const std::string& name);

// Completes `servers`, which holds the values of the flags. The credential and
// the TLS settings of a profile or host are put into this process' environment.
absl::Status FindServers(const std::optional<std::string>& profile,
                         Servers& servers);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_SESSION_SERVERS_H_
