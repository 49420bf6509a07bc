// The commands that show apps, pods and jobs.

#ifndef QUORATE_CORE_CLI_COMMANDS_VIEW_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_VIEW_COMMANDS_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void ShowApps(Session& session);
void ShowJobs(Session& session);
void ShowWorkload(Session& session);
void Why(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_VIEW_COMMANDS_H_
