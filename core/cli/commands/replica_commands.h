// `mesos replicas` and `mesos replace`.

#ifndef QUORATE_CORE_CLI_COMMANDS_REPLICA_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_REPLICA_COMMANDS_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void ShowReplicas(Session& session);
void ReplaceReplica(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_REPLICA_COMMANDS_H_
