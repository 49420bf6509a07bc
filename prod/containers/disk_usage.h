// The size of a directory tree, as du(1) measures it.

#ifndef QUORATE_PROD_CONTAINERS_DISK_USAGE_H_
#define QUORATE_PROD_CONTAINERS_DISK_USAGE_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"

namespace quorate::prod {

// Returns the size in bytes. Blocks, so call it on a work queue. `path` is
// absolute. Stays on its file system, follows no symlink, and counts a file
// with several links once.
absl::StatusOr<uint64_t> DiskUsage(const std::string& path);
// Returns the number of inodes below `path`.
absl::StatusOr<uint64_t> InodeUsage(const std::string& path);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_DISK_USAGE_H_
