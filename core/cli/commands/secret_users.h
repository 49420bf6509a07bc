#ifndef QUORATE_CORE_CLI_COMMANDS_SECRET_USERS_H_
#define QUORATE_CORE_CLI_COMMANDS_SECRET_USERS_H_

#include <set>
#include <string>

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// The apps, pods and jobs that name the stored secret, in their current version
// or in one that still has instances. Finds only what the user may read, and
// warns if a framework exists and fails to answer.
std::set<std::string> FindUsersOfSecret(Session& session,
                                        const std::string& name);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SECRET_USERS_H_
