// The whole product on simulated hosts, as `mesos init` and `mesos join` set it
// up. Each of the plan's master hosts has a master, a Marathon, a Chronos, an
// agent, a load balancer and a name server, and any further host an agent.
// Without master hosts, it is a cluster that was set up by hand: three of each
// server, one load balancer and one name server have a host each. With the knob
// `zookeeper`, three more hosts then elect all leaders, and hold the state of
// Marathon and Chronos.
//
// The daemons have the flags of core/hosts/settings.h and the ACLs of
// core/security/auth/cluster_acls.h, and otherwise their defaults. Only the
// sizes of the logs' segments and snapshots are smaller. The teams are shop
// (alice), pay (bob), lab (greg) and blog (bea).

#ifndef QUORATE_SIM_CLUSTER_STACK_PRODUCT_H_
#define QUORATE_SIM_CLUSTER_STACK_PRODUCT_H_

#include <string>
#include <vector>

#include "core/cli/setup/settings.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/framework_host_group.h"
#include "sim/cluster/network/dns_node.h"
#include "sim/cluster/network/haproxy_node.h"
#include "sim/cluster/stack/acme_server.h"
#include "sim/cluster/stack/shared_hosts.h"
#include "sim/cluster/stack/testbed.h"
#include "sim/cluster/stack/webhook_server.h"
#include "sim/swarms/plan/plan.h"
#include "sim/user/shell/terminal.h"

namespace quorate::sim::stack {

// Marathon's --max_definition_bytes in a run with a greedy team.
inline constexpr size_t kSmallDefinitionBytes = 2 << 20;
// Its --max_file_bytes.
inline constexpr size_t kSmallFileBytes = 200 << 10;

// How long the masters keep an unused image, and the agents an ended task's
// files, in a run with short deadlines. With steps-expiry, former volumes last
// as long.
inline constexpr io::Duration kShortRetention = std::chrono::seconds(90);

// Not every plan has the knob.
bool HasZooKeeper(const Plan& plan);

std::vector<io::Endpoint> AddressesOf(const FrameworkHostGroup& group);

// Without this directory, an agent gives no image a stored secret. The agents
// of a plan with steps start with it.
void AddHeldSecretsDirectory(AgentNode& agent);

// The servers on the internet, which outlive the programs that call them.
struct OutsideServers {
  AcmeServer acme;
  WebhookServer webhook;
};

struct Product : OutsideServers, Testbed {
  // Returns when the agents are registered and both frameworks have a leader.
  Product(World& world, const Plan& plan);

  cli::Variables Profile();
  bool has_zookeeper() const { return !cluster.zookeepers().empty(); }

  FrameworkHostGroup chronos;
  const std::vector<HaproxyNode*> balancers;
  const std::vector<DnsNode*> name_servers;
  HaproxyNode& balancer = *balancers.front();  // Public names lead to it.
  const std::vector<Node*> nodes;  // Every program, the agents first.
  SharedHosts hosts;
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_CLUSTER_STACK_PRODUCT_H_
