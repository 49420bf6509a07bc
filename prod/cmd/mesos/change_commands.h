// The public names of core/cli/commands/change_commands.h.

#ifndef QUORATE_PROD_CMD_MESOS_CHANGE_COMMANDS_H_
#define QUORATE_PROD_CMD_MESOS_CHANGE_COMMANDS_H_

#include "core/cli/commands/change_commands.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void Scale(Session& session) { cli::commands::Scale(session); }
inline void Restart(Session& session) { cli::commands::Restart(session); }
inline void Stop(Session& session) { cli::commands::Stop(session); }
inline void Delete(Session& session) { cli::commands::Delete(session); }
inline void Rollback(Session& session) { cli::commands::Rollback(session); }
inline void RunJob(Session& session) { cli::commands::RunJob(session); }

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_CHANGE_COMMANDS_H_
