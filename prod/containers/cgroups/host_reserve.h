// The memory and threads that all containers together must leave to their host.
//
// The size of the host is that of the machine, or a smaller limit on a cgroup
// that the containers share with the daemons, such as system.slice.

#ifndef QUORATE_PROD_CONTAINERS_CGROUPS_HOST_RESERVE_H_
#define QUORATE_PROD_CONTAINERS_CGROUPS_HOST_RESERVE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "prod/containers/cgroups/paths.h"

namespace quorate::prod {

// Never less than what an agent of this size offers by default.
uint64_t MemoryForContainers(uint64_t host_bytes);

// Sets the limits of `root`, the cgroup that holds all containers. A limit that
// they would reach at once, as after an upgrade, is left to a later call.
absl::Status ReserveForHost(const CgroupPaths& root);

// Unavailable if `root` or a cgroup above it has too few threads left to start
// a container or a check.
absl::Status CheckFreeThreads(const CgroupPaths& root);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_CGROUPS_HOST_RESERVE_H_
