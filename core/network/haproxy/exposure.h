// How one port of an app is exposed.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_EXPOSURE_H_
#define QUORATE_CORE_NETWORK_HAPROXY_EXPOSURE_H_

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "core/network/discovery/service.h"
#include "io/network.h"

namespace quorate::haproxy {

// The limit on the virtual hosts, paths or networks in one label.
inline constexpr size_t kMaxListItems = 50;

struct Exposure {
  io::Endpoint bind;  // With port 0, only the virtual hosts lead to the app.
  bool http = false;
  std::string certificate;  // One of Settings::certificates, or empty.
  std::set<std::string> hosts;
  std::set<std::string> paths;  // Prefixes. Empty means all paths.
  std::string strip_prefix;     // Without a trailing slash.
  std::string balance = "roundrobin";
  std::set<std::string> allowed_networks;  // Empty means all clients.
  bool sticky = false;
  bool redirect_to_https = false;
  bool hsts = false;
  // The pairs of a host and a path that belong to other apps, as claims.
  std::set<std::string> lost_routes;
  // Configuration text, by the label's name after "HAPROXY_n_".
  std::map<std::string, std::string> templates;
  std::optional<discovery::HealthCheck>
      check;  // Set only if there are templates.
  // The virtual hosts for which the label ACME asks for certificates.
  std::set<std::string> certified_hosts = {};
  bool operator==(const Exposure&) const = default;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_EXPOSURE_H_
