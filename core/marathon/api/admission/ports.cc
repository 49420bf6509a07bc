// The ports and the network namespace that a definition names, and would not
// get.

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/catalog/overlay.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/service_policies.h"
#include "core/hosts/setting_values.h"
#include "core/marathon/api/admission/checks.h"
#include "core/marathon/engine/instances/route_watch.h"
#include "core/marathon/planning/constraints.h"
#include "core/marathon/state/shortages.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/port_request.h"
#include "core/network/haproxy/settings.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::marathon {
namespace {

constexpr int kDnsPort = 53;
// VXLAN's port in a cluster from `mesos init`. WireGuard has the next one.
constexpr int kTunnelPort = 4799;

// Each port is paired with a group of load balancers.
using PublishedPorts = std::set<std::pair<int, std::string>>;

// The ports that `spec`, which may be null, cannot share with another app.
PublishedPorts PublishedPortsOf(const RunSpecPtr& spec) {
  PublishedPorts ports;
  if (!spec) return ports;
  const discovery::Service service = ServiceOf(*spec);
  for (const auto& port : haproxy::ReadLabels(spec->id, service).ports) {
    const uint16_t number = port.exposure.bind.port;
    const bool is_shared = !port.deployment.group.empty() ||
                           (!port.exposure.hosts.empty() &&
                            haproxy::Settings().is_virtual_host_port(number));
    if (number == 0 || port.refused || is_shared) continue;
    for (const std::string& group : port.groups) ports.emplace(number, group);
  }
  return ports;
}

// The addresses at which load balancers listen for `spec`, which may be null.
std::set<io::Endpoint> ListenersOf(const RunSpecPtr& spec) {
  std::set<io::Endpoint> listeners;
  if (!spec) return listeners;
  const discovery::Service service = ServiceOf(*spec);
  for (const auto& port : haproxy::ReadLabels(spec->id, service).ports) {
    const io::Endpoint& at = port.exposure.bind;
    if (!port.groups.empty())
      listeners.insert({at.ip.empty() ? "0.0.0.0" : at.ip, at.port});
  }
  return listeners;
}

// The TCP ports that `spec`, which may be null, publishes beyond the loopback.
std::set<int> TcpPortsOnHosts(const RunSpecPtr& spec) {
  std::set<int> ports;
  if (!spec) return ports;
  for (const io::Endpoint& each : ListenersOf(spec)) {
    if (!each.ip.starts_with("127.")) ports.insert(each.port);
  }
  for (const auto& [number, protocol] : UnofferedPortsOf(*spec)) {
    if (protocol == "tcp") ports.insert(number);
  }
  return ports;
}

// For each, whether it is open on every host, or only on the instance's own.
std::map<int, bool> UdpPortsOf(const RunSpec& spec) {
  std::map<int, bool> ports;
  for (const auto& [number, protocol] : UnofferedPortsOf(spec)) {
    if (protocol == "udp") ports[number] = false;
  }
  for (const auto& [number, target] : PublishedUdpPortsOf(spec))
    ports[number] = true;
  return ports;
}

// The TCP ports that the daemons of a cluster from `mesos init` keep, each with
// its owner and the remedy.
std::map<int, std::string> DaemonPorts(const EngineOptions& options) {
  const int own = options.port_beside_balancers;
  const auto or_move = [](const char* what, const char* setting, int port) {
    return absl::StrCat(", or have an administrator move ", what, " with ",
                        problems::Advice(problems::Remedy::kChangeSetting,
                                         setting, absl::StrCat(port)));
  };
  std::map<int, std::string> ports;
  for (const settings::Program& program : settings::kPrograms) {
    const absl::string_view name = program.name;
    const std::string text =
        absl::StrCat(program.unit, "; publish another port");
    if (name == "marathon") {
      ports[own] = text + or_move("Marathon", settings::kMarathonPortName,
                                  settings::kSpareMarathonPort +
                                      (own == settings::kSpareMarathonPort));
    } else if (name == "dns") {
      // Each agent's resolver keeps the port at its gateway's address.
      ports[kDnsPort] = text + or_move("that", "dns.port", 5053) +
                        ", and write a master host's address before the port";
    } else if (program.port != 0) {
      ports[program.port] = text;
    }
  }
  return ports;
}

// The name server may have been moved or stopped, and then a service may have
// its port.
bool HasNameServer(const Review& review, const RunSpecPtr& spec) {
  const auto& is_taken = review.engine.options().is_port_taken;
  return (ListenersOf(spec).contains({"0.0.0.0", kDnsPort}) ||
          HasPortNumber(UnofferedPortsOf(*spec), kDnsPort)) &&
         review.state.catalog.claims()
             .Claimants(absl::StrCat("port ", kDnsPort))
             .empty() &&
         is_taken && is_taken(kDnsPort);
}

// In a cluster from `mesos init`, the addresses of the master hosts. Empty if
// they are not known, or if load balancers also run elsewhere.
std::set<std::string> BalancerHosts(const Review& review) {
  std::set<std::string> hosts;
  if (review.engine.options().port_beside_balancers == 0) return hosts;
  for (const auto& [name, ip] : review.engine.ServerAddresses()) {
    if (name.starts_with("master")) hosts.insert(ip);
  }
  if (review.engine.routes().balancer_count() > hosts.size()) hosts.clear();
  return hosts;
}

std::vector<const Agent*> AgentsFor(const State& state, const RunSpec& spec) {
  const Constraints constraints(spec.constraints);
  std::vector<const Agent*> agents;
  for (const auto& [id, known] : state.agents.all()) {
    if (known.registered && constraints.Allow(*known.agent, {}))
      agents.push_back(known.agent.get());
  }
  return agents;
}

bool MayRunBesideBalancer(const Review& review, const RunSpec& spec) {
  const std::set<std::string> hosts = BalancerHosts(review);
  return std::ranges::any_of(
      AgentsFor(review.state, spec),
      [&](const Agent* agent) { return hosts.contains(agent->ip); });
}

std::string NameOfRival(const Review& review, const std::string& id) {
  return review.caller.May(rights::Right::kRead, id) ? id
                                                     : "another team's app";
}

// `rivals` are the other definitions with the port, and `spec` has just got it.
void CheckHostsForPort(Review& review, const RunSpec& spec, int number,
                       const std::vector<RunSpecPtr>& rivals) {
  std::set<std::string> hosts;
  size_t needed = 0;
  const auto add = [&](const RunSpec& each) {
    const std::vector<const Agent*> agents = AgentsFor(review.state, each);
    for (const Agent* agent : agents) hosts.insert(agent->id);
    needed += RunsOnEveryAgent(each) ? agents.size() : each.instances;
  };
  add(spec);
  for (const RunSpecPtr& rival : rivals) add(*rival);
  if (hosts.empty() || needed <= hosts.size()) return;
  review.Object(
      spec.id,
      absl::StrCat(
          "each instance needs a host of its own for port ", number,
          rivals.empty()
              ? ""
              : ", which " + NameOfRival(review, rivals[0]->id) + " has too",
          ", and there are only ", hosts.size(), " for ", needed,
          "; remove 'mode: host', publish another port, or add a host"));
}

// WireGuard's port is kept even while it is unused, so that encryption can be
// turned on at any time.
void CheckTunnelPorts(Review& review, const RunSpecPtr& before,
                      const RunSpec& after) {
  for (const auto& [port, everywhere] : UdpPortsOf(after)) {
    if ((port != kTunnelPort && port != kTunnelPort + 1) ||
        (before && UdpPortsOf(*before).contains(port)))
      continue;
    const std::string clause =
        absl::StrCat("UDP port ", port,
                     " belongs to the cluster network; publish another port");
    // --cluster_network_port may have freed the port for the load balancers.
    everywhere ? review.Lint(after.id, clause)
               : review.Object(after.id, clause);
  }
}

}  // namespace

void CheckDaemonPorts(Review& review) {
  const int own = review.engine.options().port_beside_balancers;
  if (own == 0) return;
  const auto kept = DaemonPorts(review.engine.options());
  const bool makes_way =
      review.intent.moves_marathon && review.engine.options().yields_port &&
      std::ranges::none_of(review.defined, [](const SpecChange& each) {
        return TcpPortsOnHosts(each.after)
            .contains(settings::kSpareMarathonPort);
      });
  for (const auto& [before, after] : review.defined) {
    CheckTunnelPorts(review, before, *after);
    const std::set<int> held = TcpPortsOnHosts(before);
    for (const int port : TcpPortsOnHosts(after)) {
      if (!kept.contains(port) ||
          (port == kDnsPort && !HasNameServer(review, after)))
        continue;
      if (port == own && makes_way) {
        review.Lint(after->id,
                    absl::StrCat("It takes port ", own,
                                 " from Marathon, which moves to ",
                                 settings::kSpareMarathonPort,
                                 "; change your own scripts and firewall rules "
                                 "that name its port"));
        continue;
      }
      const std::string clause =
          absl::StrCat("port ", port, " belongs to ", kept.at(port));
      // An app that already has the port can still be changed.
      if (held.contains(port)) {
        review.Warn(after->id, clause);
        continue;
      }
      const absl::Status error =
          absl::FailedPreconditionError(absl::StrCat(after->id, ": ", clause));
      review.Refuse(port == own
                        ? client::WithCodes(error, {client::kMarathonPortCode})
                        : error);
    }
  }
}

// Only the ports that it declares can be refused.
void AnnounceKeptPorts(Review& review) {
  const int own = review.engine.options().port_beside_balancers;
  const auto is_on_host = [](const RunSpecPtr& spec) {
    return spec && PoliciesOf(*spec).takes_unoffered_ports &&
           spec->network_mode() == NetworkSpec::Mode::kHost;
  };
  for (const auto& [before, after] : review.defined) {
    if (own == 0 || !is_on_host(after) || is_on_host(before)) continue;
    review.Announce(
        Consequence::Kind::kExposure, after->id,
        absl::StrCat("It uses the host's network, and is stopped if it takes "
                     "one of the cluster's ports, such as ",
                     own));
  }
}

void CheckBindAddresses(Review& review) {
  const std::set<std::string> hosts = BalancerHosts(review);
  if (hosts.empty()) return;
  for (const auto& [before, after] : review.defined) {
    for (const io::Endpoint& at : ListenersOf(after)) {
      if (at.ip == "0.0.0.0" || hosts.contains(at.ip) ||
          ListenersOf(before).contains(at))
        continue;
      for (const auto& [id, known] : review.state.agents.all()) {
        if (!known.registered || known.agent->ip != at.ip) continue;
        review.Object(
            after->id,
            absl::StrCat(at.ip, " is the address of ", known.agent->name(),
                         ", which has no load balancer; remove the address, or "
                         "publish the port with 'mode: host'"));
      }
    }
  }
}

// The kernel's mapping would hide a load balancer's listener on the same host.
void CheckUnofferedPorts(Review& review) {
  const Overlay changed(review.state.catalog, review.change);
  std::map<HostPorts::value_type, std::vector<RunSpecPtr>> holders;
  if (std::ranges::all_of(review.defined, [](const SpecChange& each) {
        return ListenersOf(each.after).empty() &&
               UnofferedPortsOf(*each.after).empty();
      }))
    return;
  const auto all = changed.SpecsBelow(std::string(kRootId));
  for (const RunSpecPtr& spec : all) {
    for (const auto& port : UnofferedPortsOf(*spec))
      holders[port].push_back(spec);
  }
  for (const auto& [before, after] : review.defined) {
    const std::set<int> held = TcpPortsOnHosts(before);
    for (const io::Endpoint& at : ListenersOf(after)) {
      for (const RunSpecPtr& rival : holders[{at.port, "tcp"}]) {
        if (held.contains(at.port) || !MayRunBesideBalancer(review, *rival))
          continue;
        review.Object(after->id,
                      absl::StrCat("port ", at.port, " is published by ",
                                   NameOfRival(review, rival->id),
                                   " with 'mode: host'; publish another port"));
      }
    }
    for (const auto& port : UnofferedPortsOf(*after)) {
      if (before && UnofferedPortsOf(*before).contains(port)) continue;
      const int number = port.first;
      std::vector<RunSpecPtr> rivals = holders[port];
      std::erase_if(rivals,
                    [id = after->id](auto& each) { return each->id == id; });
      CheckHostsForPort(review, *after, number, rivals);
      const auto listens = [number](const RunSpecPtr& spec) {
        return std::ranges::count(ListenersOf(spec), number,
                                  &io::Endpoint::port) > 0;
      };
      if (port.second == "tcp" && MayRunBesideBalancer(review, *after) &&
          (number == 80 || number == 443 || std::ranges::any_of(all, listens)))
        review.Object(after->id,
                      absl::StrCat("the load balancers have port ", number,
                                   " on the master hosts; remove 'mode: host', "
                                   "or keep the service off those hosts with a "
                                   "constraint"));
    }
  }
}

void CheckHostPorts(Review& review) {
  for (const SpecChange& entry : review.defined) {
    const std::string text = MissingPortsText(review.state, *entry.after);
    if (!text.empty()) review.Object(entry.after->id, text);
  }
}

// On the other routes, the app that loses the port has a lasting warning.
void CheckPublishedPorts(Review& review) {
  if (!review.intent.project) return;
  const Catalog& catalog = review.state.catalog;
  const Overlay changed(catalog, review.change);
  std::map<std::string, PublishedPorts> rivals;  // By id.
  for (const auto& [before, after] : review.defined) {
    const PublishedPorts held = PublishedPortsOf(before);
    for (const auto& port : PublishedPortsOf(after)) {
      if (held.contains(port)) continue;
      const std::string claim = absl::StrCat("port ", port.first);
      for (const std::string& id : catalog.claims().Claimants(claim)) {
        if (!rivals.contains(id))
          rivals[id] = PublishedPortsOf(changed.FindSpec(id));
        if (id == after->id || !rivals[id].contains(port)) continue;
        review.Object(
            after->id,
            absl::StrCat(claim, " is already published by ",
                         NameOfRival(review, id), "; publish another port, or ",
                         review.intent.project->orphans.contains(id)
                             ? "add --remove-orphans"
                             : "delete that app"));
        break;
      }
    }
  }
}

void CheckUdpPorts(Review& review) {
  std::map<int, std::pair<std::string, bool>> added;  // With the app's id.
  for (const auto& [before, after] : review.defined) {
    const auto held = before ? UdpPortsOf(*before) : std::map<int, bool>();
    for (const auto& [port, everywhere] : UdpPortsOf(*after)) {
      if (!held.contains(port) || held.at(port) != everywhere)
        added[port] = {after->id, everywhere};
    }
  }
  if (added.empty()) return;
  const Overlay changed(review.state.catalog, review.change);
  for (const RunSpecPtr& rival : changed.SpecsBelow(std::string(kRootId))) {
    for (const auto& [port, everywhere] : UdpPortsOf(*rival)) {
      if (!added.contains(port) || added[port].first == rival->id ||
          !(everywhere || added[port].second))
        continue;
      review.Object(added[port].first,
                    absl::StrCat("UDP port ", port, " is already published by ",
                                 NameOfRival(review, rival->id),
                                 "; publish another port, or delete that app"));
      break;
    }
  }
}

void CheckRedirections(Review& review) {
  if (!review.intent.verify || !review.engine.routes().LacksHttps()) return;
  for (const auto& [before, after] : review.defined) {
    if (after->instances == 0 || !UsesBalancers(*after)) continue;
    const discovery::Service service = ServiceOf(*after);
    for (const auto& port : haproxy::ReadLabels(after->id, service).ports) {
      const haproxy::Exposure& route = port.exposure;
      if (!route.redirect_to_https || route.hosts.empty() ||
          !route.certified_hosts.empty())
        continue;
      review.Object(
          after->id,
          absl::StrCat(*route.hosts.begin(),
                       " would not be served, because it redirects to HTTPS, "
                       "and the load balancers have no certificate; add the "
                       "label HAPROXY_",
                       port.index, "_ACME=true, or remove HAPROXY_", port.index,
                       "_REDIRECT_TO_HTTPS (with Traefik's labels, add "
                       "tls.certresolver)"));
    }
  }
}

void CheckSidecars(Review& review) {
  const Overlay changed(review.state.catalog, review.change);
  for (const auto& [before, after] : review.defined) {
    const std::string id = NetworkOwnerOf(*after);
    if (id.empty()) continue;
    const RunSpecPtr owner = changed.FindSpec(id);
    if (owner && PoliciesOf(*owner).takes_sidecars && !RunsOnce(*owner) &&
        IsOnClusterNetwork(*owner) && NetworkOwnerOf(*owner).empty() &&
        std::ranges::is_permutation(owner->networks, after->networks, {},
                                    &NetworkSpec::name, &NetworkSpec::name))
      continue;
    review.Object(after->id,
                  absl::StrCat("it cannot share the network of ", id,
                               "; deploy that as a Compose service that keeps "
                               "running, with the same networks"));
  }
}

}  // namespace quorate::marathon
