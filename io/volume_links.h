// Makes persistent volumes available in sandboxes. The calls block: run them on
// a WorkQueue. An empty `user` stands for the caller's own.

#ifndef QUORATE_IO_VOLUME_LINKS_H_
#define QUORATE_IO_VOLUME_LINKS_H_

#include <string>

#include "absl/status/status.h"
#include "io/sandbox_path.h"

namespace quorate::io {

class VolumeLinks {
 public:
  virtual ~VolumeLinks() = default;

  // Gives `directory`, but not its content, to `user`. NotFound if the machine
  // has no such user.
  virtual absl::Status SetOwner(const std::string& directory,
                                const std::string& user) = 0;

  // Makes `link` a symbolic link to `directory`, and creates its parents for
  // `user`. Replaces a symbolic link; AlreadyExists for any other file.
  virtual absl::Status Link(const SandboxPath& link,
                            const std::string& directory,
                            const std::string& user) = 0;

  // Removes `link` if it is a symbolic link. Does nothing otherwise.
  virtual absl::Status Unlink(const SandboxPath& link) = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_VOLUME_LINKS_H_
