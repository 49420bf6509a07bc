// The commands that show apps, pods and jobs.

#ifndef QUORATE_CORE_CLI_COMMANDS_VIEW_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_VIEW_COMMANDS_H_

#include "core/base/json/value.h"
#include "core/cli/commands/session.h"
#include "core/cli/workloads/names.h"

namespace quorate::cli::commands {

void ShowApps(Session& session);
void ShowJobs(Session& session);
void ShowWorkload(Session& session);
void ShowHistory(Session& session);
void Why(Session& session);

// The stored definitions of an app or a pod, newest first.
json::Value::Array FetchVersions(Session& session, const Workload& app);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_VIEW_COMMANDS_H_
