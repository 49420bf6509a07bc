// A path in a directory that a task controls.

#ifndef QUORATE_IO_SANDBOX_PATH_H_
#define QUORATE_IO_SANDBOX_PATH_H_

#include <string>

namespace quorate::io {

// A task can replace anything below `root` with a symbolic link at any time, so
// backends follow no link in `relative`.
struct SandboxPath {
  std::string root;      // The sandbox of an executor. Trusted.
  std::string relative;  // Without "..". Empty for `root` itself.

  std::string ToString() const {
    return relative.empty() ? root : root + "/" + relative;
  }
  SandboxPath Child(const std::string& path) const {
    if (path.empty()) return *this;
    return {root, relative.empty() ? path : relative + "/" + path};
  }
};

}  // namespace quorate::io

#endif  // QUORATE_IO_SANDBOX_PATH_H_
