// The public names of core/cli/commands/view_commands.h.

#ifndef QUORATE_PROD_CMD_MESOS_VIEW_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_VIEW_COMMANDS_H_

#include "core/cli/commands/view_commands.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void ShowApps(Session& session) { cli::commands::ShowApps(session); }
inline void ShowJobs(Session& session) { cli::commands::ShowJobs(session); }
inline void ShowWorkload(Session& session) {
  cli::commands::ShowWorkload(session);
}
inline void ShowHistory(Session& session) {
  cli::commands::ShowHistory(session);
}
inline void Why(Session& session) { cli::commands::Why(session); }
using cli::commands::FetchVersions;

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_VIEW_COMMANDS_H_
