// The settings of the name server, and the configuration of Unbound for them.

#ifndef QUORATE_CORE_NETWORK_DNS_SETTINGS_H_
#define QUORATE_CORE_NETWORK_DNS_SETTINGS_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "io/network.h"

namespace quorate::dns {

inline constexpr size_t kMaxDomainBytes = 100;

// The caller has validated every field.
struct Settings {
  std::string domain = "mesos";  // Unchanged by ToName.
  // Below the 3 s for which a load-balanced instance outlives its withdrawal.
  uint32_t ttl_seconds = 2;
  std::vector<std::string> bind_addresses;
  uint16_t port = 53;
  std::vector<std::string> allowed_networks;  // Besides the loopback.
  // Without forwarders, names outside the domain are refused.
  std::vector<io::Endpoint> forwarders;
  // Agents may query even from outside `allowed_networks`.
  bool allows_agents = false;
};

// Unbound must run in the directory that has this file, and so must
// unbound-control.
std::string ZoneFileName(const Settings& settings);

// The text of unbound.conf. Unbound never asks a server but the forwarders.
std::string RenderUnboundConfig(const Settings& settings);

// The text after RenderUnboundConfig that admits `agents`. Empty if none needs
// it.
inline constexpr char kAgentsSection[] = "\n# The agents\nserver:\n";
std::string RenderAgentAccess(const Settings& settings,
                              const std::set<io::Endpoint>& agents);

// The IPv4 name servers in the text of a resolv.conf.
std::vector<io::Endpoint> ParseNameServers(absl::string_view resolv_conf);

}  // namespace quorate::dns

#endif  // QUORATE_CORE_NETWORK_DNS_SETTINGS_H_
