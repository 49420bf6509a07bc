// `mesos recover`; see core/log/hosts/majority_recovery.h.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_RECOVER_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_RECOVER_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void RecoverCluster(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_RECOVER_COMMAND_H_
