// Creates the files and directories that volumes mount. The calls block: run
// them on a WorkQueue. An empty `user` stands for the caller's own.

#ifndef QUORATE_IO_VOLUMES_H_
#define QUORATE_IO_VOLUMES_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "io/sandbox_path.h"

namespace quorate::io {

class Volumes {
 public:
  enum class Kind { kDirectory, kFile };

  virtual ~Volumes() = default;

  // Creates `path` and its parents, owned by `user`, unless they exist.
  // FailedPrecondition if one of them is a symbolic link.
  virtual absl::Status MakeInSandbox(const SandboxPath& path, Kind kind,
                                     const std::string& user) = 0;

  // Writes a file that every user of a container can read through a mount, in a
  // directory that only the caller's user can enter. Creates the directory.
  virtual absl::Status WriteSecret(const std::string& directory,
                                   const std::string& name,
                                   absl::string_view content) = 0;

  // Closes the parent of `directory` to other users, who then reach it only
  // through a mount, and gives `directory` to `user` unless that is empty. A
  // backend without owners does nothing.
  virtual absl::Status Protect(const std::string& /*directory*/,
                               const std::string& /*user*/) {
    return absl::OkStatus();
  }

  // Sets the permissions and the owner of `path`, which is not a link and which
  // no other user can reach. A backend without owners does nothing.
  virtual absl::Status SetAccess(const std::string& /*path*/, uint32_t /*mode*/,
                                 uint32_t /*uid*/, uint32_t /*gid*/) {
    return absl::OkStatus();
  }
};

}  // namespace quorate::io

#endif  // QUORATE_IO_VOLUMES_H_
