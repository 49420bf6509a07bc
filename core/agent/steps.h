// Assembles the launch steps for URIs, images, volumes and networks.

#ifndef QUORATE_CORE_AGENT_STEPS_H_
#define QUORATE_CORE_AGENT_STEPS_H_

#include <functional>
#include <memory>
#include <vector>

#include "core/agent/containerizer/isolation_options.h"
#include "core/agent/launch_steps/options.h"
#include "io/container_networks.h"
#include "io/container_runtime.h"
#include "io/environment.h"
#include "io/fetcher.h"
#include "io/host_network.h"
#include "io/images.h"
#include "io/volume_links.h"
#include "io/volumes.h"

namespace quorate::agent {

// Each function creates a backend for the agent process of an environment.
struct ProvisioningBackends {
  template <typename Backend>
  using Factory = std::function<std::unique_ptr<Backend>(io::Environment&)>;

  Factory<io::Fetcher> fetcher;
  Factory<io::Images> images;
  Factory<io::Volumes> volumes;
  Factory<io::ContainerNetworks> networks;
  Factory<io::ContainerRuntime> runtime;
  // May be null; persistent volumes are then refused.
  Factory<io::VolumeLinks> volume_links;
  // May be null; cluster networks are then refused.
  Factory<io::HostNetwork> host_network = nullptr;
};

// Appends to AgentOptions::launch_steps. The fetcher's cache and the image
// store default to directories below the work directory.
void AddProvisioningSteps(ProvisioningOptions options,
                          const ProvisioningBackends& backends,
                          std::vector<LaunchStepFactory>* steps);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_STEPS_H_
