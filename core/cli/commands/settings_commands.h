// `mesos settings` and `mesos label`.

#ifndef QUORATE_CORE_CLI_COMMANDS_SETTINGS_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_SETTINGS_COMMANDS_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void ManageSettings(Session& session);
void ManageLabels(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SETTINGS_COMMANDS_H_
