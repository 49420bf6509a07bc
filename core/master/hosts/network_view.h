// The answer to GET /network.

#ifndef QUORATE_CORE_MASTER_HOSTS_NETWORK_VIEW_H_
#define QUORATE_CORE_MASTER_HOSTS_NETWORK_VIEW_H_

#include <map>
#include <string>

#include "absl/status/status.h"
#include "core/master/state/cluster.h"
#include "core/network/overlay/leases.h"

namespace quorate::master {

// What the leader knows about the cluster network besides its table.
struct NetworkCondition {
  struct Member {
    overlay::Report report;
    absl::Status lease;
    std::string host_name;
  };

  absl::Status settings;
  std::string encryption;  // What a pending encryption waits for, or "".
  // Otherwise it is only a warning, so that `mesos status` holds up no upgrade.
  bool encryption_has_failed = false;
  std::map<std::string, Member> agents;
  std::map<std::string, absl::Status> refused_services;
};

inline std::string AgentIdOf(const std::string& host_key) {
  return host_key.substr(host_key.find(' ') + 1);
}

// `leases` is null if the network is off. `open_ports` has the hosts that
// cannot guard their ports, each with the reason.
std::string NetworkJson(const Cluster& cluster, const overlay::Leases* leases,
                        const NetworkCondition& condition,
                        const std::map<std::string, std::string>& open_ports);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOSTS_NETWORK_VIEW_H_
