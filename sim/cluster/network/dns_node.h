// A simulated machine that runs marathon-dns on a model of Unbound.
//
// The model reads the records from the zone file's text. It keeps them through
// a crash or a loss of power, as the real process and its file do.

#ifndef QUORATE_SIM_CLUSTER_NETWORK_DNS_NODE_H_
#define QUORATE_SIM_CLUSTER_NETWORK_DNS_NODE_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "io/network.h"
#include "sim/cluster/nodes/node.h"

namespace quorate::sim {

class DnsNode final : public Node {
 public:
  DnsNode(World& world, Network& network, Ensemble& ensemble, std::string name,
          std::string ip, std::vector<io::Endpoint> marathons);

  // Names are relative to the domain. Both are empty for NXDOMAIN.
  std::set<std::string> Addresses(const std::string& name) const;
  // The ports of the SRV records, with the addresses of their targets.
  std::set<io::Endpoint> Endpoints(const std::string& name) const;

  // The Authorization header for Marathon, from the next start on.
  std::string authorization;
  // How likely a load fails, before or after it takes effect.
  double failure_chance = 0;

 private:
  class Bridge;

  ProgramFactory MakeFactory() override;
  void Serve(const std::string& zone);

  const std::vector<io::Endpoint> marathons_;
  std::map<std::string, std::set<std::string>> addresses_;
  // From a name to the port and the target of each record.
  std::multimap<std::string, std::pair<std::string, std::string>> services_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_NETWORK_DNS_NODE_H_
