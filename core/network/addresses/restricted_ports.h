// Host ports that admit only the cluster's hosts and some networks, so that a
// client cannot go around a load balancer's allow list, password or TLS. A
// framework names them in variables of the task:
//
//   QUORATE_RESTRICTED_PORTS=31000,10.1.0.0/16,10.2.0.7 31001
//   QUORATE_GUARDED_PORTS=31000 31001
//
// A restricted port admits the agents' hosts, and needs the cluster network.
// Any agent can guard a port, which then admits the private networks and those
// that the master names. Where both rules could apply, only the first does.

#ifndef QUORATE_CORE_NETWORK_ADDRESSES_RESTRICTED_PORTS_H_
#define QUORATE_CORE_NETWORK_ADDRESSES_RESTRICTED_PORTS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/network/addresses/addresses.h"

namespace quorate::overlay {

inline constexpr char kRestrictedPortsVariable[] = "QUORATE_RESTRICTED_PORTS";
inline constexpr char kGuardedPortsVariable[] = "QUORATE_GUARDED_PORTS";

// The further networks that each TCP port admits.
using RestrictedPorts = std::map<uint32_t, std::set<std::string>>;

// Leaves out the networks that are not IPv4.
std::string FormatRestrictedPorts(const RestrictedPorts& ports);
// The networks of the result are safe to write into a rule.
absl::StatusOr<RestrictedPorts> ParseRestrictedPorts(
    absl::string_view text, const char* variable = kRestrictedPortsVariable);

// Input for `nft -f` that sets the rules of the table `inet TABLE`. They close
// `ports` to all but private addresses, `networks` and `callers`. The table
// keeps its earlier callers.
std::string RenderGuardedPorts(const std::string& table,
                               const RestrictedPorts& ports,
                               const std::set<std::string>& networks,
                               const std::set<Address>& callers);

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_ADDRESSES_RESTRICTED_PORTS_H_
