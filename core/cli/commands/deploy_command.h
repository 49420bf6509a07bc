// `mesos deploy`.

#ifndef QUORATE_CORE_CLI_COMMANDS_DEPLOY_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_DEPLOY_COMMAND_H_

#include "core/cli/commands/session.h"
#include "core/cli/commands/volume_stream.h"

namespace quorate::cli::commands {

// `import` fills volumes from the directories of a Compose project.
void Deploy(Session& session, const ImportDirectory& import);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_DEPLOY_COMMAND_H_
