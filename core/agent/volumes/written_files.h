// Finds the uploaded files that a container has changed. Each writable file has
// a record beside it, with its first content's digest and its path in the
// container. The functions block.

#ifndef QUORATE_CORE_AGENT_VOLUMES_WRITTEN_FILES_H_
#define QUORATE_CORE_AGENT_VOLUMES_WRITTEN_FILES_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "io/disk.h"

namespace quorate::agent {

// Below the work directory. It has a directory for each container.
inline constexpr char kUploadsDirectory[] = "/provisioner/files";

// `path` is the copy on the host.
absl::Status RecordWritableFile(io::Disk& disk, const std::string& path,
                                const std::string& content,
                                const std::string& target);

// Takes the directory of one container, and returns the container's own paths.
absl::StatusOr<std::vector<std::string>> FindWrittenFiles(
    io::Disk& disk, const std::string& directory);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_WRITTEN_FILES_H_
