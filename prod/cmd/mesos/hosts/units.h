// Runs systemctl and other tools of this host.

#ifndef QUORATE_PROD_CMD_MESOS_HOSTS_UNITS_H_
#define QUORATE_PROD_CMD_MESOS_HOSTS_UNITS_H_

#include <string>
#include <vector>

#include "prod/cmd/mesos/hosts/services.h"
#include "prod/cmd/mesos/session/session.h"

namespace quorate::prod {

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

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MESOS_HOSTS_UNITS_H_
