// `mesos security token`: access tokens for scripts.

#ifndef QUORATE_CORE_CLI_COMMANDS_ADMIN_TOKEN_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_ADMIN_TOKEN_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// Runs `mesos security`, of which only `token` needs a cluster.
void RunTokenOrSecurityCommand(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ADMIN_TOKEN_COMMAND_H_
