// The public names of core/cli/commands/deploy_command.h.

#ifndef QUORATE_PROD_CMD_MESOS_DEPLOY_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_DEPLOY_COMMAND_H_

#include "core/cli/commands/deploy_command.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void Deploy(Session& session) { cli::commands::Deploy(session); }

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_DEPLOY_COMMAND_H_
