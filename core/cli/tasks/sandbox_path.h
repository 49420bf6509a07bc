// Where an agent serves the sandbox of a task.

#ifndef QUORATE_CORE_CLI_TASKS_SANDBOX_PATH_H_
#define QUORATE_CORE_CLI_TASKS_SANDBOX_PATH_H_

#include <string>

#include "core/cli/tasks/task_lookup.h"
#include "core/protocol/client/sandboxes.h"

namespace quorate::cli {

// From the agent's /state. If that no longer lists the executor, the result is
// the name under which the agent serves a sandbox that is still on its disk.
std::string SandboxOf(const client::AgentState& state, const FoundTask& found);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_TASKS_SANDBOX_PATH_H_
