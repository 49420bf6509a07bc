// `mesos security`: makes the files of a secured cluster.

#ifndef QUORATE_CORE_CLI_COMMANDS_ADMIN_SECURITY_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_ADMIN_SECURITY_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

[[noreturn]] void RunSecurityCommand(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ADMIN_SECURITY_COMMAND_H_
