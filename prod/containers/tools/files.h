// File and account operations for code that runs as root next to files that a
// task controls.

#ifndef QUORATE_PROD_CONTAINERS_TOOLS_FILES_H_
#define QUORATE_PROD_CONTAINERS_TOOLS_FILES_H_

#include <sys/types.h>

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/container_runtime.h"
#include "io/sandbox_path.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

// NotFound if the host has no such user.
absl::StatusOr<io::UserIds> FindUser(const std::string& name);
// As FindUser, but absent if `name` is empty or names this process's user.
absl::StatusOr<std::optional<io::UserIds>> FindOtherUser(
    const std::string& name);

// openat2(2) with the flags `resolve`.
absl::StatusOr<UniqueFd> OpenResolving(int directory, const std::string& path,
                                       int flags, uint64_t resolve,
                                       mode_t mode = 0);
// Opens `path` below `directory`, and refuses symbolic links.
absl::StatusOr<UniqueFd> OpenBeneath(int directory, const std::string& path,
                                     int flags, mode_t mode = 0);
absl::StatusOr<UniqueFd> OpenInSandbox(const io::SandboxPath& path, int flags);

// Opens a directory as OpenBeneath does. Missing components are created, for
// `owner` if there is one.
absl::StatusOr<UniqueFd> MakeDirectoriesBeneath(
    int directory, absl::string_view path,
    const std::optional<io::UserIds>& owner = std::nullopt);

// Creates the parents too. The directory itself gets mode 0700.
absl::Status MakePrivateDirectory(const std::string& path);

// Copies the content, the owner and the mode of `from` with `cp -a`. Blocks.
absl::Status CopyDirectory(const std::string& from, const std::string& to);

// Creates or replaces a file with exactly this mode, whatever the umask.
absl::Status WriteFileWithMode(const std::string& path,
                               absl::string_view content, mode_t mode);

absl::Status WriteAll(int fd, absl::string_view bytes);
// From the current offset, at most `limit` bytes.
absl::StatusOr<std::string> ReadAll(int fd, size_t limit);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_TOOLS_FILES_H_
