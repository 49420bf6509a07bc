#include "core/master/state/host_records.h"

#include "absl/strings/strip.h"
#include "core/coordination/registry/records.h"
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

const HostRecord* FindHost(const registry::RegistryState& state,
                           const std::string& name_or_ip) {
  for (const auto& [name, host] : state.hosts()) {
    if (!host.has_removed() && (name == name_or_ip || host.ip() == name_or_ip))
      return &host;
  }
  return nullptr;
}

std::string HostNameAt(const registry::RegistryState& state,
                       const std::string& address) {
  const HostRecord* host = FindHost(state, address);
  return host == nullptr ? address : host->name();
}

std::string FormerAddressesKey(const std::string& name) {
  return "hostinfo/addresses/" + name;
}

std::vector<std::string> FormerAddresses(const registry::RegistryState& state,
                                         const std::string& name) {
  const auto stored = registry::ReadRecord<mesos::v1::Value::Set>(
      state, FormerAddressesKey(name));
  std::vector<std::string> addresses;
  if (!stored) return addresses;
  for (const std::string& ip : stored->item()) {
    if (FindHost(state, ip) == nullptr) addresses.push_back(ip);
  }
  return addresses;
}

}  // namespace quorate::master
