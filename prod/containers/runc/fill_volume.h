// Gives a new named volume the files that an image has at its path.

#ifndef QUORATE_PROD_CONTAINERS_RUNC_FILL_VOLUME_H_
#define QUORATE_PROD_CONTAINERS_RUNC_FILL_VOLUME_H_

#include <string>

#include "absl/status/status.h"

namespace quorate::prod {

// See io::ContainerRuntime::FillVolume. `root` is the root file system of a
// container that has not started.
absl::Status FillVolumeFrom(const std::string& root, const std::string& path,
                            const std::string& volume);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_RUNC_FILL_VOLUME_H_
