// Decides which tunnels a master opens; see core/http/tunnel.h. Any user may
// reach the ports of the cluster's own programs, each of which asks for a login
// again. Only a cluster from `mesos init` is known to ask on all of them.

#ifndef QUORATE_CORE_MASTER_HOSTS_TUNNEL_RULE_H_
#define QUORATE_CORE_MASTER_HOSTS_TUNNEL_RULE_H_

#include "core/auth/http_guard.h"
#include "core/master/hosts/host_authority.h"

namespace quorate::master {

// Returns status 200 to allow the request. A standby decides by its own copy of
// the registry, so tunnels also open during an election.
http::Response JudgeTunnel(http::Request request, auth::HttpGuard& guard,
                           const HostAuthority& authority,
                           const registry::RegistryState& state);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_TUNNEL_RULE_H_
