// io::ContainerNetworks on the kernel's network namespaces and CNI plugins.

#ifndef QUORATE_PROD_CONTAINERS_NETWORKS_CNI_NETWORKS_H_
#define QUORATE_PROD_CONTAINERS_NETWORKS_CNI_NETWORKS_H_

#include <memory>
#include <string>
#include <vector>

#include "io/container_networks.h"
#include "prod/event_loop.h"

namespace quorate::prod {

std::unique_ptr<io::ContainerNetworks> NewCniNetworks(
    EventLoop* loop, std::vector<std::string> plugin_dirs);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_NETWORKS_CNI_NETWORKS_H_
