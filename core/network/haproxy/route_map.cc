#include "core/network/haproxy/route_map.h"

#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::haproxy {
namespace {

constexpr char kRouteComment[] = "# map ";

// A lookup finds only the longest prefix, which must answer for shorter ones.
std::string AgreedSpelling(const std::string& prefix,
                           const std::set<std::string>& guarded) {
  for (const std::string& other : guarded) {
    if (absl::StartsWithIgnoreCase(prefix, other) && !prefix.starts_with(other))
      return "none";
  }
  return prefix;
}

}  // namespace

RouteMap MapRoutes(const Config& config) {
  RouteMap routes;
  std::map<std::string, std::set<std::string>> guarded;  // Prefixes, by host.
  const std::set<std::string> all_paths = {"/"};
  for (const auto& [name, proxy] : config) {
    const Exposure& exposure = proxy.exposure;
    const bool has_access_rule =
        !exposure.allowed_networks.empty() || !proxy.options.users.empty();
    for (const std::string& host : exposure.hosts) {
      for (const std::string& path :
           exposure.paths.empty() ? all_paths : exposure.paths) {
        if (exposure.lost_routes.contains(host + path)) continue;
        // "/" also takes a request without a path, such as `OPTIONS *`.
        routes.entries.emplace(host + kRouteOf + (path == "/" ? "" : path),
                               name);
        if (path == "/") continue;
        routes.has_paths = true;
        routes.entries.emplace(host + kHasPaths, "yes");
        routes.entries.emplace(absl::StrCat(path, kBegins, path), "yes");
        if (has_access_rule) {
          guarded[host].insert(path);
        } else {
          routes.entries.emplace(absl::StrCat(host, kOpenPrefix, path), path);
        }
      }
    }
  }
  for (const auto& [host, prefixes] : guarded) {
    for (const std::string& prefix : prefixes) {
      routes.entries.emplace(
          host + kGuardedPrefix + absl::AsciiStrToLower(prefix),
          AgreedSpelling(prefix, prefixes));
    }
  }
  return routes;
}

std::string RouteLookup(absl::string_view subject, absl::string_view relation,
                        absl::string_view path, absl::string_view otherwise) {
  return absl::StrCat("var(", subject, "),concat(", relation,
                      path.empty() ? "" : ",", path, "),map_beg(",
                      kRouteMapFile, otherwise.empty() ? "" : ",", otherwise,
                      ")");
}

void RenderRouteMap(const RouteMap& routes, std::string& text) {
  if (!routes.entries.empty()) text += "\n";
  for (const auto& [key, value] : routes.entries)
    absl::StrAppend(&text, kRouteComment, key, " ", value, "\n");
}

std::string RouteMapFileOf(absl::string_view config) {
  std::string file;
  for (absl::string_view line : absl::StrSplit(config, '\n')) {
    if (absl::ConsumePrefix(&line, kRouteComment))
      absl::StrAppend(&file, line, "\n");
  }
  return file;
}

}  // namespace quorate::haproxy
