// A container's root file system as an overlay mount. The calls block.

#ifndef QUORATE_PROD_CONTAINERS_IMAGES_OVERLAY_H_
#define QUORATE_PROD_CONTAINERS_IMAGES_OVERLAY_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace quorate::prod {

// Mounts `layers`, the lowest first, on `bundle`/rootfs.
absl::Status MountOverlay(const std::vector<std::string>& layers,
                          const std::string& bundle);

// Like MountOverlay, but continues from the changes in `bundle`, and honours
// fsync.
absl::Status MountLastingOverlay(const std::vector<std::string>& layers,
                                 const std::string& bundle);

// OK if nothing is mounted.
absl::Status UnmountOverlay(const std::string& bundle);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_IMAGES_OVERLAY_H_
