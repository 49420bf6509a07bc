// `mesos follow`: has the cluster deploy each commit of a Git repository.

#ifndef QUORATE_CORE_CLI_COMMANDS_FOLLOW_COMMAND_H_
#define QUORATE_CORE_CLI_COMMANDS_FOLLOW_COMMAND_H_

#include <string>

#include "core/cli/commands/session.h"
#include "core/cli/deploy/follower.h"

namespace quorate::answers {
class RollbackChoice;
}  // namespace quorate::answers

namespace quorate::cli::commands {

void FollowRepository(Session& session);

// For a rollback at `target`: cancels the commit that `choice` names, and exits
// unless `choice` then has more to undo.
void CancelCommitInBuild(Session& session, const std::string& target,
                         const std::string& project, bool dry_run,
                         answers::RollbackChoice& choice);

// These take the id of a project, and do nothing unless it is followed.
// After a rollback, waits until a new push would no longer be taken for an
// earlier one.
void AwaitOverruledPushes(Session& session, const std::string& project);
void NoteThatCommitsWait(Session& session, const std::string& project);
void NoteThatCommitsResume(Session& session, const std::string& project);

// Does the work of the project's follower until its token is about to expire.
// The session's command line has been parsed.
void ServeAsFollower(Session& session, follow::Workspace& workspace,
                     const follow::Identity& identity);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_FOLLOW_COMMAND_H_
