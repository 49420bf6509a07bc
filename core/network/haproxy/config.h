// HAProxy's configuration as data, and the pure functions that derive it from
// Marathon's apps and compare two of them.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_CONFIG_H_
#define QUORATE_CORE_NETWORK_HAPROXY_CONFIG_H_

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/network/discovery/service.h"
#include "core/network/discovery/services.h"
#include "core/network/haproxy/claims.h"
#include "core/network/haproxy/labels.h"
#include "core/network/haproxy/port_options.h"
#include "core/network/haproxy/problems.h"
#include "core/network/haproxy/settings.h"
#include "io/network.h"

namespace quorate::haproxy {

// The frontend and the backend of one service port.
struct Proxy {
  Exposure exposure;
  std::set<io::Endpoint> servers;
  // Servers that the running HAProxy still has, in maintenance mode.
  std::set<io::Endpoint> retired;
  // The apps whose instances are the servers, and the index of their port.
  std::set<std::string> apps;
  size_t port_index = 0;
  PortOptions options = {};
  // Only one server may be used at a time, even by open connections.
  bool has_primary = false;
  // The hosts that are not redirected yet; see first_certificate.h.
  std::set<std::string> plain_hosts = {};

  bool HasLabelsOf(const Proxy& other) const {
    return exposure == other.exposure && options == other.options &&
           plain_hosts == other.plain_hosts;
  }
};

// What the operator decides about the clients of a load balancer.
struct ClientSettings {
  // At most kMaxListItems networks, whose forwarding headers are believed.
  std::vector<std::string> trusted_proxies;
  // Listeners on all IPv4 addresses also take all IPv6 addresses.
  bool ipv6 = false;
  // Render saves this for ReadSavedConfig.
  bool ipv6_is_opt_in = false;
  bool answers_health = false;  // See health.h.
  uint16_t hook_port = 0;       // See hook_port.h. With 0, no hook is served.
  // Further networks, whose proxies pass on what visitors send. Only the
  // address and the scheme that they report are believed.
  std::vector<std::string> edge_proxies = {};
  bool crowded = false;  // Idle connections are closed soon; see crowding.h.

  bool has_proxies() const {
    return !trusted_proxies.empty() || !edge_proxies.empty();
  }
};

using Config = std::map<std::string, Proxy>;  // By name: "shop_web_10000".

struct BuiltConfig {
  Config config;
  // What is not served as the labels ask: all lines, and the same by app.
  std::set<std::string> problems;
  Problems by_app;
  Holders holders;
  Causes causes = {};

  void Note(const std::string& id, Cause cause, const std::string& line) {
    by_app[id].insert(line);
    causes[line] = cause;
  }
};

// A problem of one port, such as an address that `can_listen` refuses, affects
// no other. `holders` are those of the previous result, and keep their claims.
BuiltConfig BuildConfig(
    const discovery::Services& services, const Settings& settings,
    const std::function<absl::Status(const io::Endpoint&)>& can_listen,
    const Holders& holders = {}, const ClientSettings& clients = {});

// True if the two differ at most in their servers.
bool HaveSameProxies(const Config& a, const Config& b);

// Gives each proxy of `running` the servers of its namesake in `wanted`, and
// returns the commands of HAProxy's runtime API that do the same.
//
// A server is put into maintenance rather than deleted, because HAProxy cannot
// delete a server that has connections. The next reload drops it.
//
// The runtime API cannot add a server as a template describes it, so a proxy
// with templates gets new servers only from a reload.
//
// A proxy that is named in `skipped` gets only the servers of a proxy that
// replaces it under another name and has the same rules.
std::vector<std::string> UpdateServers(
    const Config& wanted, Config& running,
    const std::set<std::string>& skipped = {});

// The running proxies with a port or a route that the next reload passes to
// another proxy, or to other labels. Requests would fail, or reach the wrong
// servers, if their servers changed before that reload.
std::set<std::string> ProxiesToHandOver(const Config& wanted,
                                        const Config& running);

size_t CountRetired(const Config& config);

// The text of haproxy.cfg.
std::string Render(const Config& config, const Settings& settings,
                   const ClientSettings& clients = {});

// The end of the name of a frontend that is separate from its backend.
inline constexpr char kFrontendSuffix[] = ".frontend";

// The start of an IPv6 listener's line, which follows that of its IPv4 twin.
inline constexpr char kIpv6Bind[] = "  bind :::";

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_CONFIG_H_
