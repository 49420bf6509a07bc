// Reaches a cluster with the keys of one of its master hosts, whatever the
// user's profile names.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_OWN_CLUSTER_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_OWN_CLUSTER_H_

#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/log/hosts/replica_change.h"
#include "core/security/auth/security.h"

namespace quorate::cli::commands {

// Repeats `attempt` while it returns Unavailable, for a minute, or longer on a
// host that is short of CPU.
absl::Status AwaitAvailable(Session& session,
                            const std::function<absl::Status()>& attempt);

// The result of RootLoginPath on this host.
std::string RootLoginFile(io::LocalHost& host);

class OwnCluster {
 public:
  OwnCluster(Session& session, std::vector<io::Endpoint> masters);

  io::Environment& environment() { return *environment_; }
  // Returns the three logs, with credentials that live as long as this object.
  absl::StatusOr<std::vector<log_tool::HostLog>> Logs();
  // Changes the replicas of the host `ip` in all three logs.
  absl::Status ChangeLogs(log_tool::ReplicaChange::Goal goal,
                          const std::string& ip);
  // Asks the leader as the administrator, also through a failover.
  absl::StatusOr<std::string> Ask(const http::Request& request);
  // Asks one master, Marathon or Chronos once, and follows its redirection.
  absl::StatusOr<std::string> AskServer(const io::Endpoint& server,
                                        const http::Request& request);

 private:
  // Returns whether root's login has changed.
  bool ReloadLogin();

  Session& session_;
  const std::vector<io::Endpoint> masters_;
  const std::unique_ptr<io::Environment> environment_;
  std::list<auth::Security> credentials_;
  std::string login_;  // The Authorization header that `leader_` sends.
  std::optional<LeaderClient> leader_;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_OWN_CLUSTER_H_
