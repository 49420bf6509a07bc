#include "sim/checkers/marathon/backends.h"

#include <cstdint>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

Backends::Servers Wanted(const marathon::State& state) {
  Backends::Servers wanted;
  for (const auto& [id, spec] : state.catalog.specs()) {
    if (!spec->labels.contains("HAPROXY_GROUP")) continue;
    for (const int port : ServicePorts(*spec)) wanted.try_emplace(port);
  }
  // An instance keeps the port of its own version, even if its app has left the
  // catalog. The apps of the scenarios have no readiness checks.
  for (const auto& [id, workload] : state.workloads) {
    for (const auto& [name, instance] : workload.instances.all()) {
      if (!instance.spec->labels.contains("HAPROXY_GROUP") ||
          instance.condition() != marathon::Condition::kRunning ||
          instance.decommissioned)
        continue;
      const std::vector<int> ports = ServicePorts(*instance.spec);
      for (size_t i = 0; i < ports.size(); ++i) {
        auto& servers = wanted[ports[i]];
        if (!instance.healthy().value_or(!HasHealthChecks(*instance.spec)))
          continue;
        servers.insert(
            {instance.agent->ip,
             static_cast<uint16_t>(instance.tasks[0].host_ports.at(i))});
      }
    }
  }
  return wanted;
}

std::string Text(const Backends::Servers& by_port) {
  std::string text;
  for (const auto& [port, servers] : by_port) {
    absl::StrAppend(&text, " [", port);
    for (const io::Endpoint& server : servers)
      absl::StrAppend(&text, " ", server.ToString());
    text += "]";
  }
  return text;
}

}  // namespace

void Backends::Observe(const marathon::State& state) {
  std::set<int> assigned;
  for (const auto& [id, spec] : state.catalog.specs()) {
    for (const int port : marathon::ServicePorts(*spec)) {
      if (assigned.insert(port).second) continue;
      return world_.Fail(absl::StrCat(id, " shares the service port ", port,
                                      " with another app"));
    }
  }
  for (auto& [port, servers] : Wanted(state)) once_healthy_.merge(servers);
}

void Backends::Check(const Servers& servers) {
  for (const auto& [port, of_port] : servers) {
    for (const io::Endpoint& server : of_port) {
      if (once_healthy_.contains(server)) continue;
      return world_.Fail(absl::StrCat("HAProxy sends traffic to ",
                                      server.ToString(),
                                      ", which has never been healthy"));
    }
  }
}

std::string Backends::Unsettled(const marathon::State& state,
                                const Servers& servers) {
  const Servers wanted = Wanted(state);
  if (servers == wanted) return "";
  return absl::StrCat("HAProxy has the servers", Text(servers),
                      ", but the healthy instances are", Text(wanted));
}

}  // namespace quorate::sim
