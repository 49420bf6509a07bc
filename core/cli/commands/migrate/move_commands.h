// `mesos migrate status` and `mesos migrate jobs`.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_MOVE_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_MOVE_COMMANDS_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void MigrateStatus(Session& session);
void MigrateJobs(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_MOVE_COMMANDS_H_
