// `mesos follow`: has the cluster deploy each commit of a Git repository.

#ifndef QUORATE_CORE_CLI_COMMANDS_FOLLOW_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_FOLLOW_COMMAND_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

void FollowRepository(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_FOLLOW_COMMAND_H_
