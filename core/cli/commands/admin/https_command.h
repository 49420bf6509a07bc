// `mesos https`.

#ifndef QUORATE_CORE_CLI_COMMANDS_ADMIN_HTTPS_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_ADMIN_HTTPS_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void RunHttpsCommand(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ADMIN_HTTPS_COMMAND_H_
