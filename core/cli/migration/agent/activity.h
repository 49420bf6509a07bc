// Finds out from /proc whether anything still uses an agent's work directory.
// Other agents on the same host do not count.

#ifndef QUORATE_CORE_CLI_MIGRATION_AGENT_ACTIVITY_H_
#define QUORATE_CORE_CLI_MIGRATION_AGENT_ACTIVITY_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "io/disk.h"

namespace quorate::migration {

// FailedPrecondition, with the remedy, if
// * something is mounted in a directory that a switch renames;
// * a process works in or writes to such a directory or to one of `volumes`;
// * a container, Docker's included, has one of the sandboxes mounted; or
// * `may_be_mesos`, and an agent runs that names no other work directory.
//   Mesos' agent holds no lock.
// All paths are real. Only root sees the processes of other users.
absl::Status CheckIdle(io::Disk& disk, const std::string& work_dir,
                       const std::vector<std::string>& volumes,
                       bool may_be_mesos);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_AGENT_ACTIVITY_H_
