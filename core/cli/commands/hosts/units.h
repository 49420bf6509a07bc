// Starts and stops the services of this host, and runs its other programs.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_UNITS_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_UNITS_H_

#include <string>
#include <vector>

#include "core/cli/commands/hosts/services.h"
#include "core/cli/commands/session.h"

namespace quorate::cli::commands {

// Returns the standard output.
absl::StatusOr<std::string> RunHostTool(Session& session,
                                        std::vector<std::string> command);

struct UnitState {
  HostService service;
  bool installed = false;
  bool running = false;
};
absl::StatusOr<std::vector<UnitState>> ReadUnits(Session& session,
                                                 hosts::Role role);

// Enables and starts the units. An error quotes the journal of one that fails.
absl::Status StartUnits(Session& session, hosts::Role role);
// Disables and stops them, ends all tasks, and removes the cluster's network.
absl::Status StopUnits(Session& session, hosts::Role role);

// Adds the end of the unit's journal to an error.
absl::Status WithJournal(Session& session, const absl::Status& status,
                         const std::string& unit);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_UNITS_H_
