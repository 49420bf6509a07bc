// `mesos secret`: the secrets that the masters store for tasks.

#ifndef QUORATE_CORE_CLI_COMMANDS_SECRET_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_SECRET_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void RunSecretCommand(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SECRET_COMMAND_H_
