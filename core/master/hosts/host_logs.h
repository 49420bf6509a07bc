// A master's access to the three logs on the master hosts, with the credentials
// that the leader hands to master hosts that join.

#ifndef QUORATE_CORE_MASTER_HOSTS_HOST_LOGS_H_
#define QUORATE_CORE_MASTER_HOSTS_HOST_LOGS_H_

#include <list>
#include <string>
#include <vector>

#include "core/log/hosts/replica_change.h"
#include "core/master/hosts/host_authority.h"
#include "core/master/state/context.h"
#include "core/security/auth/security.h"

namespace quorate::master {

// Opens links to the replicas of a framework, after `settings.Load()`.
struct ReplicaLogin {
  ReplicaLogin(const std::string& credential, io::Random& random)
      : config{.replica_credential = auth::Source{credential},
               .replicas = true},
        links(settings, random) {}

  const auth::Config config;
  auth::Settings settings{config};
  auth::LinkPolicy links;
};

// The same as MasterHostLogs without the masters' own, or
// MasterOptions::other_logs.
absl::StatusOr<std::vector<log_tool::HostLog>> OtherLogsOfHost(
    Context& context, const HostAuthority& authority,
    std::list<ReplicaLogin>& logins);

// Returns the logs, that of the masters last. They refer to `logins`.
absl::StatusOr<std::vector<log_tool::HostLog>> MasterHostLogs(
    Context& context, const HostAuthority& authority,
    std::list<ReplicaLogin>& logins);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_HOST_LOGS_H_
