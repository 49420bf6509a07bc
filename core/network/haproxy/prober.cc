#include "core/network/haproxy/prober.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "core/base/json/writer.h"
#include "core/network/discovery/service.h"

namespace quorate::haproxy {
namespace {

constexpr size_t kMaxProbes = 1000;
constexpr io::Duration kProbeTimeout = std::chrono::seconds(2);  // As HAProxy.
constexpr io::Duration kProbePause = std::chrono::milliseconds(200);
constexpr io::Duration kProbePauseAfterDeployment = std::chrono::seconds(2);
// This limits the retries to 500 a second.
constexpr io::Duration kPausePerProbe = std::chrono::milliseconds(2);

// The servers of the versions that get no request while older ones serve; see
// versions.h. Marathon stops the older ones only after a probe of these.
std::set<io::Endpoint> WithheldServers(const discovery::Service& service,
                                       const std::set<io::Endpoint>& used) {
  std::set<io::Endpoint> withheld;
  for (const discovery::Service& version : service.versions) {
    std::set<io::Endpoint> own;
    for (const auto& port : version.ports)
      own.insert(port.servers.begin(), port.servers.end());
    if (std::ranges::none_of(
            own, [&](const auto& each) { return used.contains(each); }))
      withheld.merge(own);
  }
  return withheld;
}

}  // namespace

bool Prober::App::IsUnreached() const {
  bool has_failed = false;
  for (const auto& [server, probe] : probes) {
    if (probe.connected == true) return false;
    has_failed |= probe.connected == false;
  }
  return has_failed;
}

void Prober::OnSettled(const discovery::Services& services,
                       const Config& config) {
  std::map<std::string, std::set<io::Endpoint>> wanted;
  probe_count_ = 0;
  for (const auto& [name, proxy] : config) {
    for (const std::string& id : proxy.apps) {
      if (!services.contains(id) ||
          (services.at(id).deploying.empty() &&
           !(apps_.contains(id) && apps_.at(id).IsUnreached())))
        continue;
      std::set<io::Endpoint>& servers = wanted[id];
      for (const io::Endpoint& server : proxy.servers) {
        if (probe_count_ < kMaxProbes && servers.insert(server).second)
          ++probe_count_;
      }
    }
  }
  for (auto& [id, servers] : wanted) {
    for (const io::Endpoint& each : WithheldServers(services.at(id), servers)) {
      if (probe_count_ < kMaxProbes && servers.insert(each).second)
        ++probe_count_;
    }
  }
  std::erase_if(apps_,
                [&](const auto& app) { return !wanted.contains(app.first); });
  for (const auto& [id, servers] : wanted) {
    App& app = apps_[id];
    app.is_deploying = !services.at(id).deploying.empty();
    // The next instance may get the address of one that has stopped.
    std::erase_if(app.probes, [&kept = servers](const auto& probe) {
      return !kept.contains(probe.first);
    });
    for (const io::Endpoint& server : servers) {
      if (!app.probes.contains(server))
        Connect(app, server, app.probes[server]);
    }
  }
  Report();
}

// Erasing `probe` or `app` cancels both callbacks.
void Prober::Connect(const App& app, const io::Endpoint& server, Probe& probe) {
  probe.attempt = network_.Connect(
      server, kProbeTimeout, [this, &app, server, &probe](const auto& result) {
        if (std::exchange(probe.connected, result.ok()) != result.ok())
          Report();
        if (result.ok()) return;
        probe.retry = clock_.RunAfter(
            (app.is_deploying ? kProbePause : kProbePauseAfterDeployment) +
                kPausePerProbe * static_cast<int>(probe_count_),
            [this, &app, server, &probe] { Connect(app, server, probe); });
      });
}

void Prober::Report() {
  std::string text;
  json::JsonWriter out(&text);
  bool holds_deployment = false;
  out.StartObject();
  for (const auto& [id, app] : apps_) {
    out.Key(id).StartObject();
    for (const auto& [server, probe] : app.probes) {
      out.Key(server.ToString());
      probe.connected ? out.Bool(*probe.connected) : out.Null();
      holds_deployment |= app.is_deploying && probe.connected == false;
    }
    out.EndObject();
  }
  out.EndObject();
  reporter_.SetProbes(apps_.empty() ? "" : text, holds_deployment);
}

}  // namespace quorate::haproxy
