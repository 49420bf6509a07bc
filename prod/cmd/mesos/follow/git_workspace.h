// A follower's workspace, with the real git and `mesos deploy`.

#ifndef QUORATE_PROD_CMD_MESOS_FOLLOW_GIT_WORKSPACE_H_
#define QUORATE_PROD_CMD_MESOS_FOLLOW_GIT_WORKSPACE_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/cli/deploy/workspace.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// The team's readers can read the sandbox, so keys stay in memory. The result
// is a path for this process and its children.
absl::StatusOr<std::string> FileInMemory(const std::string& content);

// A process can have only one, and no other children.
absl::StatusOr<std::unique_ptr<cli::follow::Workspace>> NewGitWorkspace(
    EventLoop& loop, cli::follow::GitWorkspaceOptions options);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_FOLLOW_GIT_WORKSPACE_H_
