// What root's commands do to the masters' log on a simulated host.

#ifndef QUORATE_SIM_CLUSTER_HOSTS_RECOVERING_HOST_H_
#define QUORATE_SIM_CLUSTER_HOSTS_RECOVERING_HOST_H_

#include <string>
#include <vector>

#include "core/log/hosts/majority_recovery.h"
#include "sim/cluster/hosts/joined_host.h"

namespace quorate::sim {

// Gives the host's replica a vote.
absl::Status JoinMastersLog(JoinedHost& host, std::vector<std::string> masters);

// One run of `mesos recover`. Without `may_force`, the operator declines to
// give up a majority.
absl::StatusOr<std::vector<log_tool::RecoveryStep>> RunRecovery(
    JoinedHost& host, bool may_force);

// Sends one request without a login. The result is that of hosts::BodyOf.
absl::StatusOr<std::string> SendFrom(JoinedHost& host, const JoinedHost& master,
                                     const http::Request& request);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_HOSTS_RECOVERING_HOST_H_
