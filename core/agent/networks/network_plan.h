// Which networks a container asks for.

#ifndef QUORATE_CORE_AGENT_NETWORKS_NETWORK_PLAN_H_
#define QUORATE_CORE_AGENT_NETWORKS_NETWORK_PLAN_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/containerizer/launch_step.h"
#include "core/network/addresses/restricted_ports.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/launch_spec/docker_parameters.h"

namespace quorate::agent {

// The network of DockerInfo.BRIDGE. Marathon uses this name too.
inline constexpr char kBridgeNetwork[] = "mesos-bridge";

struct NetworkPlan {
  // False: the container shares the network of its parent, or of the host.
  bool own_namespace = false;
  // Each has a name. Port mappings have one lower-case protocol.
  std::vector<mesos::v1::NetworkInfo> networks;
  std::string hostname;  // Empty if none was requested.
  launch_spec::DockerParameters parameters;
  // The cluster networks share one interface, which is the only item of
  // `networks`.
  std::vector<std::string> cluster_networks = {};
  // The CNI configuration of that interface, once the agent has a subnet.
  std::string cluster_configuration = {};
  // The task of the same framework whose namespace the container joins, or "".
  // It must be on exactly the `cluster_networks`.
  std::string owner_task = {};
};

absl::StatusOr<NetworkPlan> PlanNetworks(const ContainerConfig& config);

// A DOCKER container may map only host ports among its resources or those of
// its executor, or else those of UnofferedPortsOf.
absl::Status CheckHostPorts(const Launch& launch, const NetworkPlan& plan);

// Reads a variable of restricted_ports.h, which may name only such ports.
absl::StatusOr<overlay::RestrictedPorts> RestrictedPortsOf(const Launch& launch,
                                                           const char* name);

// The ports, such as "53/udp", that a Compose service on the cluster network
// maps although they are not among its resources. It may, if they are free.
std::vector<std::string> UnofferedPortsOf(const Launch& launch,
                                          const NetworkPlan& plan);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_NETWORKS_NETWORK_PLAN_H_
