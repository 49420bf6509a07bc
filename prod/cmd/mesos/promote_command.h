// The public names of core/cli/commands/promote_command.h.

#ifndef QUORATE_PROD_CMD_MESOS_PROMOTE_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_PROMOTE_COMMAND_H_

#include "core/cli/commands/promote_command.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void Promote(Session& session) { cli::commands::Promote(session); }

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_PROMOTE_COMMAND_H_
