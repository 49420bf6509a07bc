// Keeps the uploaded files that a Compose service may change.
//
// The containers of one replica on a host continue the same copy of an upload,
// so a change outlasts a restart, a reboot and an upgrade that keeps the
// upload. Each copy has a record beside it, with its first content's digest and
// its path in the container. A changed copy stays however long its replica is
// stopped. It expires a week after the replica has run on this host without it.
//
// Two definitions never write to one copy, and a start-first upgrade cannot
// wait for it. The later container gets a private copy, which replaces the
// replica's when the earlier container has ended. It then gets that container's
// last changes. If both have written, the earlier copy is left behind instead.
//
// The functions that take a disk block.

#ifndef QUORATE_CORE_AGENT_VOLUMES_WRITTEN_FILES_H_
#define QUORATE_CORE_AGENT_VOLUMES_WRITTEN_FILES_H_

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/volumes/volume_plan.h"
#include "io/disk.h"

namespace quorate::agent {

// Below the work directory. It has a directory for each copy.
inline constexpr char kWrittenDirectory[] = "/provisioner/written";

// The names of the directories that the container may use. There are none if
// its files end with it.
std::vector<std::string> WrittenDirectoriesOf(const ContainerConfig& config);

// The container that gets copies.
struct FileWriter {
  static FileWriter Of(const ContainerConfig& config, const std::string& root);

  std::string root;
  std::string framework_id;
  std::string task_id;
  std::string replica;  // Empty if the container's files end with it.
  std::string definition;
  // The names of the directories that the agent's containers may use.
  std::set<std::string> in_use = {};
};

struct WritableFile {
  const VolumePlan& upload;
  const std::string& content;
  std::function<absl::Status(const std::string& path)> make_directory;
  std::function<absl::Status(const std::string& path)> set_access;
};

// Hands the copy to the task, and returns its path. If there is none yet, it
// creates one.
absl::StatusOr<std::string> ProvideWritableFile(io::Disk& disk,
                                                const FileWriter& writer,
                                                const WritableFile& file);

// Returns the container's own paths of the changed copies in the directories
// `names` of `root`.
absl::StatusOr<std::vector<std::string>> FindWrittenFiles(
    io::Disk& disk, const std::string& root,
    const std::vector<std::string>& names);

// The same for the copies in `root` that the task was the last to get.
absl::StatusOr<std::vector<std::string>> FindFilesLeftBy(
    io::Disk& disk, const std::string& root, const std::string& framework_id,
    const std::string& task_id);

// Promotes the private copies whose predecessors have ended. Removes the
// directories in `root` that are unused, and unchanged or expired.
absl::Status SweepWrittenFiles(io::Disk& disk, const std::string& root,
                               const std::set<std::string>& in_use,
                               io::WallTime now);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_WRITTEN_FILES_H_
