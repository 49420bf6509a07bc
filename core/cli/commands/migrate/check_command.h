// `mesos migrate check`: lists what stands in the way of a migration.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_CHECK_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_CHECK_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void MigrateCheck(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_CHECK_COMMAND_H_
