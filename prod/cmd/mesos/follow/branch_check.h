// Lets a follower's `mesos deploy` ask the Git server, after its build, whether
// the branch still has the commit. The follower describes how in a file, which
// holds its credentials and so stays in memory.

#ifndef QUORATE_PROD_CMD_MESOS_FOLLOW_BRANCH_CHECK_H_
#define QUORATE_PROD_CMD_MESOS_FOLLOW_BRANCH_CHECK_H_

#include <string>

#include "absl/status/statusor.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {

// This variable has the path of that file.
inline constexpr char kBranchCheckVariable[] = "QUORATE_SOURCE_BRANCH";

// `git` names a Git directory that has `commit`, and the remote "origin".
std::string DescribeBranchCheck(const ToolCall& git, const std::string& branch,
                                const std::string& commit);

// Runs the loop until git has ended.
absl::StatusOr<bool> RunBranchCheck(EventLoop& loop,
                                    const std::string& description);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_FOLLOW_BRANCH_CHECK_H_
