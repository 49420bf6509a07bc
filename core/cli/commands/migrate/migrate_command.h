// `mesos migrate`: the steps that move a Mesos installation to this cluster.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_MIGRATE_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_MIGRATE_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// Runs the step that the command line names. The step parses the whole command
// line, so its own name is its first word.
void Migrate(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_MIGRATE_COMMAND_H_
