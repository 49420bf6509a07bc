#include "core/master/hosts/host_records.h"

#include "absl/strings/strip.h"
#include "core/hosts/files.h"

namespace quorate::master {

const HostRecord* HostOfPrincipal(const registry::RegistryState& state,
                                  absl::string_view principal) {
  if (!absl::ConsumePrefix(&principal, hosts::AgentPrincipal("")))
    return nullptr;
  const auto found = state.hosts().find(std::string(principal));
  return found == state.hosts().end() ? nullptr : &found->second;
}

std::map<std::string, std::vector<std::string>> AgentsByHost(
    const registry::RegistryState& state) {
  std::map<std::string, std::vector<std::string>> agents;
  for (const auto& [id, principal] : state.agent_principals()) {
    if (const HostRecord* host = HostOfPrincipal(state, principal)) {
      agents[host->name()].push_back(id);
    }
  }
  return agents;
}

bool IsRemovedAddress(const registry::RegistryState& state,
                      const std::string& ip) {
  bool removed = false;
  for (const auto& [name, host] : state.hosts()) {
    if (host.ip() != ip) continue;
    if (!host.has_removed()) return false;
    removed = true;
  }
  return removed;
}

}  // namespace quorate::master
