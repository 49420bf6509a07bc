#include "core/definitions/spec/networking.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/service_policies.h"
#include "core/network/addresses/names.h"

namespace quorate::marathon {

int PublishedUdpPortOf(const PortMapping& mapping) {
  const auto label = mapping.labels.find(kPublishedUdpLabel);
  int port = 0;
  return label != mapping.labels.end() &&
                 absl::SimpleAtoi(label->second, &port) && overlay::IsPort(port)
             ? port
             : 0;
}

std::map<int, int> PublishedUdpPortsOf(const RunSpec& spec) {
  std::map<int, int> ports;
  const App* app = spec.app();
  if (app == nullptr || !app->container) return ports;
  for (const PortMapping& mapping : app->container->port_mappings) {
    if (const int port = PublishedUdpPortOf(mapping))
      ports.emplace(port, mapping.container_port);
  }
  return ports;
}

std::set<int> PublishedTcpPortsOf(const RunSpec& spec) {
  std::set<int> ports;
  for (const ServiceRoute& route : RoutesOf(spec)) {
    const PortMapping& port = route.port;
    if (port.container_port != 0 && absl::StrContains(port.protocol, "tcp") &&
        (port.host_port || (!route.disabled && UsesBalancers(spec))))
      ports.insert(port.container_port);
  }
  return ports;
}

bool PublishesUdp(const RunSpec& spec) {
  return std::ranges::any_of(RoutesOf(spec), [](const ServiceRoute& route) {
    return absl::StrContains(route.port.protocol, "udp") &&
           (route.port.host_port || PublishedUdpPortOf(route.port) != 0);
  });
}

HostPorts UnofferedPortsOf(const RunSpec& spec) {
  HostPorts ports;
  const App* app = spec.app();
  if (app == nullptr || !app->container || spec.networks.empty() ||
      !overlay::IsClusterNetwork(spec.networks.front().name))
    return ports;
  for (const PortMapping& mapping : app->container->port_mappings) {
    const int number = mapping.host_port.value_or(0);
    if (number == 0 ||
        (number >= kFirstAgentPort && number <= kLastAgentPort) ||
        !PoliciesOf(spec).takes_unoffered_ports)
      continue;
    for (const absl::string_view each : absl::StrSplit(mapping.protocol, ','))
      ports.emplace(number, each);
  }
  return ports;
}

bool HasPortNumber(const HostPorts& ports, int number) {
  return std::ranges::count(ports, number, &HostPorts::value_type::first) > 0;
}

std::string NetworkOwnerOf(const RunSpec& spec) {
  const App* app = spec.app();
  if (app == nullptr || !app->container) return "";
  for (const auto& [key, value] : app->container->parameters) {
    absl::string_view name = value;
    if ((key == "network" || key == "net") &&
        absl::ConsumePrefix(&name, overlay::kSharedNetworkPrefix))
      return absl::StrCat(spec.id.substr(0, spec.id.rfind('/') + 1), name);
  }
  return "";
}

}  // namespace quorate::marathon
