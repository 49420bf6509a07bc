// Netlink sockets that only tell whether something has changed.

#ifndef QUORATE_PROD_CONTAINERS_NETWORKS_NETLINK_EVENTS_H_
#define QUORATE_PROD_CONTAINERS_NETWORKS_NETLINK_EVENTS_H_

#include <cstdint>
#include <optional>

#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

// `groups` is a mask. The result is empty if the kernel refuses.
UniqueFd SubscribeToNetlink(int protocol, uint32_t groups);
// Returns how many events were waiting, or nothing after an error.
std::optional<uint64_t> DiscardNetlinkEvents(const UniqueFd& socket);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_NETWORKS_NETLINK_EVENTS_H_
