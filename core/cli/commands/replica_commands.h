// `mesos replicas` and `mesos replace`.

#ifndef QUORATE_CORE_CLI_COMMANDS_REPLICA_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_REPLICA_COMMANDS_H_

#include "core/cli/commands/service_names.h"
#include "core/cli/commands/session.h"
#include "core/cli/deploy/deployer.h"

namespace quorate::cli::commands {

void ShowReplicas(Session& session);
void ReplaceReplica(Session& session);
// Ends the replica's task, and waits for the next one on the same volumes.
void RestartReplica(Session& session, const Replica& replica,
                    const DeployOptions& options);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_REPLICA_COMMANDS_H_
