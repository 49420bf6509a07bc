#include "core/marathon/state/ports.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/str_split.h"
#include "core/base/crc32c.h"

namespace quorate::marathon {
namespace {

std::vector<DeclaredPort> PortsOfApp(const App& app) {
  std::vector<DeclaredPort> ports;
  for (const PortDefinition& port : app.port_definitions) {
    ports.push_back({.name = port.name,
                     .protocols = absl::StrSplit(port.protocol, ','),
                     .labels = port.labels,
                     .host_port = app.require_ports ? port.port : 0,
                     .number = port.port});
  }
  if (!app.container) return ports;
  for (const PortMapping& port : app.container->port_mappings) {
    ports.push_back({.name = port.name,
                     .protocols = absl::StrSplit(port.protocol, ','),
                     .labels = port.labels,
                     .network_names = port.network_names,
                     .host_port = port.host_port,
                     .number = port.container_port});
  }
  return ports;
}

std::vector<DeclaredPort> PortsOfPod(const Pod& pod) {
  std::vector<DeclaredPort> ports;
  for (size_t i = 0; i < pod.containers.size(); ++i) {
    for (const PodEndpoint& endpoint : pod.containers[i].endpoints) {
      ports.push_back({.task = i,
                       .name = endpoint.name,
                       .protocols = endpoint.protocols,
                       .labels = endpoint.labels,
                       .network_names = endpoint.network_names,
                       .host_port = endpoint.host_port,
                       .number = endpoint.container_port.value_or(0)});
      if (endpoint.protocols.empty()) ports.back().protocols = {"tcp"};
    }
  }
  return ports;
}

// Chooses a number for a port that has neither a container port nor a host
// port. It depends only on the instance, so it does not need to be stored.
int UnusedPort(const Instance& instance, const std::vector<BoundPort>& ports) {
  constexpr uint32_t kFirst = 1025;
  constexpr uint32_t kCount = 32768 - kFirst;  // Below the ephemeral ports.
  for (uint32_t offset = Crc32c(instance.id) % kCount;; ++offset) {
    const int port = static_cast<int>(kFirst + offset % kCount);
    if (std::ranges::find(ports, port, &BoundPort::container) == ports.end()) {
      return port;
    }
  }
}

}  // namespace

std::vector<DeclaredPort> DeclaredPorts(const RunSpec& spec) {
  return spec.app() ? PortsOfApp(*spec.app()) : PortsOfPod(*spec.pod());
}

std::vector<BoundPort> BoundPorts(const Instance& instance) {
  const bool host_network =
      instance.spec->network_mode() == NetworkSpec::Mode::kHost;
  std::vector<size_t> next(instance.tasks.size());
  std::vector<BoundPort> ports;
  for (DeclaredPort& declared : DeclaredPorts(*instance.spec)) {
    BoundPort port{.container = declared.number};
    if (declared.host_port) {
      port.host =
          instance.tasks[declared.task].host_ports.at(next[declared.task]++);
      if (host_network || port.container == 0) port.container = *port.host;
    }
    port.declared = std::move(declared);
    ports.push_back(std::move(port));
  }
  for (BoundPort& port : ports) {
    if (port.container == 0) port.container = UnusedPort(instance, ports);
  }
  return ports;
}

const BoundPort* PortOfCheck(const HealthCheckSpec& check,
                             const std::vector<BoundPort>& ports) {
  if (check.endpoint.empty()) {
    const size_t index = check.port_index.value_or(0);
    return index < ports.size() ? &ports[index] : nullptr;
  }
  const auto port = std::ranges::find_if(ports, [&](const BoundPort& each) {
    return each.declared.name == check.endpoint;
  });
  return port == ports.end() ? nullptr : &*port;
}

}  // namespace quorate::marathon
