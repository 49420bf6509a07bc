// `mesos login`, which gives this machine a profile for a secured cluster.

#ifndef QUORATE_CORE_CLI_COMMANDS_ADMIN_LOGIN_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_ADMIN_LOGIN_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void LogIn(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ADMIN_LOGIN_COMMAND_H_
