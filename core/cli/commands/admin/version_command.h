// mesos version: the versions of this program and of a cluster's daemons.

#ifndef QUORATE_CORE_CLI_COMMANDS_ADMIN_VERSION_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_ADMIN_VERSION_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void ShowVersion(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ADMIN_VERSION_COMMAND_H_
