// Simulated io::Images. A pull writes a real OCI image layout to the simulated
// disk; a layer is a directory with one file, which holds the layer's name.

#ifndef QUORATE_SIM_MODELS_PROVISIONING_IMAGES_H_
#define QUORATE_SIM_MODELS_PROVISIONING_IMAGES_H_

#include <memory>
#include <string>

#include "io/environment.h"
#include "io/images.h"
#include "sim/models/provisioning/remote.h"
#include "sim/world/machine.h"

namespace quorate::sim {

std::unique_ptr<io::Images> NewImages(Host& host, io::Environment& environment,
                                      Remote& remote);

// Whether `directory` holds a completely unpacked layer.
bool IsLayer(Host& host, const std::string& directory);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_PROVISIONING_IMAGES_H_
