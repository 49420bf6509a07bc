// The public names of core/cli/commands/cluster_commands.h.

#ifndef QUORATE_PROD_CMD_MESOS_CLUSTER_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_CLUSTER_COMMANDS_H_

#include "core/cli/commands/cluster_commands.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void ShowQuorum(Session& session) { cli::commands::ShowQuorum(session); }
inline void ShowMasters(Session& session) {
  cli::commands::ShowMasters(session);
}
inline void ShowAgents(Session& session) { cli::commands::ShowAgents(session); }
inline void ShowTasks(Session& session) { cli::commands::ShowTasks(session); }
inline void ShowFrameworks(Session& session) {
  cli::commands::ShowFrameworks(session);
}
inline void ShowRoles(Session& session) { cli::commands::ShowRoles(session); }
inline void ShowReplicatedLog(Session& session) {
  cli::commands::ShowReplicatedLog(session);
}
using cli::commands::FetchState;
using cli::commands::SurveyMasters;

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_CLUSTER_COMMANDS_H_
