// The public addresses that a master serves without a login: those of the other
// masters, of the agents and frameworks in the registry, and its own
// --trusted_networks. Only a peer that was admitted can enter the registry, so
// an unauthenticated client cannot add itself.

#ifndef QUORATE_CORE_MASTER_AUTH_CLUSTER_HOSTS_H_
#define QUORATE_CORE_MASTER_AUTH_CLUSTER_HOSTS_H_

#include <string>
#include <vector>

#include "core/master/leadership/leadership.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/options.h"
#include "core/protocol/problems/problem.h"
#include "core/security/auth/config.h"
#include "core/security/auth/perimeter/perimeter.h"

namespace quorate::master {

class ClusterHosts final : private auth::OwnHosts {
 public:
  // All arguments outlive this object.
  ClusterHosts(io::Environment& environment, const MasterOptions& options,
               const auth::Config& config, Leadership& leadership)
      : options_(options),
        config_(config),
        leadership_(leadership),
        perimeter_(environment, config, auth::Server::kMaster, {}, this) {}

  auth::Perimeter& perimeter() { return perimeter_; }
  std::vector<std::string> Networks() override;

  // Adds the route from which agents and frameworks learn the addresses.
  void AddRoute(Dispatch& dispatch);
  // Reports the agents that are refused.
  void AddProblems(std::vector<problems::Problem>& out);

 private:
  bool IsComplete() override;
  bool IsMember(const wire::Handshake& peer) override;

  const MasterOptions& options_;
  const auth::Config& config_;
  Leadership& leadership_;
  auth::Perimeter perimeter_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_AUTH_CLUSTER_HOSTS_H_
