#include "prod/cmd/containerizer/kept_mounts.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <utility>

namespace quorate::prod {

KeptMounts::KeptMounts(pid_t child, std::span<const char* const> words)
    : words_(words) {
  if (words.empty()) return;
  self_ = open("/proc/self", O_PATH | O_CLOEXEC);
  // /proc may belong to another pid namespace than `child`.
  container_ = static_cast<int>(syscall(SYS_pidfd_open, child, 0));
  int space = -1;
  Inside([&] {
    space = openat(self_, "ns/mnt", O_RDONLY | O_CLOEXEC);
    mount_table_ = openat(self_, "mountinfo", O_RDONLY | O_CLOEXEC);
  });
  close(std::exchange(container_, space));
  if (mount_table_ >= 0) Restore();
}

// Entering a mount namespace also changes the root and the working directory.
template <typename Work>
bool KeptMounts::Inside(Work work) const {
  const int own = openat(self_, "ns/mnt", O_RDONLY | O_CLOEXEC);
  const int root = open("/", O_PATH | O_CLOEXEC);
  const int directory = open(".", O_PATH | O_CLOEXEC);
  const bool has_entered = own >= 0 && root >= 0 && directory >= 0 &&
                           setns(container_, CLONE_NEWNS) == 0;
  if (has_entered) {
    work();
    // The container's mounts must not decide where its files are written.
    if (setns(own, CLONE_NEWNS) != 0 || fchdir(root) != 0 || chroot(".") != 0 ||
        fchdir(directory) != 0)
      std::abort();
  }
  for (const int fd : {own, root, directory}) close(fd);
  return has_entered;
}

// If the target is a link, it covers the link itself, and so also notices when
// that is replaced.
bool KeptMounts::Restore(const char* mode, const char* source,
                         const char* target) const {
  const int tree = static_cast<int>(syscall(
      SYS_open_tree, AT_FDCWD, source, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC));
  mount_attr attributes = {.propagation = MS_PRIVATE};
  if (std::strcmp(mode, "ro") == 0) attributes.attr_set = MOUNT_ATTR_RDONLY;
  struct stat wanted, found;
  bool is_mounted = false;
  if (fstat(tree, &wanted) == 0 &&
      syscall(SYS_mount_setattr, tree, "", AT_EMPTY_PATH, &attributes,
              sizeof(attributes)) == 0) {
    Inside([&] {
      is_mounted =
          (lstat(target, &found) == 0 && found.st_dev == wanted.st_dev &&
           found.st_ino == wanted.st_ino) ||
          syscall(SYS_move_mount, tree, "", AT_FDCWD, target,
                  MOVE_MOUNT_F_EMPTY_PATH) == 0;
    });
  }
  close(tree);
  return is_mounted;
}

void KeptMounts::Restore() {
  is_incomplete_ = false;
  for (size_t i = 0; i + 2 < words_.size(); i += 3)
    is_incomplete_ |= !Restore(words_[i], words_[i + 1], words_[i + 2]);
}

}  // namespace quorate::prod
