// Marathon leaves its usual port to the first project that publishes it.

#ifndef QUORATE_CORE_CLI_COMMANDS_MARATHON_PORT_H_
#define QUORATE_CORE_CLI_COMMANDS_MARATHON_PORT_H_

#include <string>

#include "core/cli/commands/session.h"
#include "core/definitions/compose/translate.h"

namespace quorate::cli::commands {

// Returns true if `draft` needs the port, the user may change the cluster's
// settings, and nobody has chosen a port for Marathon.
bool MustMoveMarathon(Session& session, const compose::Translation& draft);

// Warns first, and asks a user at a terminal. Returns that warning once the
// session reaches Marathon at its new port.
std::string MoveMarathon(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_MARATHON_PORT_H_
