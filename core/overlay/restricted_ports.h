// Host ports that admit only the cluster's hosts and some networks, so that a
// client cannot go around a load balancer's allow list, password or TLS. A
// framework names them in a variable of the task:
//
//   QUORATE_RESTRICTED_PORTS=31000,10.1.0.0/16,10.2.0.7 31001

#ifndef QUORATE_CORE_OVERLAY_RESTRICTED_PORTS_H_
#define QUORATE_CORE_OVERLAY_RESTRICTED_PORTS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::overlay {

inline constexpr char kRestrictedPortsVariable[] = "QUORATE_RESTRICTED_PORTS";

// The further networks that each TCP port admits.
using RestrictedPorts = std::map<uint32_t, std::set<std::string>>;

// Leaves out the networks that are not IPv4.
std::string FormatRestrictedPorts(const RestrictedPorts& ports);
// The networks of the result are safe to write into a rule.
absl::StatusOr<RestrictedPorts> ParseRestrictedPorts(absl::string_view text);

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_OVERLAY_RESTRICTED_PORTS_H_
