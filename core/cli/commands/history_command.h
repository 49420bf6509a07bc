// `mesos history`.

#ifndef QUORATE_CORE_CLI_COMMANDS_HISTORY_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_HISTORY_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void ShowHistory(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HISTORY_COMMAND_H_
