// Reads a container's TCP sockets from /proc.

#ifndef QUORATE_PROD_CONTAINERS_SOCKETS_H_
#define QUORATE_PROD_CONTAINERS_SOCKETS_H_

#include <sys/types.h>

#include <vector>

#include "absl/status/statusor.h"
#include "io/containers.h"

namespace quorate::prod {

// Returns the sockets in the network namespace of the first of `processes` that
// is not in the caller's, or NotFound. Blocks.
absl::StatusOr<io::ContainerSockets> ReadSockets(
    const std::vector<pid_t>& processes);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_SOCKETS_H_
