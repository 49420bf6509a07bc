// `mesos hosts readdress`.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_READDRESS_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_READDRESS_COMMAND_H_

#include <string>

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// `ip` and `masters` are the values of those flags, and may be empty.
void ReaddressHost(Session& session, const std::string& ip,
                   const std::string& masters, bool is_copy);

// Names that command if this host has joined with an address that it has lost.
void NoteLostAddress(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_READDRESS_COMMAND_H_
