#include "core/network/haproxy/first_certificate.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"

namespace quorate::haproxy {
namespace {

std::string HttpsOnlyClaim(const std::string& route) {
  return "https-only " + route;
}

std::vector<std::string> RoutesOfHost(const Exposure& exposure,
                                      const std::string& host) {
  std::vector<std::string> routes;
  if (exposure.paths.empty()) routes.push_back(host + "/");
  for (const std::string& path : exposure.paths) routes.push_back(host + path);
  std::erase_if(routes, [&](const std::string& route) {
    return exposure.lost_routes.contains(route);
  });
  return routes;
}

}  // namespace

std::set<std::string> UncertifiedHosts(const Exposure& exposure,
                                       const Settings& settings) {
  std::set<std::string> hosts;
  if (!settings.certificates.empty()) return hosts;
  for (const std::string& host : exposure.certified_hosts) {
    if (!settings.public_certificates.issued.contains(host)) hosts.insert(host);
  }
  return hosts;
}

void KeepPlainSites(const Holders& earlier, const Settings& settings,
                    BuiltConfig& built) {
  const auto was_plain = [&](const std::string& route) {
    return earlier.contains(route) && !earlier.contains(HttpsOnlyClaim(route));
  };
  // A route that is held but not served, as with a bad label, stays as it was.
  Holders https_only;
  for (const auto& [claim, ids] : built.holders) {
    const bool is_route = !absl::StrContains(claim, ' ');
    if (is_route && !was_plain(claim)) https_only[HttpsOnlyClaim(claim)] = ids;
  }
  for (auto& [name, proxy] : built.config) {
    const Exposure& exposure = proxy.exposure;
    const std::set<std::string> waiting = UncertifiedHosts(exposure, settings);
    for (const std::string& host : exposure.hosts) {
      const std::vector<std::string> routes = RoutesOfHost(exposure, host);
      // Nobody is asked to send the route's own password in the clear.
      const bool stays_plain =
          exposure.redirect_to_https && waiting.contains(host) &&
          proxy.options.users.empty() && std::ranges::any_of(routes, was_plain);
      if (stays_plain) proxy.plain_hosts.insert(host);
      for (const std::string& route : routes) {
        if (stays_plain || !exposure.redirect_to_https) {
          https_only.erase(HttpsOnlyClaim(route));
        } else {
          https_only[HttpsOnlyClaim(route)] = proxy.apps;
        }
      }
    }
  }
  built.holders.merge(https_only);
}

}  // namespace quorate::haproxy
