#include "core/agent/steps.h"

#include "core/agent/images/image_step.h"
#include "core/agent/launch_steps/fetch_step.h"
#include "core/agent/networks/network_step.h"
#include "core/agent/oci/runtime_step.h"
#include "core/agent/oci/user_step.h"
#include "core/agent/volumes/persistent_volume_step.h"
#include "core/agent/volumes/volume_step.h"

namespace quorate::agent {
namespace {

template <typename Step, typename Options, typename Factory>
LaunchStepFactory FactoryOf(const Options& options, const Factory& backend) {
  return [options, backend](io::Environment& environment) {
    return std::make_unique<Step>(environment, options, backend(environment));
  };
}

}  // namespace

void AddProvisioningSteps(ProvisioningOptions options,
                          const ProvisioningBackends& backends,
                          std::vector<LaunchStepFactory>* steps) {
  if (options.fetcher.cache_dir.empty()) {
    options.fetcher.cache_dir = options.work_dir + "/fetcher";
  }
  if (options.images.store_dir.empty()) {
    options.images.store_dir = options.work_dir + "/provisioner/store";
  }
  steps->push_back([backend = backends.runtime](io::Environment& environment) {
    return std::make_unique<UserStep>(environment, backend(environment));
  });
  steps->push_back(FactoryOf<FetchStep>(options.fetcher, backends.fetcher));
  steps->push_back(FactoryOf<ImageStep>(options, backends.images));
  if (backends.volume_links != nullptr) {
    steps->push_back(FactoryOf<PersistentVolumeStep>(options.work_dir,
                                                     backends.volume_links));
  }
  steps->push_back([options,
                    backend = backends.volumes](io::Environment& environment) {
    return std::make_unique<VolumeStep>(environment, options.runtime_dir,
                                        backend(environment), options.work_dir);
  });
  steps->push_back([options, backends](io::Environment& environment) {
    return std::make_unique<NetworkStep>(
        environment, options, backends.networks(environment),
        backends.host_network ? backends.host_network(environment) : nullptr);
  });
  steps->push_back(FactoryOf<RuntimeStep>(options, backends.runtime));
}

}  // namespace quorate::agent
