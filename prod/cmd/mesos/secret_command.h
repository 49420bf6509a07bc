// The public names of core/cli/commands/secret_command.h.

#ifndef QUORATE_PROD_CMD_MESOS_SECRET_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_SECRET_COMMAND_H_

#include "core/cli/commands/secret_command.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void RunSecretCommand(Session& session) {
  cli::commands::RunSecretCommand(session);
}

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_SECRET_COMMAND_H_
