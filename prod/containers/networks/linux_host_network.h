// io::HostNetwork on iproute2, nftables, WireGuard and mesos-resolver.

#ifndef QUORATE_PROD_CONTAINERS_NETWORKS_LINUX_HOST_NETWORK_H_
#define QUORATE_PROD_CONTAINERS_NETWORKS_LINUX_HOST_NETWORK_H_

#include <memory>
#include <string>

#include "io/host_network.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// `directory` is created at the first call. Its remove.sh undoes all calls.
std::unique_ptr<io::HostNetwork> NewLinuxHostNetwork(
    EventLoop* loop, std::string directory, const std::string& launcher_dir);
// With `spares_udp_ports`, a published UDP port hides no program of the host.
std::unique_ptr<io::HostNetwork> NewLinuxHostNetwork(
    EventLoop* loop, std::string directory, const std::string& launcher_dir,
    bool spares_udp_ports);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_NETWORKS_LINUX_HOST_NETWORK_H_
