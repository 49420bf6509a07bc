// Keeps the uploaded files that a Compose service may change.
//
// All containers of one replica and definition on a host mount the same copies,
// so a change outlasts a restart and a reboot. Each copy has a record beside
// it, with its first content's digest and its path in the container. Changed
// copies stay for at least a week after their last container has ended.
//
// The functions that take a disk block.

#ifndef QUORATE_CORE_AGENT_VOLUMES_WRITTEN_FILES_H_
#define QUORATE_CORE_AGENT_VOLUMES_WRITTEN_FILES_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "io/disk.h"

namespace quorate::agent {

struct ContainerConfig;

// Below the work directory. It has a directory for each replica and definition.
inline constexpr char kWrittenDirectory[] = "/provisioner/written";

// The name of that directory, or "" for a container whose files end with it.
std::string WrittenDirectoryOf(const ContainerConfig& config);

struct WritableFile {
  std::string directory;  // It must exist.
  std::string name;
  std::string content;
  std::string target;  // The path in the container.
  std::string framework_id;
  std::string task_id;
};

// Hands the copy to the task. If there is none yet, it creates one, and calls
// `set_access` with its path.
absl::Status ProvideWritableFile(
    io::Disk& disk, const WritableFile& file,
    const std::function<absl::Status(const std::string&)>& set_access);

// Returns the container's own paths of the changed copies in `directory`.
absl::StatusOr<std::vector<std::string>> FindWrittenFiles(
    io::Disk& disk, const std::string& directory);

// The same for the copies in `root` that the task was the last to get.
absl::StatusOr<std::vector<std::string>> FindFilesLeftBy(
    io::Disk& disk, const std::string& root, const std::string& framework_id,
    const std::string& task_id);

// Removes the directories in `root` that are unused, and unchanged or expired.
absl::Status SweepWrittenFiles(io::Disk& disk, const std::string& root,
                               const std::set<std::string>& in_use,
                               io::WallTime now);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_WRITTEN_FILES_H_
