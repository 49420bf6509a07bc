// `mesos follow --follower=PROJECT`: the task that Marathon runs for a project
// with a source. This prepares its process; core/cli/deploy has its logic.

#ifndef QUORATE_CORE_CLI_COMMANDS_INSTANCES_FOLLOWER_TASK_H_
#define QUORATE_CORE_CLI_COMMANDS_INSTANCES_FOLLOWER_TASK_H_

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// Without that flag, this is the user's command.
void FollowOrServe(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_INSTANCES_FOLLOWER_TASK_H_
