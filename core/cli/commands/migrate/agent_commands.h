// The steps of `mesos migrate` that move an agent and its resident instances.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_AGENT_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_AGENT_COMMANDS_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void MigrateAdoptAgent(Session& session);
void MigrateAdoptInstances(Session& session);
void MigrateReturnAgent(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_AGENT_COMMANDS_H_
