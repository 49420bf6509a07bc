// HAProxy's configuration as data, and the pure functions that derive it from
// Marathon's apps and compare two of them.

#ifndef QUORATE_CORE_HAPROXY_CONFIG_H_
#define QUORATE_CORE_HAPROXY_CONFIG_H_

#include <cstddef>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/haproxy/labels.h"
#include "core/haproxy/services.h"
#include "core/haproxy/settings.h"
#include "io/network.h"

namespace quorate::haproxy {

// The frontend and the backend of one service port.
struct Proxy {
  Exposure exposure;
  std::set<io::Endpoint> servers;
  // Servers that the running HAProxy still has, in maintenance mode.
  std::set<io::Endpoint> retired;
};

using Config = std::map<std::string, Proxy>;  // By name: "shop_web_10000".

struct BuiltConfig {
  Config config;
  // One sentence for each port that is left out although it should be served.
  std::set<std::string> problems;
};

// A port whose labels are invalid, or that `can_listen` refuses, is left out
// and does not affect any other. If two apps claim one port, or one host and
// path, the app with the lower id gets it, on every load balancer alike.
BuiltConfig BuildConfig(
    const Services& services, const Settings& settings,
    const std::function<absl::Status(const io::Endpoint&)>& can_listen);

// True if the two differ at most in their servers.
bool HaveSameProxies(const Config& a, const Config& b);

// Gives each proxy of `running` the servers of its namesake in `wanted`, and
// returns the commands of HAProxy's runtime API that do the same.
//
// A server is put into maintenance rather than deleted, because HAProxy cannot
// delete a server that has connections. The next reload drops it.
std::vector<std::string> UpdateServers(const Config& wanted, Config& running);

size_t CountRetired(const Config& config);

// The text of haproxy.cfg.
std::string Render(const Config& config, const Settings& settings);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_HAPROXY_CONFIG_H_
