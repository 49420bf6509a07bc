// What a load balancer keeps in its haproxy.cfg through a restart. Only this
// file knows how earlier releases wrote it.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_SAVED_CONFIG_H_
#define QUORATE_CORE_NETWORK_HAPROXY_SAVED_CONFIG_H_

#include <string>

#include "absl/strings/string_view.h"
#include "core/network/haproxy/claims.h"

namespace quorate::haproxy {

// A configuration has this line unless SavedConfig::ipv6_is_opt_in.
inline constexpr char kIpv6ByDefaultComment[] =
    "# First started after release 3.1.\n";

struct SavedConfig {
  Holders holders;
  // A load balancer that began with 3.1 or earlier opens no port over IPv6
  // unasked, since its firewall may cover only IPv4.
  bool ipv6_is_opt_in = false;
};

// `text` is empty at the first start.
SavedConfig ReadSavedConfig(absl::string_view text);

// The comments from which ReadSavedConfig takes the holders.
std::string RenderHolders(const Holders& holders);

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_SAVED_CONFIG_H_
