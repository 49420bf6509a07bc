// `mesos status` and `mesos maintain`.

#ifndef QUORATE_CORE_CLI_COMMANDS_STATUS_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_STATUS_COMMANDS_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void ShowStatus(Session& session);
void Maintain(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_STATUS_COMMANDS_H_
