#include "prod/cmd/mesos/tools/host_cleanup.h"

#include <cerrno>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "prod/containers/containers.h"
#include "prod/containers/permissions/modes.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

// prod/containers/records.h describes the files. A record of the first release
// names no owner, and a crash can leave a file without a record.
bool IsFileOf(const std::string& owner, absl::string_view path) {
  if (absl::StrContains(path, absl::StrCat("/", owner, ".cgroups")))
    return true;
  absl::ConsumeSuffix(&path, "~");
  if (!absl::ConsumeSuffix(&path, ".container") &&
      !absl::ConsumeSuffix(&path, ".exit")) {
    return false;
  }
  const auto record = ReadSmallFile(absl::StrCat(path, ".container"));
  if (!record.ok()) return absl::IsNotFound(record.status());
  return !absl::StrContains(*record, "\nowner ") ||
         absl::StrContains(*record, absl::StrCat("\nowner ", owner, "\n"));
}

}  // namespace

absl::Status RemoveContainerFiles(const std::string& work_dir,
                                  const std::string& runtime_dir,
                                  std::vector<std::string>& report) {
  PosixDisk disk;
  const std::string directory = runtime_dir + "/containers";
  const auto names = disk.List(directory);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  if (!names.ok()) return names.status();
  ASSIGN_OR_RETURN(const std::string owner, OwnerOfDirectory(work_dir));
  for (const std::string& name : *names) {
    const std::string path = absl::StrCat(directory, "/", name);
    const auto info = disk.Stat(path);
    if (absl::IsNotFound(info.status())) continue;
    if (!info.ok()) return info.status();
    if (info->type == io::FileInfo::Type::kDirectory) continue;
    if (IsFileOf(owner, path)) {
      RETURN_IF_ERROR(disk.Remove(path));
    } else {
      report.push_back(absl::StrCat(
          "warning: Mesos does not start beside ", path,
          ", which belongs to another agent; remove it, or give Mesos another "
          "--runtime_dir"));
    }
  }
  return absl::OkStatus();
}

absl::Status ReopenVolumes(const std::vector<std::string>& directories) {
  for (const std::string& path : directories) {
    struct stat info;
    if (stat(path.c_str(), &info) == 0 && IsMarkedClosed(info.st_mode) &&
        chmod(path.c_str(), Reopened(info.st_mode)) != 0) {
      return ErrnoStatus(errno, "chmod " + path);
    }
  }
  return absl::OkStatus();
}

}  // namespace quorate::prod
