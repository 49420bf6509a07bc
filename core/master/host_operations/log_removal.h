// Takes a master host out of the logs of the masters, Marathon and Chronos,
// with the credentials that the leader hands to master hosts that join.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_LOG_REMOVAL_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_LOG_REMOVAL_H_

#include <list>
#include <optional>
#include <string>
#include <utility>

#include "core/auth/security.h"
#include "core/log/hosts/replica_change.h"
#include "core/master/hosts/host_authority.h"
#include "core/master/state/context.h"

namespace quorate::master {

class LogRemoval {
 public:
  // With `only_check`, it changes nothing. `done` is as for ReplicaChange, but
  // may be called at once.
  LogRemoval(Context& context, const HostAuthority& authority,
             const std::string& ip, bool only_check,
             log_tool::ReplicaChange::OnDone done);

  // Opens links to the replicas of a framework, after `settings.Load()`.
  struct Login {
    Login(const std::string& credential, io::Random& random)
        : config{.replica_credential = auth::Source{credential},
                 .replicas = true},
          links(settings, random) {}

    const auth::Config config;
    auth::Settings settings{config};
    auth::LinkPolicy links;
  };

 private:
  std::list<Login> logins_;
  std::optional<log_tool::HostLogsChange> change_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_LOG_REMOVAL_H_
