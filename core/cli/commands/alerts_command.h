// `mesos alerts`: webhooks, the heartbeat and Prometheus' configuration.

#ifndef QUORATE_CORE_CLI_COMMANDS_ALERTS_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_ALERTS_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void RunAlertsCommand(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ALERTS_COMMAND_H_
