// No container leaks: once an agent is at rest, every container on its host
// belongs to one of its executors, and only running containers hold mounts,
// networks or other resources (HostContainers::Hold).

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_CONTAINER_LEAKS_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_CONTAINER_LEAKS_H_

#include <string>

namespace quorate::agent {
class Workload;
}

namespace quorate::sim {

class Host;

// Describes the leaks; empty if there are none. A launch or a cleanup that is
// in progress counts as a leak, so ask again until the agent is at rest.
std::string ContainerLeaks(Host& host, const agent::Workload& workload);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_CONTAINER_LEAKS_H_
