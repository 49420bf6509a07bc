// The public names of core/cli/commands/status_commands.h.

#ifndef QUORATE_PROD_CMD_MESOS_STATUS_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_STATUS_COMMANDS_H_

#include "core/cli/commands/status_commands.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void ShowStatus(Session& session) { cli::commands::ShowStatus(session); }
inline void Maintain(Session& session) { cli::commands::Maintain(session); }

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_STATUS_COMMANDS_H_
