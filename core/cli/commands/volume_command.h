// `mesos volume`.

#ifndef QUORATE_CORE_CLI_COMMANDS_VOLUME_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_VOLUME_COMMAND_H_

#include <string>
#include <vector>

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// The help of all verbs, whichever function runs them.
extern const char kVolumeUsage[];

void RunVolumeCommand(Session& session);

// A table of the volumes of an app or a pod, with their usage. Empty without
// any.
std::vector<std::string> VolumeLinesOf(Session& session, const std::string& id);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_VOLUME_COMMAND_H_
