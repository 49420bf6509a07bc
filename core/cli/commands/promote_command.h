// `mesos promote`.

#ifndef QUORATE_CORE_CLI_COMMANDS_PROMOTE_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_PROMOTE_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void Promote(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_PROMOTE_COMMAND_H_
