// A drain whose steps the command runs itself. It serves beside the original
// Marathon, or if only Marathon knows the user's login.

#ifndef QUORATE_CORE_CLI_COMMANDS_CLIENT_MOVES_H_
#define QUORATE_CORE_CLI_COMMANDS_CLIENT_MOVES_H_

#include <optional>
#include <string>

#include "core/cli/commands/session.h"
#include "core/cli/drain/drain_client.h"

namespace quorate::cli::commands {

struct DrainFlags {
  DrainClient::Options client;
  std::optional<io::Duration> wait;
  bool now = false;
  bool kill = true;
  bool leave_volumes = false;
  bool move_volumes = false;
};

// Both return the last report on the agent.
std::string ChangeAgent(Session& session, const DrainClient::Options& options);
std::string DrainFromClient(Session& session, DrainFlags flags);
// Withdraws the moves that such a drain has left on the agent of `report`.
void CancelMoves(Session& session, const std::string& report);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_CLIENT_MOVES_H_
