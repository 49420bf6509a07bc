#ifndef QUORATE_CORE_CLI_COMMANDS_SECRET_USERS_H_
#define QUORATE_CORE_CLI_COMMANDS_SECRET_USERS_H_

#include <set>
#include <string>

#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

struct SecretUsers {
  std::set<std::string> names;
  bool is_complete = false;  // Every framework has answered.
};

// Asks the leading master what needs the stored secret. The command itself
// searches a framework that has not told the master, or that a flag names.
// It warns if such a framework exists and fails to answer.
SecretUsers FindUsersOfSecret(Session& session, const std::string& name);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SECRET_USERS_H_
