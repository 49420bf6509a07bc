// The commands that copy data between this machine and a named volume.

#ifndef QUORATE_CORE_CLI_COMMANDS_INSTANCES_VOLUME_STREAM_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_INSTANCES_VOLUME_STREAM_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// `mesos volume`, with the verbs import and export.
void RunVolumeCommandWithStreams(Session& session);
// `mesos deploy`, which may fill volumes from a project's directories.
void DeployWithImports(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_INSTANCES_VOLUME_STREAM_COMMAND_H_
