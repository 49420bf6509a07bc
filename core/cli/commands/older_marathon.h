// What the commands do for older servers. 3.1 has no routes for projects and
// rollbacks, and 3.3 no codes in its refusals.

#ifndef QUORATE_CORE_CLI_COMMANDS_OLDER_MARATHON_H_
#define QUORATE_CORE_CLI_COMMANDS_OLDER_MARATHON_H_

#include <string>

#include "core/cli/commands/session.h"
#include "core/cli/compose/translate.h"
#include "core/cli/deploy/deployer.h"
#include "core/cli/workloads/names.h"

namespace quorate::cli::commands {

// Whether `error` has this code of core/client/codes.h, or has no codes and the
// words that 3.3 and earlier use for it.
bool IsRefusedFor(const absl::Status& error, const std::string& code);

// Gives a summary of 3.3 or earlier the code of a published port that
// another program holds.
void DeriveTakenPort(client::AppSummary& app);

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
