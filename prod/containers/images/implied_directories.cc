#include "prod/containers/images/implied_directories.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "absl/strings/str_split.h"
#include "prod/containers/images/unpack/whiteouts.h"
#include "prod/containers/tools/files.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

// Fails if the path has a symbolic link, which the image controls.
absl::StatusOr<UniqueFd> OpenDirectoryBelow(const std::string& top,
                                            const std::string& path) {
  const UniqueFd fd(open(top.c_str(), O_PATH | O_CLOEXEC));
  return OpenResolving(fd.get(), path, O_DIRECTORY,
                       RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS);
}

}  // namespace

absl::Status RestoreImpliedDirectories(const std::vector<std::string>& layers,
                                       const std::string& root) {
  std::vector<std::set<std::string>> implied;
  std::set<std::string> all;
  for (const std::string& layer : layers) {
    std::string list(kMaxImpliedBytes, '\0');
    list.resize(std::max<ssize_t>(0, getxattr(layer.c_str(), kImpliedAttribute,
                                              list.data(), list.size())));
    implied.push_back(
        absl::StrSplit(list, absl::ByChar('\0'), absl::SkipEmpty()));
    all.insert(implied.back().begin(), implied.back().end());
  }
  for (const std::string& path : all) {
    const auto merged = OpenDirectoryBelow(root, path);
    // A higher layer may have removed or replaced it.
    for (size_t i = layers.size(); merged.ok() && i-- > 0;) {
      if (implied[i].contains(path)) continue;
      const auto given = OpenDirectoryBelow(layers[i], path);
      if (absl::IsNotFound(given.status())) continue;
      struct stat info;
      if (given.ok() && (fstat(given->get(), &info) != 0 ||
                         fchown(merged->get(), info.st_uid, info.st_gid) != 0 ||
                         fchmod(merged->get(), info.st_mode & ALLPERMS) != 0))
        return ErrnoStatus(errno, "cannot set the mode of /" + path);
      break;
    }
  }
  return absl::OkStatus();
}

}  // namespace quorate::prod
