// Decides which tunnels a master opens; see core/base/http/tunnel.h. Any user
// may reach the ports of the cluster's own programs, each of which asks for a
// login again. Only a cluster from `mesos init` is known to ask on all of them.

#ifndef QUORATE_CORE_MASTER_HOSTS_TUNNEL_RULE_H_
#define QUORATE_CORE_MASTER_HOSTS_TUNNEL_RULE_H_

#include <set>
#include <string>
#include <utility>

#include "core/master/hosts/host_authority.h"
#include "core/security/auth/http_guard.h"

namespace quorate::master {

// Returns status 200 and the principal to allow the request. A standby decides
// by its own copy of the registry, so tunnels also open during an election.
http::Response JudgeTunnel(http::Request request, auth::HttpGuard& guard,
                           const HostAuthority& authority,
                           const registry::RegistryState& state);

// The other programs see the master's address instead of the client's, so the
// master's audit log has that, once a minute for each user and address.
class TunnelAudit {
 public:
  // Both outlive the object.
  TunnelAudit(io::Clock& clock, auth::AuditLog& log)
      : clock_(clock), log_(log) {}

  void Record(const std::string& principal, const std::string& peer);

 private:
  io::Clock& clock_;
  auth::AuditLog& log_;
  io::Instant minute_began_;
  std::set<std::pair<std::string, std::string>> recorded_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_TUNNEL_RULE_H_
