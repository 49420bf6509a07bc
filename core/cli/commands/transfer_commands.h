// The verbs of `mesos volume` that move, back up and restore data.

#ifndef QUORATE_CORE_CLI_COMMANDS_TRANSFER_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_TRANSFER_COMMANDS_H_

#include <optional>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/cli/status/status_view.h"
#include "core/protocol/answers/volumes.pb.h"

namespace quorate::cli::commands {

// True if the arguments of `mesos volume` are for RunTransferCommand.
bool IsTransferCommand(const std::vector<std::string>& arguments);
void RunTransferCommand(Session& session);
// The seconds since midnight in the value of --at, or -1 if that is empty.
int ParseTimeOfDay(Session& session, const std::string& text);

// All copies of volumes that Marathon has on that agent.
absl::StatusOr<std::vector<answers::Volume>> VolumesOnAgent(
    Session& session, const std::string& agent_id);
// True for what a move or a restore has left behind.
bool IsFormerCopy(const answers::Volume& volume);
// Moves the agent's volumes to any agents that fit. Exits with kFailed unless
// all have moved within `wait`.
void MoveVolumesOff(Session& session, const std::string& agent_id,
                    std::optional<io::Duration> wait);

// Adds a part to `mesos status` if a volume needs attention.
void AddVolumesPart(Session& session, Session::Client& marathon,
                    std::vector<Part>& parts);
// Adds a part to `mesos status` if any backups are scheduled.
void AddBackupsPart(Session& session, Session::Client& marathon,
                    std::vector<Part>& parts);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_TRANSFER_COMMANDS_H_
