#include "prod/platform/disk/file_events.h"

#include <linux/magic.h>
#include <sys/inotify.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <filesystem>
#include <utility>

namespace quorate::prod {
namespace {

// Only this kernel writes to these file systems.
constexpr uint32_t kLocalFileSystems[] = {
    BTRFS_SUPER_MAGIC,     EXT4_SUPER_MAGIC, F2FS_SUPER_MAGIC,
    OVERLAYFS_SUPER_MAGIC, TMPFS_MAGIC,      XFS_SUPER_MAGIC};

bool IsOnLocalFileSystem(const std::string& path) {
  struct statfs info;
  return statfs(path.c_str(), &info) == 0 &&
         std::ranges::count(kLocalFileSystems,
                            static_cast<uint32_t>(info.f_type)) > 0;
}

}  // namespace

bool FileEvents::Watch(const std::vector<std::string>& paths) {
  if (!inotify_) inotify_.reset(inotify_init1(IN_NONBLOCK | IN_CLOEXEC));
  if (!inotify_) return false;
  // Events are dropped first, so that none about the new watches is lost. The
  // removal of a watch is an event too, which causes one needless read.
  char events[4096];
  while (Retry([&] { return read(fd(), events, sizeof(events)); }) > 0) {
  }
  const std::set<int> earlier = std::exchange(watches_, {});
  const bool complete = std::ranges::all_of(
      paths, [this](const std::string& path) { return WatchPath(path); });
  for (const int watch : earlier) {
    if (!watches_.contains(watch)) inotify_rm_watch(fd(), watch);
  }
  return complete;
}

// A rename over the file changes its number of links, which is an attribute.
bool FileEvents::WatchPath(const std::string& path) {
  std::error_code error;
  if (std::filesystem::canonical(path, error) != path || error ||
      !IsOnLocalFileSystem(path))
    return false;
  uint32_t events = IN_MODIFY | IN_CLOSE_WRITE | IN_ATTRIB;
  for (std::filesystem::path part = path; part.has_relative_path();
       part = part.parent_path()) {
    const int watch = inotify_add_watch(
        fd(), part.c_str(),
        std::exchange(events, 0) | IN_MOVE_SELF | IN_DELETE_SELF);
    if (watch < 0) return false;
    watches_.insert(watch);
  }
  return true;
}

}  // namespace quorate::prod
