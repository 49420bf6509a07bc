#include "prod/cmd/framework_host/work_dir.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "prod/platform/disk/disk.h"

namespace quorate::prod {

absl::StatusOr<std::unique_ptr<io::FileLock>> LockWorkDir(
    io::Disk& disk, const std::string& work_dir) {
  if (absl::Status made = MakeStateDirectory(work_dir); !made.ok()) {
    return absl::InvalidArgumentError(made.message());
  }
  auto lock = disk.Lock(absl::StrCat(work_dir, "/lock"));
  if (!absl::IsFailedPrecondition(lock.status())) return lock;
  return absl::FailedPreconditionError(
      "another process uses this directory; stop it first");
}

absl::Status WriteAddress(io::Disk& disk, const std::string& work_dir,
                          const io::Endpoint& bind) {
  const io::Endpoint address{bind.ip == "0.0.0.0" ? "127.0.0.1" : bind.ip,
                             bind.port};
  // An instance must be able to restart on a full disk.
  const absl::StatusOr<io::Endpoint> written = ReadAddress(disk, work_dir);
  if (written.ok() && *written == address) return absl::OkStatus();
  return disk.WriteFileDurably(absl::StrCat(work_dir, "/address"),
                               absl::StrCat(address.ToString(), "\n"));
}

absl::StatusOr<io::Endpoint> ReadAddress(io::Disk& disk,
                                         const std::string& work_dir) {
  ASSIGN_OR_RETURN(const auto text,
                   disk.ReadFile(absl::StrCat(work_dir, "/address")));
  return io::ParseEndpoint(absl::StripAsciiWhitespace(text));
}

}  // namespace quorate::prod
