// A container's root file system as a copy of its layers, for an agent whose
// own files are on an overlay, as they are inside a Docker container.

#ifndef QUORATE_PROD_CONTAINERS_IMAGES_COPY_LAYERS_H_
#define QUORATE_PROD_CONTAINERS_IMAGES_COPY_LAYERS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace quorate::prod {

// Creates `root` from `layers`, the lowest first. Blocks.
absl::Status CopyLayers(const std::vector<std::string>& layers,
                        const std::string& root);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_IMAGES_COPY_LAYERS_H_
