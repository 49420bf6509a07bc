// io::HostNetwork on the host's KernelNetwork. Probes follow the modelled
// routes, and are lost on cut links.

#ifndef QUORATE_SIM_MODELS_PROVISIONING_HOST_NETWORK_H_
#define QUORATE_SIM_MODELS_PROVISIONING_HOST_NETWORK_H_

#include <memory>

#include "io/host_network.h"
#include "sim/models/provisioning/backend.h"

namespace quorate::sim {

std::unique_ptr<io::HostNetwork> NewHostNetwork(Host& host,
                                                io::Environment& environment,
                                                Remote& remote);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_PROVISIONING_HOST_NETWORK_H_
