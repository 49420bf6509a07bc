// `mesos drain`.

#ifndef QUORATE_CORE_CLI_COMMANDS_DRAIN_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_DRAIN_COMMAND_H_

#include <optional>
#include <string>

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void Drain(Session& session);

// Fails if the agent has a volume.
void RequireNoVolumes(Session& session, const std::string& agent_id);
// Does what `mesos drain AGENT --wait=TIME` does.
void EmptyAgent(Session& session, const std::string& agent_id,
                std::optional<io::Duration> wait);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_DRAIN_COMMAND_H_
