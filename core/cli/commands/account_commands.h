// `mesos user`, `mesos team` and `mesos registry`.

#ifndef QUORATE_CORE_CLI_COMMANDS_ACCOUNT_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_ACCOUNT_COMMANDS_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void RunUserCommand(Session& session);
void RunTeamCommand(Session& session);
void RunRegistryCommand(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ACCOUNT_COMMANDS_H_
