// The public names of core/cli/commands/drain_command.h.

#ifndef QUORATE_PROD_CMD_MESOS_DRAIN_COMMAND_H_
#define QUORATE_PROD_CMD_MESOS_DRAIN_COMMAND_H_

#include "core/cli/commands/drain_command.h"
#include "prod/cmd/mesos/session.h"

namespace quorate::prod {

inline void Drain(Session& session) { cli::commands::Drain(session); }
using cli::commands::EmptyAgent;
using cli::commands::RequireNoVolumes;

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_DRAIN_COMMAND_H_
