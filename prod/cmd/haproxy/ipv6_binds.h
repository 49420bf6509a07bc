// HAProxy fails as a whole if it cannot bind one address, whereas a port is
// still useful without IPv6.

#ifndef QUORATE_PROD_CMD_HAPROXY_IPV6_BINDS_H_
#define QUORATE_PROD_CMD_HAPROXY_IPV6_BINDS_H_

#include <string>

#include "absl/strings/string_view.h"

namespace quorate::prod {

// Returns `config` with only those IPv6 listeners that `loaded` has.
std::string WithLoadedIpv6(absl::string_view config, absl::string_view loaded);

// Also keeps those that this host can open now.
std::string WithUsableIpv6(absl::string_view config, absl::string_view loaded);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_IPV6_BINDS_H_
