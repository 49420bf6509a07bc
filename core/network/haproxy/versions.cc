#include "core/network/haproxy/versions.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "core/network/discovery/service.h"
#include "core/network/haproxy/labels.h"

namespace quorate::haproxy {
namespace {

using Requests = std::vector<VersionPort>;
using Names = std::set<std::string>;

Requests RequestsOfVersion(const std::string& id,
                           const discovery::Service& version,
                           const Settings& settings, Problems& problems) {
  Requests ports;
  AppRequest app = ReadLabels(id, version);
  for (PortRequest& port : app.ports) {
    if (!ApplySettings(settings, port)) continue;
    port.problems.merge(app.problems);
    if (!port.problems.empty()) problems[id].merge(port.problems);
    PortOptions options = OptionsOf(port);
    ports.push_back({std::move(port), std::move(options)});
  }
  return ports;
}

// True if instances that ask for `own` are as protected under `applied`, and
// get the requests that they expect.
bool WorksUnder(const Exposure& own, const Exposure& applied) {
  const auto keeps = [&](auto rule) {
    return (own.*rule).empty() || own.*rule == applied.*rule;
  };
  return keeps(&Exposure::allowed_networks) && keeps(&Exposure::certificate) &&
         keeps(&Exposure::templates) &&
         (own.bind.ip == applied.bind.ip || own.bind.ip == "0.0.0.0") &&
         own.strip_prefix == applied.strip_prefix;
}

class VersionRoutes {
 public:
  VersionRoutes(const discovery::Service& service, const Settings& settings)
      : service_(service), settings_(settings) {}

  // Adds a port of service.versions[version], the oldest version first.
  void Add(size_t version, VersionPort port) {
    const Exposure& exposure = port.exposure;
    const size_t source = sources_.size();
    const uint16_t number = exposure.bind.port;
    if (number != 0 && !UsesOnlyHostNames(exposure))
      ports_[number].emplace(version, source);
    for (const std::string& host : exposure.hosts) {
      if (exposure.paths.empty()) routes_[host]["/"].emplace(version, source);
      for (const std::string& path : exposure.paths)
        routes_[host][path].emplace(version, source);
    }
    port.servers = port.service->ports[port.index].servers;
    if (port.service->in_doubt) in_doubt_.insert(source);
    port.service = &service_;
    sources_.push_back(std::move(port));
  }

  Requests Divide() const {
    const bool grouped = std::ranges::any_of(sources_, [](const auto& port) {
      return !port.deployment.group.empty();
    });
    if (grouped) return OneForEachIndex();
    std::map<Sources, Share> shares;
    for (const auto& [number, sources] : ports_) shares[sources].port = number;
    for (const auto& [host, paths] : routes_) {
      std::map<Sources, Names> by_sources;
      for (const auto& [path, unused] : paths)
        by_sources[SourcesOf(paths, path)].insert(path);
      for (const auto& [sources, own] : by_sources)
        shares[sources].hosts[own].insert(host);
    }
    Requests requests;
    for (const auto& [sources, share] : shares)
      AddRequests(Joined(sources), share, requests);
    return requests;
  }

 private:
  // From the index of a version to that of one of its ports in `sources_`.
  using Sources = std::map<size_t, size_t>;
  using ByPath = std::map<std::string, Sources>;

  // The claims that lead to the same sources.
  struct Share {
    uint16_t port = 0;
    std::map<Names, Names> hosts;  // By their paths.
  };

  bool UsesOnlyHostNames(const Exposure& exposure) const {
    return !exposure.hosts.empty() &&
           settings_.is_virtual_host_port(exposure.bind.port);
  }

  // Each version serves `path` through its longest matching prefix.
  static Sources SourcesOf(const ByPath& paths, std::string path) {
    Sources sources;
    for (; !path.empty(); path.pop_back()) {
      const auto found = paths.find(path);
      if (found != paths.end())
        sources.insert(found->second.begin(), found->second.end());
    }
    return sources;
  }

  VersionPort Joined(Sources sources) const {
    const auto has_servers = [&](const auto& entry) {
      return !sources_[entry.second].servers->empty();
    };
    Sources certain = sources;
    std::erase_if(certain, [&](const auto& entry) {
      return in_doubt_.contains(entry.second);
    });
    if (std::ranges::any_of(certain, has_servers)) sources = certain;
    const auto serving = std::ranges::find_if(sources, has_servers);
    VersionPort joined =
        sources_[(serving == sources.end() ? sources.begin() : serving)
                     ->second];
    for (const auto& [version, source] : sources) {
      const VersionPort& port = sources_[source];
      if (!WorksUnder(port.exposure, joined.exposure) ||
          !port.options.WorksUnder(joined.options))
        continue;
      joined.servers->insert(port.servers->begin(), port.servers->end());
    }
    return joined;
  }

  void AddRequests(VersionPort request, const Share& share,
                   Requests& requests) const {
    Exposure& exposure = request.exposure;
    if (!UsesOnlyHostNames(exposure)) exposure.bind.port = share.port;
    exposure.hosts.clear();
    exposure.paths.clear();
    if (share.hosts.empty()) requests.push_back(request);
    for (const auto& [paths, hosts] : share.hosts) {
      exposure.hosts = hosts;
      exposure.paths = paths == Names{"/"} ? Names() : paths;
      requests.push_back(request);
      exposure.bind.port = 0;
    }
  }

  // The apps of a deployment group are joined by the indices of their ports,
  // and have one set of routes.
  Requests OneForEachIndex() const {
    std::map<size_t, Sources> by_index;
    for (size_t i = 0; i < sources_.size(); ++i)
      by_index[sources_[i].index].emplace(i, i);
    Requests requests;
    for (const auto& [index, sources] : by_index)
      requests.push_back(Joined(sources));
    return requests;
  }

  const discovery::Service& service_;
  const Settings& settings_;
  Requests sources_;
  std::set<size_t> in_doubt_;  // Indices into `sources_`.
  std::map<uint16_t, Sources> ports_;
  std::map<std::string, ByPath> routes_;  // By host.
};

}  // namespace

std::vector<VersionPort> RequestsOf(const std::string& id,
                                    const discovery::Service& service,
                                    const Settings& settings,
                                    Problems& problems) {
  Requests newest = RequestsOfVersion(id, service, settings, problems);
  VersionRoutes routes(service, settings);
  Problems outdated;  // Users can correct only the stored definition.
  for (size_t i = 0; i < service.versions.size(); ++i) {
    for (VersionPort& port :
         RequestsOfVersion(id, service.versions[i], settings, outdated)) {
      if (!port.refused) routes.Add(i, std::move(port));
    }
  }
  Requests divided = routes.Divide();
  return divided.empty() ? std::move(newest) : std::move(divided);
}

}  // namespace quorate::haproxy
