#include "core/haproxy/config.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/haproxy/syntax.h"

namespace quorate::haproxy {
namespace {

constexpr size_t kMaxNameBytes = 200;

// The port makes the name unique.
std::string ProxyName(absl::string_view app_id, uint16_t port) {
  std::string name(absl::StripPrefix(app_id, "/").substr(0, kMaxNameBytes));
  std::ranges::replace_if(
      name,
      [](char c) { return !absl::ascii_isalnum(c) && c != '-' && c != '.'; },
      '_');
  return absl::StrCat(name, "_", port);
}

// The ports, and the pairs of a host and a path, that are taken.
class Claims {
 public:
  explicit Claims(const Settings& settings) {
    owners_.emplace(PortClaim(settings.http_port), "--http_port");
    owners_.emplace(PortClaim(settings.stats_port), "--stats_port");
    if (settings.serves_https()) {
      owners_.emplace(PortClaim(settings.https_port), "--https_port");
    }
  }

  absl::Status Check(const Exposure& exposure) const {
    for (const std::string& claim : ClaimsOf(exposure)) {
      const auto owner = owners_.find(claim);
      if (owner == owners_.end()) continue;
      return absl::AlreadyExistsError(
          absl::StrCat(claim, " already belongs to ", owner->second,
                       "; change one of them"));
    }
    return absl::OkStatus();
  }

  void Add(const Exposure& exposure, const std::string& owner) {
    for (std::string& claim : ClaimsOf(exposure)) {
      owners_.emplace(std::move(claim), owner);
    }
  }

 private:
  static std::string PortClaim(uint16_t port) {
    return absl::StrCat("port ", port);
  }

  static std::vector<std::string> ClaimsOf(const Exposure& exposure) {
    std::vector<std::string> claims = {PortClaim(exposure.bind.port)};
    for (const std::string& host : exposure.hosts) {
      if (exposure.paths.empty()) claims.push_back(host + "/");
      for (const std::string& path : exposure.paths) {
        claims.push_back(host + path);
      }
    }
    return claims;
  }

  std::map<std::string, std::string> owners_;
};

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
      add("add server ", name, "/", ServerDefinition(server));
      add("enable health ", name, "/", ServerName(server));
      // This computes the cookie of the new server.
      if (proxy.exposure.sticky) add("enable dynamic-cookie backend ", name);
    }
    add("enable server ", name, "/", ServerName(server));
  }
  for (const io::Endpoint& server : proxy.servers) {
    if (wanted.contains(server)) continue;
    add("disable server ", name, "/", ServerName(server));
    proxy.retired.insert(server);
  }
  proxy.servers = wanted;
}

}  // namespace

BuiltConfig BuildConfig(
    const Services& services, const Settings& settings,
    const std::function<absl::Status(const io::Endpoint&)>& can_listen) {
  BuiltConfig built;
  Claims claims(settings);
  for (const auto& [raw_id, service] : services) {
    const std::string id = absl::CHexEscape(raw_id);
    for (size_t index = 0; index < service.ports.size(); ++index) {
      auto parsed = ExposureOf(service, index, settings);
      if (parsed.ok() && !parsed->has_value()) continue;
      absl::Status status =
          parsed.ok() ? claims.Check(**parsed) : parsed.status();
      if (status.ok()) status = can_listen((*parsed)->bind);
      if (!status.ok()) {
        built.problems.insert(absl::StrCat("not serving port ", index, " of ",
                                           id, ": ", status.message()));
        continue;
      }
      Exposure& exposure = **parsed;
      claims.Add(exposure, id);
      Proxy& proxy = built.config[ProxyName(raw_id, exposure.bind.port)];
      proxy.exposure = std::move(exposure);
      proxy.servers = service.ports[index].servers;
    }
  }
  return built;
}

bool HaveSameProxies(const Config& a, const Config& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.exposure == y.second.exposure;
  });
}

std::vector<std::string> UpdateServers(const Config& wanted, Config& running) {
  std::vector<std::string> commands;
  for (auto& [name, proxy] : running) {
    const auto namesake = wanted.find(name);
    if (namesake == wanted.end()) {
      UpdateServers(name, {}, proxy, commands);
    } else if (namesake->second.servers != proxy.servers) {
      UpdateServers(name, namesake->second.servers, proxy, commands);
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
