#include "core/definitions/compose/networking.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/compose/long_syntax.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/networking.h"
#include "core/network/addresses/names.h"
#include "core/protocol/launch_spec/values.h"

namespace quorate::cli::compose {
namespace {

constexpr char kBalancerGroup[] = "external";

// The names that the service has on all its networks.
std::set<std::string> CommonAliases(const Context& context,
                                    const Field& service) {
  std::set<std::string> names = {service.key(),
                                 service["container_name"].Text(service.key())};
  const std::string host = service["hostname"].Text();
  if (overlay::IsServiceName(absl::AsciiStrToLower(host))) names.insert(host);
  // Swarm's name.
  if (service["deploy"].present())
    names.insert(absl::StrCat(context.project.name, "_", service.key()));
  for (const auto& [name, other] : context.project.root["services"].members) {
    for (const Node& link : other["links"].items) {
      const auto [target, alias] = Cut(link.text, ":");
      if (target == service.key() && !alias.empty()) names.insert(alias);
    }
  }
  if (names.erase("tasks") > 0)
    service.Warn(
        "the name 'tasks' is reserved in the network; give the service an "
        "alias");
  return names;
}

// On a shared network, a short name could divert another team's requests, so it
// needs a grant of its own.
std::set<std::string> NamesOutside(const Context& context, const Field& use,
                                   const std::set<std::string>& common,
                                   const App& app) {
  if (!context.options.unnamed_outside.contains(app.id)) return common;
  use.Warn(absl::StrCat(
      "knows the service only as ", marathon::ReversedId(app.id),
      ", because its short name is not among your team's host_names"));
  return {};
}

// Returns whether the network is internal.
bool ReadNetworkEntry(const Field& entry) {
  entry["driver"].Choice({"bridge", "overlay"});
  entry["attachable"].Bool();  // Every network is.
  for (const Field& option : entry["driver_opts"].Members()) {
    if (option.key().ends_with(".mtu") ||
        option.key().ends_with(".bridge.name")) {
      option.Warn("has no effect; the masters' flags configure the network");
    } else {
      option.Refuse(
          "is not supported, and may restrict access; remove it, and use the "
          "masters' flags, such as --cluster_network_encryption");
    }
  }
  return entry["internal"].Bool();
}

void JoinNetwork(const std::string& name, const std::set<std::string>& aliases,
                 App& app) {
  if (!app.on_cluster_network()) app.task.networks.clear();
  app.task.networks.push_back({marathon::NetworkSpec::Mode::kContainer, name});
  app.aliases[name] = {aliases.begin(), aliases.end()};
}

bool HasPortLabels(const App& app) {
  const std::string prefix = absl::StrCat("HAPROXY_", app.routes.size(), "_");
  const auto label = app.labels.lower_bound(prefix);
  return label != app.labels.end() && label->first.starts_with(prefix);
}

struct PublishedPort {
  std::string address;  // Empty for all.
  int number = 0;       // 0 for any.
  int target = 0;
  std::string protocol;
  bool on_agent = false;
};

PublishedPort ReadPublishedPort(const Field& field) {
  PublishedPort port = {
      .address = field["host_ip"].Text(),
      .target = static_cast<int>(field["target"].Count(0, 65535)),
      .protocol = field["protocol"].Choice({"tcp", "udp"})};
  port.on_agent = field["mode"].Choice({"ingress", "host"}) == "host";
  for (const char* comment : {"name", "app_protocol"}) field[comment].Text();
  const std::string first = Cut(field["published"].Text("0"), "-").first;
  if (!absl::SimpleAtoi(first, &port.number) || port.number > 65535 ||
      port.target == 0)
    field.Refuse("needs ports from 1 to 65535");
  if (!port.address.empty() && !launch_spec::IsIpAddress(port.address))
    field.Refuse("'" + port.address +
                 "' is not an IP address; write one such as 127.0.0.1");
  const std::string& unset = field["host_ip"].node().unset;
  if (port.address.empty() && !unset.empty())
    field.Refuse("would be open on all addresses, while " + unset +
                 " is not set; set that variable");
  if (port.address == "0.0.0.0") port.address.clear();
  return port;
}

// Opening such a port on every host would take it from other tasks.
bool BelongsToAgents(const Context& context, const App& app, int port) {
  if (!context.options.cluster.publishes_udp || port == 0 ||
      (port >= marathon::kFirstAgentPort && port <= marathon::kLastAgentPort))
    return true;
  const DeployedApp* deployed = context.options.cluster.project.Find(app.id);
  return deployed != nullptr &&
         std::ranges::any_of(
             deployed->source["container"]["portMappings"].items(),
             [&](const json::Value& each) {
               return each["hostPort"].AsInt(0) == port;
             });
}

void PublishAtBalancers(const Field& field, const PublishedPort& port,
                        ServiceRoute& route) {
  route.disabled = false;
  route.port.service_port = port.number;
  if (!port.address.empty()) route.bind_address = port.address;
  if (port.number == 443) {
    route.plain_tcp = true;
    field.Warn(
        "443 is served only by load balancers that serve no HTTPS themselves; "
        "otherwise give the service a virtual host");
  }
  if (port.number == 80 && !port.address.empty())
    field.Warn(
        "80 on one address is served only by load balancers with another "
        "--http_port; publish another port");
}

void AddPublishedPort(const Field& field, const PublishedPort& port,
                      const std::string& name, App& app) {
  ServiceRoute route = {.port = {.container_port = port.target,
                                 .protocol = port.protocol,
                                 .name = name},
                        .disabled = port.protocol == "tcp"};
  if (absl::StrContains(port.address, ':') ||
      ((port.on_agent || port.protocol == "udp") && !port.address.empty())) {
    field.Warn(
        "is not published, because only a balanced TCP port can be bound to "
        "one address, which must be IPv4; remove the address to publish it on "
        "all");
  } else if (port.on_agent) {
    app.has_host_port |= port.number != 0;
    route.port.host_port = port.number;
    route.port.network_names = {app.task.networks.front().name};
  } else if (port.protocol == "udp") {
    route.port.labels[marathon::kPublishedUdpLabel] = absl::StrCat(port.number);
    if (port.number == 53)
      field.Warn(
          "takes UDP port 53 on every host, also from marathon-dns; publish "
          "another port if you use names in .mesos");
  } else {
    app.balancer_group = kBalancerGroup;
    PublishAtBalancers(field, port, route);
  }
  app.routes.push_back(route);
}

// NAME for `network_mode: service:NAME`, and otherwise "".
std::string NetworkOwnerIn(const Field& service) {
  const auto [kind, name] = Cut(service["network_mode"].Text(), ":");
  return kind == "service" ? name : "";
}

// SelectServices refuses unknown services and cycles.
void TranslateSidecar(const Context& context, const Field& service, App& app) {
  std::string owner = service.key();
  for (std::set<std::string> seen;
       !NetworkOwnerIn(context.service(owner)).empty();) {
    if (!seen.insert(owner).second) return;
    owner = NetworkOwnerIn(context.service(owner));
  }
  for (const char* key : {"networks", "ports", "hostname", "dns", "dns_search",
                          "dns_opt", "extra_hosts"}) {
    const Node& value = service[key].node();
    if (!value.text.empty() || !value.items.empty() || !value.members.empty())
      service[key].Refuse(
          "cannot be combined with this network_mode; move it to " + owner);
  }
  service["container_name"].Text();
  if (context.service(owner)["network_mode"].Text() == "none")
    service["network_mode"].Refuse(owner +
                                   " has no network to share; give it one");
  TranslateNetworks(context, context.service(owner), app);
  app.aliases.clear();
  app.has_host_port = true;  // Two instances would listen on the same ports.
  if (!app.on_cluster_network()) return;
  app.AddParameter(service, "network",
                   overlay::kSharedNetworkPrefix +
                       BaseName(AppId(context.project.name, owner)));
}

}  // namespace

void TranslateNetworks(const Context& context, const Field& service, App& app) {
  if (!NetworkOwnerIn(service).empty())
    return TranslateSidecar(context, service, app);
  const std::set<std::string> common = CommonAliases(context, service);
  const std::string mode =
      service["network_mode"].Text().empty()
          ? ""
          : service["network_mode"].Choice(
                {"bridge", "host", "none", "service:NAME"});
  app.names_instances =
      service["deploy"]["endpoint_mode"].Choice({"vip", "dnsrr"}) == "dnsrr";
  std::vector<Field> joined = service["networks"].Members();
  if (!mode.empty() && !joined.empty())
    service["networks"].Refuse(
        "cannot be combined with network_mode; remove one");
  if (mode == "none") app.AddParameter(service, "network", "none");
  if (mode == "bridge")
    JoinNetwork(context.group() + "/default/bridge", common, app);
  // Sidecars follow only when the old instance stops, and a check may need
  // them.
  app.has_host_port =
      mode == "host" ||
      std::ranges::any_of(context.project.root["services"].members,
                          [&](const auto& other) {
                            return other.second["network_mode"].text ==
                                   "service:" + service.key();
                          });
  if (!mode.empty()) return;
  if (joined.empty()) joined = {service["networks"]["default"]};
  const auto is_own = [&](const std::string& network) {
    return network.starts_with(context.group() + "/");
  };
  bool is_isolated = true;
  for (const Field& use : joined) {
    const Field entry = FindEntry(context, "networks", use.key(), use);
    is_isolated &= ReadNetworkEntry(entry);
    const std::string network = PathOfEntry(context, entry);
    if (IsExternal(entry) && network == "/host")
      use.Refuse("is the host's network; write network_mode: host");
    std::set<std::string> aliases =
        is_own(network) ? common : NamesOutside(context, use, common, app);
    for (const Field& alias : use["aliases"].Items())
      aliases.insert(alias.Text());
    if (is_own(network)) aliases.erase(BaseName(app.id));
    JoinNetwork(network, aliases, app);
  }
  std::ranges::stable_partition(app.task.networks, is_own,
                                &marathon::NetworkSpec::name);
  if (is_isolated)
    service["networks"].Refuse(
        "has only internal networks, but the service could reach the outside; "
        "remove 'internal', which leaves the network closed to callers");
}

void TranslatePorts(const Context& context, const Field& service, App& app) {
  const std::vector<Field> exposed = service["expose"].Items();
  const std::vector<Field> ports = service["ports"].Items();
  if (ports.size() > kMaxPorts)
    return service["ports"].Refuse(
        "may have 256 items; use network_mode: host for more");
  if (!app.on_cluster_network() || app.mode == ServiceMode::kOnce) {
    if (!ports.empty())
      service["ports"].Warn(
          "has no effect with this network_mode, or on a service that runs "
          "once; remove it");
    return;
  }
  std::set<std::string> names;
  for (const Field& field : ports) {
    PublishedPort port = ReadPublishedPort(field);
    port.on_agent |=
        port.protocol == "udp" && BelongsToAgents(context, app, port.number);
    const std::string name = IdSegment(
        absl::StrCat(port.protocol, "-", port.number, "-", port.target, "-",
                     port.address, port.address == "::" ? "v6" : ""));
    if (names.insert(name).second) AddPublishedPort(field, port, name, app);
  }
  // Other services reach every port, so these matter only to HAPROXY_n_ labels.
  const auto has_labels = [](const auto& label) {
    return label.first.starts_with("HAPROXY_");
  };
  if (std::ranges::none_of(service["labels"].node().members, has_labels) &&
      std::ranges::none_of(service["deploy"]["labels"].node().members,
                           has_labels))
    return;
  for (const Field& field : exposed) {
    const int target = static_cast<int>(field.Count(0, 65535));
    AddRoutedPort(
        absl::StrCat("exposed-", target),
        {.port = {.container_port = target}, .disabled = !HasPortLabels(app)},
        app);
  }
}

void AddRoutedPort(const std::string& name, ServiceRoute route, App& app) {
  app.balancer_group = kBalancerGroup;
  route.port.name = name;
  route.only_by_host = true;
  // With 80, a load balancer that does not know that opens no further port.
  route.port.service_port = 80;
  app.routes.push_back(std::move(route));
}

}  // namespace quorate::cli::compose
