// Finds the servers that a run of `mesos` talks to. In order of precedence:
// flags, a profile that is asked for, the variables, the default profile, and
// the configuration of the services on this host.

#ifndef QUORATE_CORE_CLI_COMMANDS_SERVERS_H_
#define QUORATE_CORE_CLI_COMMANDS_SERVERS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/cli/commands/shell.h"

namespace quorate::cli::commands {

// Begins the line of a profile that has the command which wrote it.
inline constexpr char kLoginComment[] = "# mesos login ";

// The file of the profile with this name, which may also be a path.
std::string ProfilePath(io::LocalHost& host, const std::string& name);

// Completes `servers`, which holds the values of the flags. The credential and
// the TLS settings of a profile or host become variables of this process.
absl::Status FindServers(Shell& shell,
                         const std::optional<std::string>& profile,
                         Servers& servers);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SERVERS_H_
