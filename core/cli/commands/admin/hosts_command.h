// `mesos hosts`: the hosts that have joined, join tokens, and renewal.

#ifndef QUORATE_CORE_CLI_COMMANDS_ADMIN_HOSTS_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_ADMIN_HOSTS_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void RunHostsCommand(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ADMIN_HOSTS_COMMAND_H_
