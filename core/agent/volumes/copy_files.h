// The copies of named volumes on the agent's disk. All functions block.
//
//   WORK_DIR/volumes/named/ID/data            what tasks mount
//   WORK_DIR/volumes/named/ID/REVISION.STATE  the name and the owner
//
// A change of state renames the second file, which works on a full disk.

#ifndef QUORATE_CORE_AGENT_VOLUMES_COPY_FILES_H_
#define QUORATE_CORE_AGENT_VOLUMES_COPY_FILES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/protocol/volumes/messages.pb.h"
#include "io/disk.h"

namespace quorate::agent {

// Leaves out the directories whose creation has not been completed. Those that
// the disk has failed to read are left out too, and added to `unread`.
absl::StatusOr<std::vector<volumes::Copy>> ReadCopies(
    io::Disk& disk, const std::string& work_dir,
    std::vector<std::string>* unread = nullptr);

// Durably stores `copy`, and creates its directories if it is new.
absl::Status WriteCopy(io::Disk& disk, const std::string& work_dir,
                       const volumes::Copy& copy);

absl::Status RemoveCopy(io::Disk& disk, const std::string& work_dir,
                        const std::string& id);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_COPY_FILES_H_
