#include "core/network/haproxy/config.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/network/discovery/service.h"
#include "core/network/haproxy/backlogs.h"
#include "core/network/haproxy/first_certificate.h"
#include "core/network/haproxy/syntax.h"
#include "core/network/haproxy/versions.h"

namespace quorate::haproxy {
namespace {

constexpr size_t kMaxNameBytes = 200;

using CanListen = std::function<absl::Status(const io::Endpoint&)>;

std::string ProxyName(const PortRequest& port, const Exposure& exposure,
                      const Config& config) {
  const std::string& group = port.deployment.group;
  std::string stem(absl::StripPrefix(group.empty() ? port.id : group, "/")
                       .substr(0, kMaxNameBytes));
  std::ranges::replace_if(
      stem,
      [](char c) { return !absl::ascii_isalnum(c) && c != '-' && c != '.'; },
      '_');
  // Several proxies may have a port of the virtual hosts.
  std::string by_port = absl::StrCat(stem, "_", exposure.bind.port);
  if (exposure.bind.port != 0 && !config.contains(by_port)) return by_port;
  for (size_t number = port.index;; ++number) {
    std::string name = absl::StrCat(stem, "_hosts", number);
    if (!config.contains(name)) return name;
  }
}

// The servers of all apps of a deployment group. If the newest app names a
// target, each of its servers beyond that number displaces an older one.
std::set<io::Endpoint> ServersOf(const Grant& grant) {
  const auto servers_of = [](const PortRequest* port) -> const auto& {
    return port->servers ? *port->servers
                         : port->service->ports[port->index].servers;
  };
  const PortRequest* newest = grant.members.back();
  const std::set<io::Endpoint>& fresh = servers_of(newest);
  std::set<io::Endpoint> servers;
  for (const PortRequest* port : grant.members) {
    if (port == newest) continue;
    servers.insert(servers_of(port).begin(), servers_of(port).end());
  }
  if (const auto& target = newest->deployment.target_instances) {
    for (size_t displaced = 0; displaced < fresh.size() && !servers.empty() &&
                               servers.size() + fresh.size() > *target;
         ++displaced) {
      servers.erase(servers.begin());
    }
  }
  servers.insert(fresh.begin(), fresh.end());
  return servers;
}

// Why the app cannot have its port on this load balancer. Empty if it can.
std::string PortObstacle(const Grant& grant, const Settings& settings,
                         const CanListen& can_listen) {
  const Exposure& exposure = grant.exposure;
  const uint16_t port = exposure.bind.port;
  if (port == settings.stats_port &&
      (settings.spare_stats_port == 0 ||
       !can_listen({settings.stats_address, settings.spare_stats_port}).ok()))
    return "it belongs to --stats_port";
  if (!settings.is_virtual_host_port(port)) {
    return std::string(can_listen(exposure.bind).message());
  }
  const bool needs_own_listener =
      grant.members.front()->needs_tcp ||
      exposure.bind.ip != settings.bind_address ||
      (!exposure.certificate.empty() && port == settings.http_port) ||
      std::ranges::any_of(exposure.templates, [](const auto& entry) {
        return !entry.first.starts_with("BACKEND_");
      });
  return needs_own_listener ? "the virtual hosts use it, and the app's labels "
                              "need a listener of its own"
                            : "";
}

// Takes from the grant what this load balancer cannot provide.
void Restrict(Grant& grant, const Settings& settings,
              const ClientSettings& clients, const CanListen& can_listen,
              BuiltConfig& built) {
  Exposure& exposure = grant.exposure;
  const auto note = [&](Cause cause, absl::string_view what,
                        absl::string_view reason) {
    for (const PortRequest* port : grant.members) {
      built.Note(
          port->id, cause,
          absl::StrCat("not serving ", what, " for ",
                       DescribePort(port->id, port->index), ": ", reason));
    }
  };
  const std::string obstacle =
      exposure.bind.port == 0 ? "" : PortObstacle(grant, settings, can_listen);
  if (!obstacle.empty()) {
    note(Cause::kPortTaken,
         absl::StrCat("port ", std::exchange(exposure.bind.port, 0)),
         obstacle + "; free that port, or choose another");
  }
  exposure.http |= settings.is_virtual_host_port(exposure.bind.port);
  if (exposure.hosts.empty()) {
    // On another port the label is the rest of a template with an empty host.
    exposure.redirect_to_https &=
        exposure.bind.port == 80 || exposure.bind.port == settings.http_port;
    exposure.http |= exposure.redirect_to_https;
    return;
  }
  if (settings.serves_https()) return;
  if (settings.http_port == 0) {
    note(Cause::kNoHttpPort, "the virtual hosts",
         "it runs without --http_port");
  } else if (exposure.redirect_to_https && exposure.certified_hosts.empty() &&
             !clients.has_proxies()) {
    note(Cause::kNoHttps, "the virtual hosts",
         "the label REDIRECT_TO_HTTPS needs --ssl_certs and --https_port");
  } else {
    return;
  }
  exposure.hosts.clear();
  if (exposure.bind.port == settings.http_port) exposure.bind.port = 0;
}

// Each member of a grant is one of the results of RequestsOf.
const PortOptions& MemberOptions(const PortRequest* member) {
  return static_cast<const VersionPort*>(member)->options;
}

// Returns the options of the oldest app of a deployment group, and drops the
// members that would not work under them.
PortOptions SettleOptions(Grant& grant, Problems& problems) {
  const PortRequest* oldest = grant.members.front();
  std::erase_if(grant.members, [&](const PortRequest* port) {
    if (MemberOptions(port).WorksUnder(MemberOptions(oldest))) return false;
    problems[port->id].insert(NotServing(
        port->id, port->index,
        absl::StrCat(
            "its passwords, headers or protocols differ from those of ",
            Escaped(oldest->id),
            ", the oldest app of its HAPROXY_DEPLOYMENT_GROUP; give both the "
            "same, or remove that app")));
    return true;
  });
  return MemberOptions(oldest);
}

void AddProxies(const Grant& grant, const PortOptions& options,
                Config& config) {
  const PortRequest& first = *grant.members.front();
  Proxy proxy{.exposure = grant.exposure,
              .servers = ServersOf(grant),
              .port_index = first.index,
              .options = options};
  for (const PortRequest* port : grant.members) proxy.apps.insert(port->id);
  Exposure& exposure = proxy.exposure;
  // Virtual hosts need HTTP, so beside a port in TCP mode they get a backend of
  // their own.
  if (!exposure.http && exposure.bind.port != 0) {
    Proxy& tcp = config[ProxyName(first, exposure, config)] = proxy;
    tcp.exposure.hosts.clear();
    tcp.exposure.sticky = false;
    tcp.options.gets_every_client =
        first.service->gets_every_client && exposure.templates.empty();
    if (exposure.balance == "uri") tcp.exposure.balance = "roundrobin";
    exposure.bind.port = 0;
  }
  if (exposure.bind.port == 0 && exposure.hosts.empty()) return;
  exposure.http = true;
  if (exposure.balance.empty()) exposure.balance = "leastconn";
  const std::string name = ProxyName(first, exposure, config);
  config[name] = std::move(proxy);
}

// The servers of `wanted` that the running proxy can have without a reload. It
// keeps its old ones rather than be left with none.
std::set<io::Endpoint> AttainableServers(const std::set<io::Endpoint>& wanted,
                                         const Proxy& proxy) {
  if (proxy.exposure.templates.empty() || wanted.empty()) return wanted;
  std::set<io::Endpoint> known;
  std::ranges::copy_if(
      wanted, std::inserter(known, known.end()), [&](const auto& server) {
        return proxy.servers.contains(server) || proxy.retired.contains(server);
      });
  return known.empty() ? proxy.servers : known;
}

// Adds `command` for a server of the proxy `name`, and for its fallback.
void AddServerCommand(absl::string_view command, const std::string& name,
                      const Proxy& proxy, const io::Endpoint& server,
                      std::vector<std::string>& commands) {
  commands.push_back(
      absl::StrCat(command, " server ", name, "/", ServerName(server)));
  if (proxy.options.gets_every_client)
    commands.push_back(commands.back() + kFallbackSuffix);
}

void UpdateServers(const std::string& name,
                   const std::set<io::Endpoint>& wanted, Proxy& proxy,
                   std::vector<std::string>& commands) {
  const auto add = [&](const auto&... words) {
    commands.push_back(absl::StrCat(words...));
  };
  // New servers come first, so that the backend is never empty in between.
  for (const io::Endpoint& server : wanted) {
    if (proxy.servers.contains(server)) continue;
    if (proxy.retired.erase(server) == 0) {
      add("add server ", name, "/", ServerDefinition(server),
          ProtocolOptions(proxy.options), WeightOption(proxy.exposure));
      add("enable health ", name, "/", ServerName(server));
      if (proxy.options.gets_every_client)
        add("add server ", name, "/",
            FallbackDefinition(server, proxy.options));
      // This computes the cookie of the new server.
      if (proxy.exposure.sticky) add("enable dynamic-cookie backend ", name);
    }
    AddServerCommand("enable", name, proxy, server, commands);
  }
  for (const io::Endpoint& server : proxy.servers) {
    if (wanted.contains(server)) continue;
    AddServerCommand("disable", name, proxy, server, commands);
    proxy.retired.insert(server);
  }
  proxy.servers = wanted;
}

// The proxy of `wanted` that takes over from `former` with the same routes and
// rules, as when an app is renamed; or null. Only the service port may differ.
const Proxy* SuccessorOf(const Proxy& former, const Config& wanted) {
  for (const auto& [name, proxy] : wanted) {
    if (proxy.exposure.hosts != former.exposure.hosts) continue;
    Exposure exposure = proxy.exposure;
    if (!exposure.hosts.empty()) exposure.bind.port = former.exposure.bind.port;
    if (exposure == former.exposure && proxy.options == former.options)
      return &proxy;
  }
  return nullptr;
}

bool HasPrimary(const discovery::Service& service) {
  const auto label = service.labels.find("QUORATE_PRIMARY_CHECK");
  return label != service.labels.end() && label->second == "true";
}

}  // namespace

BuiltConfig BuildConfig(const discovery::Services& services,
                        const Settings& settings, const CanListen& can_listen,
                        const Holders& holders, const ClientSettings& clients) {
  BuiltConfig built{.holders = holders};
  std::vector<VersionPort> ports;
  for (const auto& [id, service] : services) {
    std::ranges::move(RequestsOf(id, service, settings, built.by_app),
                      std::back_inserter(ports));
  }
  std::vector<const PortRequest*> requests;
  requests.reserve(ports.size());
  for (const VersionPort& port : ports) requests.push_back(&port);
  for (Grant& grant :
       GrantClaims(requests, settings, built.holders, built.by_app)) {
    const PortOptions applied = SettleOptions(grant, built.by_app);
    Restrict(grant, settings, clients, can_listen, built);
    AddProxies(grant, applied, built.config);
  }
  KeepPlainSites(holders, settings, built);
  for (auto& [name, proxy] : built.config) {
    const auto app = services.find(*proxy.apps.begin());
    proxy.has_primary = app != services.end() && HasPrimary(app->second);
  }
  for (const auto& [id, lines] : built.by_app) {
    built.problems.insert(lines.begin(), lines.end());
  }
  return built;
}

bool HaveSameProxies(const Config& a, const Config& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.HasLabelsOf(y.second);
  });
}

std::set<std::string> ProxiesToHandOver(const Config& wanted,
                                        const Config& running) {
  const auto differs = [](const auto& proxy, const Config& other) {
    const auto namesake = other.find(proxy.first);
    return namesake == other.end() ||
           !namesake->second.HasLabelsOf(proxy.second);
  };
  std::set<std::string> claims;
  for (const auto& proxy : wanted) {
    if (differs(proxy, running)) claims.merge(ClaimsOf(proxy.second.exposure));
  }
  const auto is_wanted = [&](const auto& claim) {
    return claims.contains(claim);
  };
  std::set<std::string> names;
  for (const auto& proxy : running) {
    if (differs(proxy, wanted) &&
        std::ranges::any_of(ClaimsOf(proxy.second.exposure), is_wanted))
      names.insert(proxy.first);
  }
  return names;
}

std::vector<std::string> UpdateServers(const Config& wanted, Config& running,
                                       const std::set<std::string>& skipped) {
  std::vector<std::string> commands;
  for (auto& [name, proxy] : running) {
    const auto namesake = wanted.find(name);
    const Proxy* next = namesake == wanted.end() ? nullptr : &namesake->second;
    if (skipped.contains(name)) {
      // The old instances may be killed before a slow reload has ended.
      next = next == nullptr ? SuccessorOf(proxy, wanted) : nullptr;
      if (next == nullptr || next->servers.empty()) continue;
    }
    if (next == nullptr) {
      UpdateServers(name, {}, proxy, commands);
    } else if (next->servers != proxy.servers) {
      UpdateServers(name, AttainableServers(next->servers, proxy), proxy,
                    commands);
      if (!next->has_primary || proxy.servers.empty()) continue;
      for (const io::Endpoint& former : proxy.retired) {
        AddServerCommand("shutdown sessions", name, proxy, former, commands);
      }
    }
  }
  return commands;
}

size_t CountRetired(const Config& config) {
  size_t count = 0;
  for (const auto& [name, proxy] : config) count += proxy.retired.size();
  return count;
}

}  // namespace quorate::haproxy
