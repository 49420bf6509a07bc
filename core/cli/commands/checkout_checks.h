// Keeps a Git follower from deploying a commit that is incomplete or withdrawn.
// Both functions do nothing outside a follower, and exit after an error.

#ifndef QUORATE_CORE_CLI_COMMANDS_CHECKOUT_CHECKS_H_
#define QUORATE_CORE_CLI_COMMANDS_CHECKOUT_CHECKS_H_

#include "core/cli/commands/session.h"
#include "core/definitions/compose/translate.h"

namespace quorate::cli::commands {

// No build, mount, config or secret may include a pointer of Git LFS or an
// empty submodule.
void RequireFetchedInputs(Session& session, const compose::Project& project,
                          const compose::Translation& translation);

// A force-push may remove the commit from its branch during the build.
void RequireCommitOnBranch(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_CHECKOUT_CHECKS_H_
