#include "core/definitions/json/read_networking.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "core/definitions/json/read_parts.h"

namespace quorate::marathon {
namespace {

using Mode = NetworkSpec::Mode;

constexpr absl::string_view kPortProtocols[] = {"tcp", "udp", "udp,tcp"};
// Indexed by NetworkSpec::Mode.
constexpr absl::string_view kDockerNetworks[] = {"HOST", "USER", "BRIDGE"};
constexpr char kDefaultPortName[] = "default";

PortDefinition ReadPortDefinition(const Field& field) {
  PortDefinition port;
  field["port"].Read(port.port);
  field["protocol"].ReadName(port.protocol, kPortProtocols);
  field["name"].Read(port.name);
  field["labels"].Read(port.labels);
  return port;
}

PortMapping ReadPortMapping(const Field& field) {
  PortMapping mapping;
  field["containerPort"].Read(mapping.container_port);
  field["hostPort"].Read(mapping.host_port);
  field["servicePort"].Read(mapping.service_port);
  field["protocol"].ReadName(mapping.protocol, kPortProtocols);
  field["name"].Read(mapping.name);
  field["labels"].Read(mapping.labels);
  field["networkNames"].Read(mapping.network_names);
  return mapping;
}

PortMapping ReadDiscoveryPort(const Field& field) {
  PortMapping mapping;
  field["number"].Required().Read(mapping.container_port);
  field["protocol"].ReadName(mapping.protocol, kPortProtocols);
  field["name"].Read(mapping.name);
  field["labels"].Read(mapping.labels);
  return mapping;
}

std::vector<NetworkSpec> ReadNetworks(const Field& app) {
  std::vector<NetworkSpec> networks = app["networks"].ReadEach(ReadNetwork);
  const Field docker_network = app["container"]["docker"]["network"];
  const Field ip_address = app["ipAddress"];
  if (!docker_network.present() && !ip_address.present()) {
    if (networks.empty()) networks.emplace_back();
    return networks;
  }
  if (!networks.empty()) {
    app["networks"].Fail(
        "cannot be combined with the deprecated ipAddress or "
        "container.docker.network; remove the deprecated field");
  }
  NetworkSpec network;
  network.mode = Mode::kContainer;
  docker_network.ReadEnum(network.mode, kDockerNetworks);
  if (network.mode != Mode::kHost) ip_address["labels"].Read(network.labels);
  if (network.mode == Mode::kContainer) {
    ip_address["networkName"].Read(network.name);
  }
  return {network};
}

// Empty if neither `portDefinitions` nor `ports` is given.
std::optional<std::vector<PortDefinition>> ReadPorts(const Field& app) {
  std::vector<int> numbers;
  const bool has_numbers = app["ports"].Read(numbers);
  std::vector<PortDefinition> ports;
  if (const Field field = app["portDefinitions"]; field.present()) {
    ports = field.ReadEach(ReadPortDefinition);
    if (has_numbers &&
        !std::ranges::equal(numbers, ports, {}, {}, &PortDefinition::port)) {
      app["ports"].Fail(
          "must list the same numbers as portDefinitions; remove 'ports'");
    }
    return ports;
  }
  if (!has_numbers) return std::nullopt;
  for (int number : numbers) ports.emplace_back().port = number;
  return ports;
}

// Empty if no mappings are given in any of their three forms.
std::optional<std::vector<PortMapping>> ReadMappings(const Field& app,
                                                     const App& parsed) {
  const Field current = app["container"]["portMappings"];
  const Field deprecated = app["container"]["docker"]["portMappings"];
  std::optional<std::vector<PortMapping>> mappings;
  if (current.present()) mappings = current.ReadEach(ReadPortMapping);
  if (deprecated.present()) {
    std::vector<PortMapping> old = deprecated.ReadEach(ReadPortMapping);
    if (!mappings || mappings->empty()) {
      mappings = std::move(old);
    } else if (!old.empty()) {
      deprecated.Fail("cannot be combined with container.portMappings");
    }
  }
  const Field discovery = app["ipAddress"]["discovery"]["ports"];
  std::vector<PortMapping> discovered = discovery.ReadEach(ReadDiscoveryPort);
  if (discovered.empty()) return mappings;
  if ((mappings && !mappings->empty()) ||
      (parsed.container &&
       parsed.container->type == AppContainer::Type::kDocker)) {
    discovery.Fail(
        "cannot be combined with port mappings or a DOCKER container; use "
        "container.portMappings");
  }
  return discovered;
}

void WarnOfMappings(const Field& app) {
  for (const Field& list : {app["container"]["portMappings"],
                            app["container"]["docker"]["portMappings"],
                            app["ipAddress"]["discovery"]["ports"]}) {
    if (list.Items().empty()) continue;
    list.Warn(
        "is ignored on the host's network; add 'networks: [{mode: "
        "container/bridge}]', or use portDefinitions");
  }
}

// Marathon 1.4 and earlier repeated the mappings as port definitions.
void WarnOfPorts(const Field& app, const std::vector<PortDefinition>& ports,
                 const std::vector<PortMapping>& mappings) {
  for (size_t i = 0; i < ports.size(); ++i) {
    const PortDefinition& port = ports[i];
    const PortMapping& kept = mappings[i];
    if ((port.port == 0 || port.port == kept.service_port) &&
        (port.name.empty() || port.name == kDefaultPortName ||
         port.name == kept.name) &&
        (port.protocol == "tcp" || port.protocol == kept.protocol) &&
        (port.labels.empty() || port.labels == kept.labels))
      continue;
    return app[app["portDefinitions"].present() ? "portDefinitions" : "ports"]
        .Warn(
            "is ignored outside the host's network; use "
            "container.portMappings, with the port as servicePort");
  }
}

}  // namespace

void ReadAppNetworking(const Field& field, RunSpec& spec) {
  App& app = std::get<App>(spec.body);
  spec.networks = ReadNetworks(field);
  std::optional<std::vector<PortDefinition>> ports = ReadPorts(field);
  std::optional<std::vector<PortMapping>> mappings = ReadMappings(field, app);
  field["requirePorts"].Read(app.require_ports);
  if (field["ipAddress"].present() && ports && !ports->empty()) {
    field["ipAddress"].Fail(
        "cannot be combined with ports or portDefinitions; use "
        "container.portMappings");
  }

  if (spec.network_mode() == Mode::kHost) {
    if (!ports) ports.emplace(1).front().name = kDefaultPortName;
    app.port_definitions = *std::move(ports);
    return WarnOfMappings(field);
  }
  if (std::exchange(app.require_ports, false)) {
    field["requirePorts"].Warn(
        "is ignored outside the host's network; set hostPort in "
        "container.portMappings");
  }
  if (!app.container) app.container.emplace().type = AppContainer::Type::kMesos;
  if (!mappings) mappings.emplace(1).front().name = kDefaultPortName;
  if (ports && ports->size() > mappings->size()) {
    mappings->resize(ports->size());
  }
  if (ports) WarnOfPorts(field, *ports, *mappings);
  if (spec.network_mode() == Mode::kBridge) {
    for (PortMapping& mapping : *mappings) {
      mapping.host_port = mapping.host_port.value_or(0);
    }
  }
  app.container->port_mappings = *std::move(mappings);
}

}  // namespace quorate::marathon
