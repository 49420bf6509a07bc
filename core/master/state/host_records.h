// Lookups in the registry's records of hosts.

#ifndef QUORATE_CORE_MASTER_STATE_HOST_RECORDS_H_
#define QUORATE_CORE_MASTER_STATE_HOST_RECORDS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/coordination/registry/registrar.h"

namespace quorate::master {

using HostRecord = registry::Registry::Host;

// The host whose agent has this principal, even if it was removed, or null.
const HostRecord* HostOfPrincipal(const registry::RegistryState& state,
                                  absl::string_view principal);

// The ids of the admitted and unreachable agents, by the name of their host.
std::map<std::string, std::vector<std::string>> AgentsByHost(
    const registry::RegistryState& state);

// Whether a removed host had this address, and no host has it now.
bool IsRemovedAddress(const registry::RegistryState& state,
                      const std::string& ip);

// The host that has this name or address and was not removed, or null.
const HostRecord* FindHost(const registry::RegistryState& state,
                           const std::string& name_or_ip);
// The name of the host at `address`, or `address` itself if none has joined.
std::string HostNameAt(const registry::RegistryState& state,
                       const std::string& address);

// The key of the record that lists a host's former addresses, as a Value::Set.
std::string FormerAddressesKey(const std::string& name);
// Omits those that any host has now. The oldest comes first.
std::vector<std::string> FormerAddresses(const registry::RegistryState& state,
                                         const std::string& name);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_HOST_RECORDS_H_
