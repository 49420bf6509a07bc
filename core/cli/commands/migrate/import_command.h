// `mesos migrate import`: creates an export's definitions in this cluster.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_IMPORT_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_IMPORT_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void MigrateImport(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_IMPORT_COMMAND_H_
