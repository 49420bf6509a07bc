// `mesos simulate`. The simulator is a program of its own, which has no access
// to the real network.

#ifndef QUORATE_CORE_CLI_COMMANDS_MIGRATE_SIMULATE_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_MIGRATE_SIMULATE_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// Replaces this process with mesos-simulate.
void Simulate(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MIGRATE_SIMULATE_COMMAND_H_
