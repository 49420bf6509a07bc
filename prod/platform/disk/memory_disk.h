// An io::Disk in the memory of the process, for --registry=in_memory.
//
// It is empty at first and has no symlinks, owners or permissions. Unlike a
// real disk it does not require a file's directory to exist. Thread-safe.

#ifndef QUORATE_PROD_PLATFORM_DISK_MEMORY_DISK_H_
#define QUORATE_PROD_PLATFORM_DISK_MEMORY_DISK_H_

#include <memory>

#include "io/disk.h"

namespace quorate::prod {

// Files and locks may outlive the disk.
std::unique_ptr<io::Disk> NewMemoryDisk();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_DISK_MEMORY_DISK_H_
