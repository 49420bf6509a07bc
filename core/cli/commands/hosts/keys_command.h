// `mesos keys`; see core/master/hosts/key_rotation.h.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_KEYS_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_KEYS_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void ManageKeys(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_KEYS_COMMAND_H_
