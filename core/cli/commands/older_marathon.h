// What the commands do for a Marathon of 3.1 or earlier, which has no routes
// for projects and rollbacks.

#ifndef QUORATE_CORE_CLI_COMMANDS_OLDER_MARATHON_H_
#define QUORATE_CORE_CLI_COMMANDS_OLDER_MARATHON_H_

#include <string>

#include "core/cli/commands/session.h"
#include "core/cli/compose/translate.h"
#include "core/cli/deploy/deployer.h"
#include "core/cli/workloads/names.h"

namespace quorate::cli::commands {

// The request that deploys `translation` as the apps of `group`. Fails if a
// service would leave its data or write beside its former self, which such a
// Marathon does not check.
DefinitionFile ProjectAsApps(Session& session, const std::string& group,
                             const compose::Translation& translation,
                             const compose::TranslateOptions& options,
                             bool remove_orphans);

// `version` may be empty.
[[noreturn]] void RollBackAsClient(Session& session, const Workload& app,
                                   const std::string& version,
                                   const DeployOptions& options);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_OLDER_MARATHON_H_
