// Files that the user names, perhaps relative to the working directory.

#ifndef QUORATE_CORE_CLI_COMMANDS_USER_PATHS_H_
#define QUORATE_CORE_CLI_COMMANDS_USER_PATHS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "io/local_host.h"

namespace quorate::cli::commands {

// Unlike LocalHost::AbsolutePath, this keeps "..", which may follow a link. It
// is empty, and so names no file, if the working directory is gone.
std::string FromRoot(io::LocalHost& host, const std::string& path);
// All before the last slash, or "/" if that is the first character.
std::string DirectoryOf(const std::string& path);
// The cause in an error of io::Disk, without the call and the absolute path.
std::string ReasonOf(const absl::Status& error);

absl::StatusOr<std::string> PathOfThisProgram(io::LocalHost& host);
absl::StatusOr<std::string> ReadSecretFile(io::LocalHost& host,
                                           const std::string& path);
// As auth::ClientAuthorization, with the variables and files of `host`.
absl::StatusOr<std::string> ClientAuthorization(
    io::LocalHost& host, const std::optional<std::string>& flag);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_USER_PATHS_H_
