#include "prod/containers/images/overlay.h"

#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <ranges>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "io/images.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

// Names directories by descriptor. The options of a mount must fit into a page,
// and have no way to quote every path.
class ShortNames {
 public:
  std::string Of(const std::string& directory) {
    const int fd = open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) status_.Update(ErrnoStatus(errno, directory));
    descriptors_.emplace_back(fd);
    return absl::StrCat("/proc/self/fd/", fd);
  }
  const absl::Status& status() const { return status_; }

 private:
  std::vector<UniqueFd> descriptors_;
  absl::Status status_;
};

absl::Status MountLayers(const std::vector<std::string>& layers,
                         const std::string& bundle, bool lasting) {
  for (const char* name : {"/rootfs", io::kRootChangesDirectory, "/work"}) {
    const std::string path = bundle + name;
    if (lasting && access(path.c_str(), F_OK) == 0) continue;
    // The mode of "upper" becomes that of the container's root directory.
    if (mkdir(path.c_str(), 0755) != 0 || chmod(path.c_str(), 0755) != 0) {
      return ErrnoStatus(errno, path);
    }
  }
  ShortNames names;
  std::vector<std::string> lower;
  for (const std::string& layer : std::views::reverse(layers)) {
    lower.push_back(names.Of(layer));
  }
  // "volatile": the changes end with the container, so unmounting need not sync
  // the whole underlying file system.
  const std::string options =
      absl::StrCat(lasting ? "" : "volatile,",
                   "index=off,lowerdir=", absl::StrJoin(lower, ":"),
                   ",upperdir=", names.Of(bundle + io::kRootChangesDirectory),
                   ",workdir=", names.Of(bundle + "/work"));
  if (!names.status().ok()) return names.status();
  const std::string root = bundle + "/rootfs";
  if (mount("overlay", root.c_str(), "overlay", MS_NODEV, options.c_str()) ==
      0) {
    return absl::OkStatus();
  }
  return ErrnoStatus(errno,
                     "cannot mount an overlay; --work_dir must be on a local "
                     "file system such as ext4 or XFS, not on NFS");
}

}  // namespace

absl::Status MountOverlay(const std::vector<std::string>& layers,
                          const std::string& bundle) {
  return MountLayers(layers, bundle, /*lasting=*/false);
}

absl::Status MountLastingOverlay(const std::vector<std::string>& layers,
                                 const std::string& bundle) {
  return MountLayers(layers, bundle, /*lasting=*/true);
}

absl::Status UnmountOverlay(const std::string& bundle) {
  const std::string root = bundle + "/rootfs";
  if (umount2(root.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) == 0 ||
      errno == EINVAL || errno == ENOENT) {
    return absl::OkStatus();
  }
  return ErrnoStatus(errno, "cannot unmount " + root);
}

}  // namespace quorate::prod
