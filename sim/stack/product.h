// The whole product on simulated hosts: three masters, Marathons and Chronoses,
// the agents, a load balancer and a name server. It is secured, and has the
// teams shop (alice), pay (bob) and lab (greg).
//
// The daemons have the flags of core/hosts/settings.h, and otherwise their
// defaults. Only the sizes of the logs' segments and snapshots are smaller.

#ifndef QUORATE_SIM_STACK_PRODUCT_H_
#define QUORATE_SIM_STACK_PRODUCT_H_

#include <string>
#include <vector>

#include "sim/cluster.h"
#include "sim/dns/dns_node.h"
#include "sim/frameworks/framework_host_group.h"
#include "sim/haproxy/haproxy_node.h"
#include "sim/provisioning/remote.h"
#include "sim/stack/acme_server.h"
#include "sim/stack/shell/terminal.h"
#include "sim/stack/webhook_server.h"
#include "sim/swarm/plan.h"

namespace quorate::sim::stack {

// Marathon's --max_definition_bytes in a run with a greedy team.
inline constexpr size_t kSmallDefinitionBytes = 2 << 20;
// Its --max_file_bytes.
inline constexpr size_t kSmallFileBytes = 200 << 10;

std::vector<io::Endpoint> AddressesOf(const FrameworkHostGroup& group);

struct Product {
  // Returns when the agents are registered and both frameworks have a leader.
  Product(World& world, const Plan& plan);

  cli::commands::Servers Profile();

  Remote remote;
  AcmeServer acme;
  WebhookServer webhook;
  Cluster cluster;
  FrameworkHostGroup marathon;
  FrameworkHostGroup chronos;
  HaproxyNode& balancer;
  DnsNode& dns;
  std::vector<Node*> nodes;  // Every host that runs a part of the product.
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_STACK_PRODUCT_H_
