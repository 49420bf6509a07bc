// The steps of `mesos leave` as the command runs them itself, which it does
// if Marathon cannot take part in a stored removal.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_CLIENT_REMOVAL_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_CLIENT_REMOVAL_H_

#include <optional>
#include <vector>

#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/session.h"
#include "core/protocol/client/hosts.h"

namespace quorate::cli::commands {

struct LeaveFlags {
  bool dead = false;
  bool leave_volumes = false;
  bool move_volumes = false;
  bool force = false;
  std::optional<io::Duration> wait;
};

void RemoveFromClient(Session& session, const client::JoinedHost& host,
                      const LeaveFlags& flags);

// Tells Marathon not to miss the load balancer or the name server `name`, which
// was at `former_ip`. A failure is only a note.
void RetireReporter(Session& session, const std::string& name,
                    const std::string& former_ip,
                    const std::vector<io::Endpoint>& masters);

// A stored removal needs these too.
void RequireOk(Session& session, const absl::Status& status,
               absl::string_view advice = "");
void RequireOwnCluster(Session& session, const LocalMember& member);
absl::StatusOr<std::vector<client::JoinedHost>> AskForHosts(Session& session);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_CLIENT_REMOVAL_H_
