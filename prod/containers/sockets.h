// Reads a container's TCP sockets from /proc.

#ifndef QUORATE_PROD_CONTAINERS_SOCKETS_H_
#define QUORATE_PROD_CONTAINERS_SOCKETS_H_

#include <sys/types.h>

#include <vector>

#include "io/containers.h"

namespace quorate::prod {

// Returns the sockets in the network namespace of the first of `processes` that
// is not in the caller's. If all share the caller's, only the ports on which
// they listen themselves count. Blocks.
io::ContainerSockets ReadSockets(const std::vector<pid_t>& processes);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_SOCKETS_H_
