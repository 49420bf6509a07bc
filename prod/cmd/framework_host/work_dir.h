// The two files that a framework keeps beside its log: `lock`, which one
// process at a time holds, and `address`, where the holder serves HTTP.

#ifndef QUORATE_PROD_CMD_FRAMEWORK_HOST_WORK_DIR_H_
#define QUORATE_PROD_CMD_FRAMEWORK_HOST_WORK_DIR_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "io/disk.h"
#include "io/network.h"

namespace quorate::prod {

// Creates the directory if necessary. FailedPrecondition if it is in use.
absl::StatusOr<std::unique_ptr<io::FileLock>> LockWorkDir(
    io::Disk& disk, const std::string& work_dir);

// For the holder of the lock.
absl::Status WriteAddress(io::Disk& disk, const std::string& work_dir,
                          const io::Endpoint& bind);
absl::StatusOr<io::Endpoint> ReadAddress(io::Disk& disk,
                                         const std::string& work_dir);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_FRAMEWORK_HOST_WORK_DIR_H_
