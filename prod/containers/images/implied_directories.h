// A layer may have "tmp/a" without an entry for "tmp". Such a directory is
// implied, and keeps the owner and the mode that a lower layer has given it.
// Images share layers, so that is decided for each root file system.

#ifndef QUORATE_PROD_CONTAINERS_IMAGES_IMPLIED_DIRECTORIES_H_
#define QUORATE_PROD_CONTAINERS_IMAGES_IMPLIED_DIRECTORIES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace quorate::prod {

// `root` is a new union of `layers`, the lowest first.
absl::Status RestoreImpliedDirectories(const std::vector<std::string>& layers,
                                       const std::string& root);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_IMAGES_IMPLIED_DIRECTORIES_H_
