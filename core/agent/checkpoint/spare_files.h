// Empty files with reserved space, which let the agent replace its checkpoints
// on a disk without free bytes or inodes. A spare file is renamed into place:
// if it were deleted, the task that fills the disk could take its space first.

#ifndef QUORATE_CORE_AGENT_CHECKPOINT_SPARE_FILES_H_
#define QUORATE_CORE_AGENT_CHECKPOINT_SPARE_FILES_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "io/disk.h"

namespace quorate::agent {

class SpareFiles {
 public:
  // `disk` outlives the object, and no other process uses `directory`.
  SpareFiles(io::Disk& disk, std::string directory);

  // Creates as many of the missing files as there is space for.
  absl::Status Refill();

  // Like io::Disk::WriteFileDurably, but uses a spare file on a full disk.
  absl::Status WriteDurably(const std::string& path, absl::string_view content);

  // Deletes one file, for a write that needs free space, such as that of a new
  // directory. Returns false if the rest is needed for WriteDurably.
  bool ReleaseOne();

 private:
  std::string PathOf(int number) const;
  absl::Status Create(int number);
  absl::Status Use(int number, const std::string& path,
                   absl::string_view content);

  io::Disk& disk_;
  const std::string directory_;
  bool is_complete_ = false;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_SPARE_FILES_H_
