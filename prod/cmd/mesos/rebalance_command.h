// The public names of core/cli/commands/rebalance_command.h.

#ifndef QUORATE_PROD_CMD_MESOS_REBALANCE_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_REBALANCE_COMMAND_H_

#include "core/cli/commands/rebalance_command.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void Rebalance(Session& session) { cli::commands::Rebalance(session); }

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_REBALANCE_COMMAND_H_
