// The routes of the virtual hosts as one map of HAProxy. A rule for each route
// would make every request pay for all sites, whereas a map is a prefix tree.
//
// HAProxy reads a map only from a file. Its entries are also comments of the
// configuration, which therefore stays the only text that must be saved.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_ROUTE_MAP_H_
#define QUORATE_CORE_NETWORK_HAPROXY_ROUTE_MAP_H_

#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "core/network/haproxy/config.h"

namespace quorate::haproxy {

// In HAProxy's working directory.
inline constexpr char kRouteMapFile[] = "routes.map";

// A key is a subject, one of these relations, and a prefix of paths. A
// request's host is put in lower case first, so no client can spell a relation
// in it.
//
// HOST:ROUTE/PREFIX is the backend. The route of all paths has no prefix.
inline constexpr char kRouteOf[] = ":ROUTE";
// HOST:PATHS exists if the host is routed by path.
inline constexpr char kHasPaths[] = ":PATHS";
// HOST:OPEN/PREFIX is that prefix, for a route without an access rule.
inline constexpr char kOpenPrefix[] = ":OPEN";
// HOST:GUARDED/prefix is in lower case, for a route with an access rule. It is
// the spelling that agrees with all such routes that it begins with, or "none".
inline constexpr char kGuardedPrefix[] = ":GUARDED";
// /PREFIX:BEGINS/PREFIX exists for the values of the last two, because HAProxy
// has no other way to test whether one variable begins with another.
inline constexpr char kBegins[] = ":BEGINS";

struct RouteMap {
  std::map<std::string, std::string> entries;
  bool has_paths = false;
};

RouteMap MapRoutes(const Config& config);

// HAProxy's expression for the value of the longest key that matches. `subject`
// and `path` name variables, and `path` may be empty. Without a match the
// expression has the value `otherwise`, or none if that is empty.
std::string RouteLookup(absl::string_view subject, absl::string_view relation,
                        absl::string_view path,
                        absl::string_view otherwise = "");

// Appends the entries to a configuration, as comments.
void RenderRouteMap(const RouteMap& routes, std::string& text);

// The content of kRouteMapFile for that configuration: lines of "KEY VALUE".
std::string RouteMapFileOf(absl::string_view config);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_ROUTE_MAP_H_
