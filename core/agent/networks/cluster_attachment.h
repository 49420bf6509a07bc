// What the network step needs to know to put a container on cluster networks.

#ifndef QUORATE_CORE_AGENT_NETWORKS_CLUSTER_ATTACHMENT_H_
#define QUORATE_CORE_AGENT_NETWORKS_CLUSTER_ATTACHMENT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/launch_steps/options.h"
#include "core/agent/networks/name_files.h"
#include "core/agent/networks/network.pb.h"
#include "core/agent/networks/network_plan.h"
#include "core/network/overlay/host_plan.h"

namespace quorate::agent {

// `sandbox` is that of the container, and names its framework.
overlay::Membership MembershipOfPlan(const NetworkPlan& plan,
                                     const std::string& sandbox);

// Fails unless the plugin's result has an address and the host's interface.
absl::StatusOr<overlay::LocalTask> LocalTaskOf(
    const NetworkPlan& plan, const NetworkRecord& record,
    const std::string& network_namespace, const DefaultDns& defaults);

// Directs the container of `sources` to its agent's resolver.
void UseOwnResolver(const overlay::HostConfig& config, NameSources& sources);

// The name servers that --default_container_dns has for all named networks, or
// else for the host's network.
std::vector<std::string> FindForwarders(
    const std::vector<DefaultDns>& defaults);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NETWORKS_CLUSTER_ATTACHMENT_H_
