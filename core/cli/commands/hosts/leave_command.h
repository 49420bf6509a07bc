// `mesos leave`.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_LEAVE_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_LEAVE_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void LeaveCluster(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_LEAVE_COMMAND_H_
