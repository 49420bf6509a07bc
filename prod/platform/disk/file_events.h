// Tells through inotify whether some files may have changed.

#ifndef QUORATE_PROD_PLATFORM_DISK_FILE_EVENTS_H_
#define QUORATE_PROD_PLATFORM_DISK_FILE_EVENTS_H_

#include <set>
#include <string>
#include <vector>

#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

// One thread at a time may use it.
class FileEvents {
 public:
  // Forgets earlier events, and watches `paths` from now on. It blocks.
  // Returns false if a change could go unnoticed: a file is missing, is behind
  // a symbolic link or is on a network file system, or inotify is exhausted.
  bool Watch(const std::vector<std::string>& paths);

  // After a successful Watch, this becomes readable with the next change.
  int fd() const { return inotify_.get(); }

 private:
  bool WatchPath(const std::string& path);

  // It stays open, because closing it waits for the kernel.
  UniqueFd inotify_;
  std::set<int> watches_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_DISK_FILE_EVENTS_H_
