#include "core/marathon/engine/rules/port_demand.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/networking.h"
#include "core/marathon/state/ports.h"

namespace quorate::marathon {
namespace {

void AddBalancedRoute(const ServiceRoute& route, AskedPorts& asked) {
  const int target = route.port.container_port;
  asked.needs_balancer = true;
  if (!route.only_by_host)
    asked.routes[absl::StrCat(":", route.port.service_port)] = target;
  if (!route.hosts) return;
  asked.named.insert(target);
  for (const absl::string_view host : absl::StrSplit(*route.hosts, ','))
    asked.routes[absl::StrCat(host, route.paths.value_or(""))] = target;
}

}  // namespace

AskedPorts AskedPortsOf(const RunSpec& spec) {
  AskedPorts asked{.published = PublishedTcpPortsOf(spec),
                   .has_udp = PublishesUdp(spec)};
  for (const DeclaredPort& port : DeclaredPorts(spec)) {
    if (port.number != 0 && std::ranges::count(port.protocols, "tcp") > 0)
      asked.declared.insert(port.number);
  }
  for (const ServiceRoute& route : RoutesOf(spec)) {
    const PortMapping& port = route.port;
    if (port.container_port == 0 || !absl::StrContains(port.protocol, "tcp"))
      continue;
    if (port.host_port.value_or(0) != 0)
      asked.routes[absl::StrCat(":", *port.host_port)] = port.container_port;
    if (!route.disabled && UsesBalancers(spec)) AddBalancedRoute(route, asked);
  }
  return asked;
}

PortDemand DemandOfNew(const AskedPorts& asked, const PortRecord& before) {
  PortDemand demand{
      .required = PortsAmong(before.steady, asked.declared),
      .awaited = before.open,
      // A definition that drops a port may mean to give up all of them.
      .needs_a_port = std::ranges::includes(asked.declared, before.declared),
      .named = asked.named,
      .removed = PortsWithout(before.declared, asked.declared)};
  for (const auto& [route, old_port] : before.routes) {
    if (!asked.routes.contains(route)) continue;
    const int port = asked.routes.at(route);
    if (before.steady.contains(old_port)) demand.required.insert(port);
    if (!asked.declared.contains(old_port)) demand.awaited.erase(old_port);
  }
  // Agents list no UDP sockets, so such a service may work without TCP.
  if (asked.has_udp) return demand;
  demand.one_published = asked.published;
  if (!before.routes.empty() ||
      !PortsAmong(before.open, asked.published).empty())
    demand.one_of = asked.published;
  return demand;
}

PortDemand DemandOfWorked(const AskedPorts& asked, const PortRecord& before,
                          const PortRecord* own) {
  if (own == nullptr) return {.awaited = before.open, .named = asked.named};
  PortDemand demand =
      DemandOfNew(asked, {.open = own->open, .steady = own->steady});
  demand.one_published = demand.one_of;
  return demand;
}

bool IsInSparseRange(int port, const PortSet& declared, const PortSet& open) {
  constexpr int kMinPortsOfRange = 3;
  constexpr int kMaxDistance = 16;  // A range may have thousands of ports.
  int first = port, last = port;
  while (port - first < kMaxDistance && declared.contains(first - 1)) --first;
  while (last - port < kMaxDistance && declared.contains(last + 1)) ++last;
  const int size = last - first + 1;
  return declared.contains(port) && size >= kMinPortsOfRange &&
         std::distance(open.lower_bound(first), open.upper_bound(last)) < size;
}

PortSet PortsWithout(PortSet ports, const PortSet& others) {
  std::erase_if(ports, [&](int port) { return others.contains(port); });
  return ports;
}

PortSet PortsAmong(PortSet ports, const PortSet& others) {
  std::erase_if(ports, [&](int port) { return !others.contains(port); });
  return ports;
}

}  // namespace quorate::marathon
