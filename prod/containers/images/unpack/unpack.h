// Unpacks an image layer into the form that overlayfs expects.

#ifndef QUORATE_PROD_CONTAINERS_IMAGES_UNPACK_UNPACK_H_
#define QUORATE_PROD_CONTAINERS_IMAGES_UNPACK_UNPACK_H_

#include <string>

#include "absl/status/status.h"

namespace quorate::prod {

// Creates `directory` and makes its content durable. Confines the whole process
// to that directory with chroot first, so no entry can reach outside it. Device
// files are skipped: the runtime provides /dev.
absl::Status UnpackLayer(const std::string& blob, const std::string& directory);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_IMAGES_UNPACK_UNPACK_H_
