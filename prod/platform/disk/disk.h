// io::Disk over POSIX files, and work queues that are threads.

#ifndef QUORATE_PROD_PLATFORM_DISK_DISK_H_
#define QUORATE_PROD_PLATFORM_DISK_DISK_H_

#include <memory>
#include <string>
#include <vector>

#include "io/disk.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// The disk has no state of its own, so any thread may use it. Files are created
// with mode 0600. Directories get 0755, less the umask, since tasks of all
// users pass through them.
class PosixDisk final : public io::Disk {
 public:
  absl::StatusOr<std::unique_ptr<io::File>> Open(const std::string& path,
                                                 Mode mode) override;
  absl::Status SyncDirectory(const std::string& path) override;
  absl::Status Rename(const std::string& from, const std::string& to) override;
  absl::Status Remove(const std::string& path) override;
  absl::Status RemoveTree(const std::string& path) override;
  absl::Status MakeDirectories(const std::string& path) override;
  absl::Status Symlink(const std::string& target,
                       const std::string& path) override;
  absl::StatusOr<std::string> ReadLink(const std::string& path) override;
  absl::StatusOr<io::FileInfo> Stat(const std::string& path) override;
  absl::StatusOr<std::string> RealPath(const std::string& path) override;
  absl::StatusOr<std::vector<std::string>> List(
      const std::string& path) override;
  absl::StatusOr<std::unique_ptr<io::File>> OpenReal(
      const std::string& path) override;
  absl::StatusOr<std::vector<io::DirectoryEntry>> ListReal(
      const std::string& path) override;
  // Takes an flock(2) lock. That belongs to the open file, so it also excludes
  // other opens by this process, and closing one of those does not release it.
  absl::StatusOr<std::unique_ptr<io::FileLock>> Lock(
      const std::string& path) override;
  absl::StatusOr<uint64_t> FreeBytes(const std::string& path) override;
  absl::StatusOr<uint64_t> TotalBytes(const std::string& path) override;
  absl::StatusOr<io::InodeCounts> Inodes(const std::string& path) override;
};

// Creates a directory for a program's state, with its parents, and closes it to
// other users, also if it exists. A directory that is shared on purpose,
// because it is sticky or another user's, stays as it is.
absl::Status MakeStateDirectory(const std::string& path);

// Starts a thread with the first 15 characters of `name`. Completion callbacks
// run on `loop`, which must outlive the queue.
std::unique_ptr<io::WorkQueue> NewThreadWorkQueue(EventLoop* loop,
                                                  absl::string_view name);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_DISK_DISK_H_
