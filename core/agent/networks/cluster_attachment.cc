#include "core/agent/networks/cluster_attachment.h"

#include <glog/logging.h>

#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/networks/cni.h"
#include "core/agent/networks/default_dns.h"
#include "core/json/value.h"
#include "core/overlay/names.h"

namespace quorate::agent {

absl::StatusOr<overlay::LocalTask> LocalTaskOf(const NetworkPlan& plan,
                                               const NetworkRecord& record) {
  const std::string result =
      record.attachments().empty() ? "" : record.attachments(0).result();
  overlay::LocalTask task{overlay::MembershipOf(plan.cluster_networks)};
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
  return task;
}

void UseOwnResolver(const std::vector<std::string>& cluster_networks,
                    NameSources& sources) {
  if (cluster_networks.empty() || sources.addresses.empty()) return;
  const overlay::Address subnet = overlay::SubnetOf(
      overlay::ParseAddress(sources.addresses.front()).value_or(0));
  sources.default_dns.servers = {
      overlay::AddressText(subnet + overlay::kGatewayOffset)};
  for (const std::string& network : cluster_networks) {
    sources.cluster_domains.push_back(overlay::SearchDomainOf(network));
  }
}

std::vector<std::string> FindForwarders(
    io::Disk& disk, const std::vector<DefaultDns>& defaults) {
  for (const char* network : {"/", kHostNetworkEntry}) {
    for (const bool docker : {false, true}) {
      const DefaultDns entry = SelectDefaultDns(defaults, docker, network);
      if (!entry.servers.empty()) return entry.servers;
    }
  }
  const auto text = ReadIfPresent(disk, "/etc/resolv.conf");
  LOG_IF(WARNING, !text.ok())
      << "tasks on cluster networks cannot resolve outside names: "
      << text.status();
  return NameServersOf(text.value_or(""));
}

}  // namespace quorate::agent
