// `mesos export`: writes a cluster to a file.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_EXPORT_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_EXPORT_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void ExportCluster(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_EXPORT_COMMAND_H_
