#include "core/agent/networks/network_plan.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/agent/launch_steps/launches.h"
#include "core/network/addresses/names.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::ContainerInfo;
using mesos::v1::NetworkInfo;
using DockerInfo = ContainerInfo::DockerInfo;

constexpr size_t kMaxHostnameBytes = 64;
constexpr uint32_t kMaxPort = 65535;

bool IsHostname(const std::string& name) {
  return name.size() <= kMaxHostnameBytes &&
         std::ranges::all_of(name, [](char c) {
           return absl::ascii_isalnum(c) || c == '-' || c == '.' || c == '_';
         });
}

// Marathon sends "udp,tcp" for a port of both protocols.
absl::Status NormalizeMappings(NetworkInfo* network) {
  google::protobuf::RepeatedPtrField<NetworkInfo::PortMapping> given;
  given.Swap(network->mutable_port_mappings());
  for (NetworkInfo::PortMapping& mapping : given) {
    for (const uint32_t port :
         {mapping.host_port(), mapping.container_port()}) {
      if (port != 0 && port <= kMaxPort) continue;
      return absl::InvalidArgumentError(absl::StrCat(
          "A port mapping has the port ", port, "; use 1 to ", kMaxPort));
    }
    const std::string protocols =
        mapping.protocol().empty() ? "tcp"
                                   : absl::AsciiStrToLower(mapping.protocol());
    for (absl::string_view protocol : absl::StrSplit(protocols, ',')) {
      if (protocol != "tcp" && protocol != "udp" && protocol != "sctp") {
        return absl::InvalidArgumentError(
            absl::StrCat("A port mapping has the protocol '", protocol,
                         "'; use tcp, udp or sctp"));
      }
      mapping.set_protocol(std::string(protocol));
      *network->add_port_mappings() = mapping;
    }
  }
  return absl::OkStatus();
}

// "host", "none", the name of a network, or empty to leave it to NetworkInfo.
std::string DockerNetwork(const DockerInfo& docker,
                          const launch_spec::DockerParameters& parameters) {
  if (parameters.network == "bridge") return kBridgeNetwork;
  if (!parameters.network.empty()) return parameters.network;
  if (docker.network() == DockerInfo::BRIDGE) return kBridgeNetwork;
  return docker.network() == DockerInfo::NONE ? "none" : "";
}

absl::Status AddDockerNetwork(const DockerInfo& docker, NetworkPlan* plan) {
  if (plan->networks.empty()) plan->networks.emplace_back();
  NetworkInfo& first = plan->networks.front();
  const std::string name = DockerNetwork(docker, plan->parameters);
  const bool is_cni = !name.empty() && name != "host" && name != "none";
  if (!name.empty() && !first.name().empty() && first.name() != name) {
    return absl::InvalidArgumentError(
        absl::StrCat("The container asks for Docker network '", name,
                     "' and for network '", first.name(), "'; use USER"));
  }
  if (is_cni) first.set_name(name);
  if (docker.network() == DockerInfo::USER && first.name().empty()) {
    return absl::InvalidArgumentError(
        "Docker network USER needs a NetworkInfo with a name");
  }
  if ((first.name().empty() || first.name() == kBridgeNetwork) &&
      !plan->parameters.network_aliases.empty()) {
    return absl::InvalidArgumentError(
        "Docker parameter 'network-alias' needs a named network other than the "
        "default bridge; use network USER with the name of a CNI network, or "
        "remove the parameter");
  }
  for (const std::string& address : plan->parameters.addresses) {
    first.add_ip_addresses()->set_ip_address(address);
  }
  plan->own_namespace = name == "none";
  for (const DockerInfo::PortMapping& given : docker.port_mappings()) {
    NetworkInfo::PortMapping& mapping = *first.add_port_mappings();
    mapping.set_host_port(given.host_port());
    mapping.set_container_port(given.container_port());
    mapping.set_protocol(given.protocol());
  }
  return absl::OkStatus();
}

absl::Status CheckNetwork(const NetworkInfo& network) {
  if (!network.groups().empty()) {
    return absl::UnimplementedError(
        "NetworkInfo.groups is not supported; use labels");
  }
  const bool has_address =
      std::ranges::any_of(network.ip_addresses(),
                          [](const auto& ip) { return ip.has_ip_address(); });
  if (network.name().empty() &&
      (has_address || network.port_mappings_size() > 0)) {
    return absl::InvalidArgumentError(
        "Port mappings and IP addresses need the BRIDGE network or a named "
        "network");
  }
  return absl::OkStatus();
}

absl::Status MergeClusterNetworks(NetworkPlan* plan) {
  std::vector<std::string> names;
  names.reserve(plan->networks.size());
  for (const NetworkInfo& each : plan->networks) names.push_back(each.name());
  RETURN_IF_ERROR(overlay::CheckNetworks(names));
  if (names.empty() || !overlay::IsClusterNetwork(names.front()))
    return absl::OkStatus();
  if (!plan->parameters.network_aliases.empty()) {
    return absl::InvalidArgumentError(
        "Docker parameter 'network-alias' does not apply to cluster networks; "
        "give the network the label 'aliases'");
  }
  NetworkInfo merged;
  for (const NetworkInfo& each : plan->networks) merged.MergeFrom(each);
  merged.set_name(names.front());
  plan->networks = {merged};
  plan->cluster_networks = std::move(names);
  return absl::OkStatus();
}

bool HoldsPort(const Launch* launch, uint32_t port) {
  for (; launch != nullptr; launch = launch->parent) {
    for (const mesos::v1::Resource& resource : launch->config.resources) {
      if (resource.name() != "ports") continue;
      for (const auto& range : resource.ranges().range()) {
        if (range.begin() <= port && port <= range.end()) return true;
      }
    }
  }
  return false;
}

}  // namespace

absl::StatusOr<NetworkPlan> PlanNetworks(const ContainerConfig& config) {
  const ContainerInfo& container = config.container;
  ASSIGN_OR_RETURN(auto parameters,
                   launch_spec::ParseDockerParameters(container));
  NetworkPlan plan{.parameters = std::move(parameters)};
  plan.networks.assign(container.network_infos().begin(),
                       container.network_infos().end());
  absl::string_view owner = plan.parameters.network;
  if (absl::ConsumePrefix(&owner, overlay::kSharedNetworkPrefix) &&
      !owner.empty()) {
    plan.owner_task = std::string(owner);
    plan.parameters.network.clear();
  }
  absl::Status status;
  if (launch_spec::IsDockerType(container))
    status = AddDockerNetwork(container.docker(), &plan);
  std::set<std::string> names;
  for (NetworkInfo& network : plan.networks) {
    status.Update(CheckNetwork(network));
    status.Update(NormalizeMappings(&network));
    if (!network.name().empty() && !names.insert(network.name()).second) {
      status.Update(absl::InvalidArgumentError(
          absl::StrCat("Network '", network.name(), "' is listed twice")));
    }
  }
  if (!status.ok()) return status;
  std::erase_if(plan.networks, [](const NetworkInfo& network) {
    return network.name().empty();
  });
  RETURN_IF_ERROR(MergeClusterNetworks(&plan));
  if (!plan.owner_task.empty()) {
    if (plan.cluster_networks.empty() ||
        plan.networks.front().port_mappings_size() > 0) {
      return absl::InvalidArgumentError(
          "A container that joins the namespace of another task needs that "
          "task's cluster networks, and no port mappings");
    }
    plan.networks.clear();
    return plan;
  }
  plan.own_namespace |= !plan.networks.empty();
  plan.hostname = plan.parameters.hostname.empty() ? container.hostname()
                                                   : plan.parameters.hostname;
  if (!IsHostname(plan.hostname)) {
    return absl::InvalidArgumentError(
        "A container's hostname has at most 64 letters, digits, '-', '_' and "
        "'.'");
  }
  return plan;
}

std::vector<std::string> UnofferedPortsOf(const Launch& launch,
                                          const NetworkPlan& plan) {
  std::vector<std::string> ports;
  if (!launch.config.service || plan.cluster_networks.empty()) return ports;
  for (const auto& mapping : plan.networks.front().port_mappings()) {
    if (!HoldsPort(&launch, mapping.host_port()))
      ports.push_back(
          absl::StrCat(mapping.host_port(), "/", mapping.protocol()));
  }
  return ports;
}

absl::Status CheckHostPorts(const Launch& launch, const NetworkPlan& plan) {
  if (!launch_spec::IsDockerType(launch.config.container) ||
      !UnofferedPortsOf(launch, plan).empty())
    return absl::OkStatus();
  for (const NetworkInfo& network : plan.networks) {
    for (const NetworkInfo::PortMapping& mapping : network.port_mappings()) {
      if (HoldsPort(&launch, mapping.host_port())) continue;
      return absl::InvalidArgumentError(
          absl::StrCat("Host port ", mapping.host_port(),
                       " is mapped, but is not among the task's resources"));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<overlay::RestrictedPorts> RestrictedPortsOf(const Launch& launch,
                                                           const char* name) {
  absl::string_view text;
  for (const auto& variable : launch.config.command.environment().variables()) {
    if (variable.name() == name) text = variable.value();
  }
  auto ports = overlay::ParseRestrictedPorts(text, name);
  if (!ports.ok()) return ports;
  for (const auto& [port, networks] : *ports) {
    if (HoldsPort(&launch, port)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(name, " names the port ", port,
                     ", which is not among the task's resources"));
  }
  return ports;
}

}  // namespace quorate::agent
