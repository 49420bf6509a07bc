// Appends to a container's stdout or stderr, and rotates it.

#ifndef QUORATE_PROD_CONTAINERS_STDIO_LOG_FILE_H_
#define QUORATE_PROD_CONTAINERS_STDIO_LOG_FILE_H_

#include <sys/stat.h>

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/files/log_times.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

struct Rotation {
  uint64_t max_bytes = 0;  // The size of one file; 0 turns rotation off.
  int max_files = 1;       // Including the current one.
};

// Appends `bytes` to the file `name` in `directory`. A full file becomes
// NAME.1, the former NAME.1 becomes NAME.2, and so on; the oldest is deleted.
// A file ends with a whole line, unless the line is very long.
// The log's index and times (core/base/files/log_index.h and log_times.h) are
// kept up to date. If the rotation fails, or another process keeps the file
// locked, the file grows on. Several processes may append to the same file.
// Anything but a regular file is refused without being opened. Root does not
// write to a file that has a second name, and rotates it early instead.
absl::Status AppendRotating(const std::string& directory,
                            const std::string& name, const Rotation& rotation,
                            absl::string_view bytes);

// Any reader of a log can hold its lock, so the wait is short. After a failure
// there is no wait until the lock has been free again.
class LogLocker {
 public:
  bool Lock(const UniqueFd& file);

 private:
  bool failed_ = false;
};

// Writes the times of one stream. It keeps their file open, so that a mark
// costs one system call.
class LogTimesWriter {
 public:
  // Dates the `size` bytes that are about to be appended to the log at `path`,
  // which `log` describes. After a failure they share the previous mark.
  void Mark(const std::string& path, const struct stat& log, size_t size);

 private:
  UniqueFd file_;
  files::MarkEncoder encoder_;
  // The log as this writer has left it.
  ino_t inode_ = 0;
  uint64_t end_ = 0;
};

// One stream, written as by AppendRotating.
class LogFile {
 public:
  // `path` contains a '/'.
  LogFile(std::string path, Rotation rotation)
      : path_(std::move(path)), rotation_(rotation) {}

  // Creates the file if it is missing. The first write meets any error again.
  void Create() const;

  // Output that cannot be written, for example to a full disk, is dropped so
  // that the container does not block. A line then says how much is missing.
  void Append(absl::string_view bytes);

 private:
  const std::string path_;
  const Rotation rotation_;
  LogLocker locker_;
  LogTimesWriter times_;
  uint64_t lost_bytes_ = 0;  // The bytes lost since the last successful write.
  std::string error_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_STDIO_LOG_FILE_H_
