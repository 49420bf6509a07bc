// File access with explicit durability: each call states what a crash can lose.
//
// The calls block, so logic runs them on a WorkQueue, never on the event loop:
//
//   queue_->Run([this] { status_ = WriteRecord(*disk_); },
//               [this] { OnRecordDurable(status_); });
//
// In production a work queue is a thread. In the simulator it runs inline at a
// virtual instant, and a crash can interrupt it after any disk call.

#ifndef QUORATE_IO_DISK_H_
#define QUORATE_IO_DISK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/clock.h"

namespace quorate::io {

// An open file. Closing (destruction) writes nothing and syncs nothing.
// Used by one thread at a time.
class File {
 public:
  virtual ~File() = default;

  // Reads up to `size` bytes at `offset` into `*out`, which is resized to fit.
  // It reads fewer only at the end of the file.
  virtual absl::Status ReadAt(uint64_t offset, size_t size,
                              std::string* out) const = 0;

  // Writes all of `bytes`, extending the file with zeros where needed.
  // After a crash, without a later Sync, any part of it may be there, and the
  // sectors it touches may be torn.
  virtual absl::Status WriteAt(uint64_t offset, absl::string_view bytes) = 0;

  // Like WriteAt, at the current end of the file.
  virtual absl::Status Append(absl::string_view bytes) = 0;

  // OK means that content and length survive a crash (fdatasync). After an
  // error the file's state is unknown and no later Sync of it can be trusted,
  // so callers exit the process.
  virtual absl::Status Sync() = 0;

  virtual absl::Status Truncate(uint64_t size) = 0;
  virtual absl::StatusOr<uint64_t> Size() const = 0;

  // Allocates space for the first `size` bytes without changing the file's
  // length, so that writing them succeeds on a full disk. Truncate may release
  // the space. Returns Unimplemented if the file system cannot do this.
  virtual absl::Status Reserve(uint64_t size);
};

// A lock that is held until the object is destroyed or the process dies.
class FileLock {
 public:
  virtual ~FileLock() = default;
};

struct FileInfo {
  enum class Type { kFile, kDirectory, kSymlink, kOther };
  Type type = Type::kFile;
  uint64_t size = 0;
  uint32_t mode = 0;  // Permission bits, as in st_mode.
  uint64_t links = 1;
  // The owner's name, or its id in decimal if it has no name.
  std::string user;
  std::string group;
  WallTime modified;
};

struct DirectoryEntry {
  std::string name;
  FileInfo info;
};

// Both are 0 if the file system does not limit its number of files.
struct InodeCounts {
  uint64_t free = 0;
  uint64_t total = 0;
};

// Paths are absolute. Errors: NotFound, AlreadyExists, PermissionDenied,
// ResourceExhausted (no space), FailedPrecondition (wrong kind of file, held
// lock), Unavailable (I/O error).
class Disk {
 public:
  enum class Mode {
    kRead,         // must exist
    kReadWrite,    // must exist
    kCreate,       // read and write; created when missing
    kCreateEmpty,  // read and write; created or emptied
  };

  virtual ~Disk() = default;

  virtual absl::StatusOr<std::unique_ptr<File>> Open(const std::string& path,
                                                     Mode mode) = 0;

  // Entries of a directory (creations, renames, removals) survive a crash only
  // after SyncDirectory of that directory.
  virtual absl::Status SyncDirectory(const std::string& path) = 0;

  // Renames atomically: after a crash the file has either the old or the new
  // name.
  virtual absl::Status Rename(const std::string& from,
                              const std::string& to) = 0;
  // Removes a file, but not a directory.
  virtual absl::Status Remove(const std::string& path) = 0;
  // Removes a directory with its content, or a file.
  virtual absl::Status RemoveTree(const std::string& path) = 0;

  // Creates missing parents as well; existing directories are fine.
  virtual absl::Status MakeDirectories(const std::string& path) = 0;

  // Creates a symlink at `path`, replacing an existing symlink of that name.
  virtual absl::Status Symlink(const std::string& target,
                               const std::string& path) = 0;
  virtual absl::StatusOr<std::string> ReadLink(const std::string& path) = 0;

  // Does not follow a symlink in the last component.
  virtual absl::StatusOr<FileInfo> Stat(const std::string& path) = 0;

  // Returns `path`, which must exist, with every symlink, "." and ".."
  // resolved.
  virtual absl::StatusOr<std::string> RealPath(const std::string& path) = 0;

  // Returns the sorted names in a directory, without "." and "..".
  virtual absl::StatusOr<std::vector<std::string>> List(
      const std::string& path) = 0;

  // OpenReal and ListReal are for directories that another user controls.
  // `path` must be a result of RealPath; they return FailedPrecondition if one
  // of its components has become a symlink since.
  //
  // Opens a file for reading.
  virtual absl::StatusOr<std::unique_ptr<File>> OpenReal(
      const std::string& path) = 0;
  // As List, with the result of Stat for each entry.
  virtual absl::StatusOr<std::vector<DirectoryEntry>> ListReal(
      const std::string& path) = 0;

  // Locks a file, creating it if necessary. The lock is exclusive both among
  // processes and within this one. Returns FailedPrecondition if it is held.
  virtual absl::StatusOr<std::unique_ptr<FileLock>> Lock(
      const std::string& path) = 0;

  // Free bytes for an unprivileged writer on the file system of `path`.
  virtual absl::StatusOr<uint64_t> FreeBytes(const std::string& path) = 0;
  virtual absl::StatusOr<uint64_t> TotalBytes(const std::string& path) = 0;
  virtual absl::StatusOr<InodeCounts> Inodes(const std::string& path);

  // Whole-file conveniences over the calls above.
  absl::StatusOr<std::string> ReadFile(const std::string& path);
  // Replaces the file's content so that after a crash either the old or the
  // new content is there: temporary file, Sync, Rename, SyncDirectory.
  absl::Status WriteFileDurably(const std::string& path,
                                absl::string_view content);
};

// A serial work queue: runs blocking work in order, one piece at a time.
class WorkQueue {
 public:
  // Destruction drops work that has not begun, waits for a piece that has, and
  // runs no further `done`.
  virtual ~WorkQueue() = default;

  // Runs `work` off the event loop, then `done` on it. Nothing else may access
  // the data that `work` uses until `done` runs.
  virtual void Run(std::function<void()> work, std::function<void()> done) = 0;

  // Like Run, for work that reads the files at `paths` again and again. The
  // queue may hold the work back while none of them has changed since the last
  // such work began, but for a minute at most. Later work can overtake it.
  // Call it again only after `done` has run.
  virtual void RunAfterChange(const std::vector<std::string>& /*paths*/,
                              std::function<void()> work,
                              std::function<void()> done) {
    Run(std::move(work), std::move(done));
  }
};

}  // namespace quorate::io

#endif  // QUORATE_IO_DISK_H_
