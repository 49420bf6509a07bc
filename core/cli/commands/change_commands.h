// The commands that change one app, pod or job.

#ifndef QUORATE_CORE_CLI_COMMANDS_CHANGE_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_CHANGE_COMMANDS_H_

#include "core/cli/commands/session.h"
#include "core/cli/deploy/deployer.h"

namespace quorate::cli::commands {

void Scale(Session& session);
void Restart(Session& session);
void Stop(Session& session);
void Delete(Session& session);
void Rollback(Session& session);

extern const char kRunUsage[];
void RunJob(Session& session);

// Sends `request`, which starts services. With `pull`, it then upgrades those
// that follow a tag which has moved.
[[noreturn]] void StartServices(Session& session, const DefinitionFile& request,
                                bool pull, const DeployOptions& options);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_CHANGE_COMMANDS_H_
