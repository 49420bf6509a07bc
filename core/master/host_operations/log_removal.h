// Takes a master host out of the logs of the masters, Marathon and Chronos,
// with the credentials that the leader hands to master hosts that join.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_LOG_REMOVAL_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_LOG_REMOVAL_H_

#include <list>
#include <optional>
#include <string>
#include <utility>

#include "core/log/hosts/replica_change.h"
#include "core/master/hosts/host_logs.h"
#include "core/master/state/context.h"

namespace quorate::master {

class LogRemoval {
 public:
  // With `only_check`, it changes nothing. `done` is as for ReplicaChange, but
  // may be called at once. It gets Unavailable while hosts restart for their
  // settings, because the logs could then lose two members together.
  LogRemoval(Context& context, const HostAuthority& authority,
             const std::string& ip, bool only_check,
             log_tool::ReplicaChange::OnDone done);

 private:
  std::list<ReplicaLogin> logins_;
  std::optional<log_tool::HostLogsChange> change_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_LOG_REMOVAL_H_
