#include "core/agent/networks/cluster_attachment.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/agent/networks/cni.h"
#include "core/agent/networks/default_dns.h"
#include "core/base/json/value.h"
#include "core/network/addresses/names.h"
#include "core/protocol/launch_spec/docker_parameters.h"

namespace quorate::agent {
namespace {

constexpr uint64_t kNetAdminBit = uint64_t{1} << 12;

// A container that can change its routes may have a VPN, which the host's
// queries would bypass.
bool AsksItsServersItself(const launch_spec::DockerParameters& given) {
  return !given.dns_servers.empty() &&
         (given.privileged || (given.added_capabilities & kNetAdminBit) != 0);
}

}  // namespace

overlay::Membership MembershipOfPlan(const NetworkPlan& plan,
                                     const std::string& sandbox) {
  overlay::Membership membership = overlay::MembershipOf(plan.cluster_networks);
  const std::string framework = sandbox.substr(0, sandbox.rfind("/executors/"));
  for (const auto& label : plan.networks.front().labels().labels()) {
    if (label.key() != overlay::kServiceLabel) continue;
    membership.set_service(absl::StrCat(
        overlay::kServicePrefix, framework.substr(framework.rfind('/') + 1),
        " ", label.value()));
  }
  return membership;
}

absl::StatusOr<overlay::LocalTask> LocalTaskOf(
    const NetworkPlan& plan, const NetworkRecord& record,
    const std::string& network_namespace, const DefaultDns& defaults) {
  const std::string result =
      record.attachments().empty() ? "" : record.attachments(0).result();
  overlay::LocalTask task{overlay::MembershipOf(plan.cluster_networks)};
  task.network_namespace = network_namespace;
  for (const std::string& address : AddressesOf(result)) {
    task.address = overlay::ParseAddress(address).value_or(0);
  }
  const json::Value parsed = json::Parse(result).value_or(json::Value());
  for (const json::Value& interface : parsed["interfaces"].items()) {
    if (interface["sandbox"].AsString().empty())
      task.interface = std::string(interface["name"].AsString());
  }
  if (task.address == 0 || task.interface.empty()) {
    return absl::InternalError(
        "CNI plugin 'ptp' has reported no address or no interface");
  }
  for (const auto& port : plan.networks.front().port_mappings()) {
    task.ports.push_back(
        {port.protocol(), port.host_port(), port.container_port()});
  }
  const launch_spec::DockerParameters& given = plan.parameters;
  task.names = {
      .networks = plan.cluster_networks,
      .servers = given.dns_servers,
      .search = given.dns_search.empty() ? defaults.search : given.dns_search};
  // The resolver forwards nothing for a task with a server on loopback.
  if (AsksItsServersItself(given))
    task.names.servers = {overlay::kResolverAddress};
  for (const auto& label : plan.networks.front().labels().labels()) {
    if (label.key() == overlay::kOwnNamesLabel)
      task.names.own_names = absl::StrSplit(label.value(), ',');
  }
  return task;
}

void UseOwnResolver(const overlay::HostConfig& config, NameSources& sources) {
  std::vector<std::string>& servers = sources.cluster_servers;
  if (AsksItsServersItself(sources.parameters) ||
      !CanForwardTo(sources.parameters.dns_servers, config))
    servers = sources.parameters.dns_servers;
  servers.insert(servers.begin(), overlay::kResolverAddress);
}

std::vector<std::string> FindForwarders(
    const std::vector<DefaultDns>& defaults) {
  for (const char* network : {"/", kHostNetworkEntry}) {
    for (const bool docker : {false, true}) {
      const DefaultDns entry = SelectDefaultDns(defaults, docker, network);
      if (!entry.servers.empty()) return entry.servers;
    }
  }
  return {};
}

}  // namespace quorate::agent
