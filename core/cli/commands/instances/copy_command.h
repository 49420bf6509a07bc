// `mesos cp`.

#ifndef QUORATE_CORE_CLI_COMMANDS_INSTANCES_COPY_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_INSTANCES_COPY_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void CopyTaskFiles(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_INSTANCES_COPY_COMMAND_H_
