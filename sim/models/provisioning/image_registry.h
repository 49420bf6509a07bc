// A model of docker-registry beside a simulated master.

#ifndef QUORATE_SIM_MODELS_PROVISIONING_IMAGE_REGISTRY_H_
#define QUORATE_SIM_MODELS_PROVISIONING_IMAGE_REGISTRY_H_

#include <memory>
#include <string>

#include "core/master/builds/registry_program.h"
#include "io/environment.h"
#include "sim/models/provisioning/remote.h"

namespace quorate::sim {

// `environment` is the process of the master at `ip`. Both references outlive
// the result.
std::shared_ptr<master::RegistryProgram> NewImageRegistry(
    io::Environment& environment, const std::string& ip,
    Remote::Repositories& disk);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_PROVISIONING_IMAGE_REGISTRY_H_
