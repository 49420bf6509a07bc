// Keeps the agent out of a work directory that is not its own. Mesos uses the
// same file names in other formats, and its sandboxes may have volumes mounted
// in them. Installing Quorate replaces Mesos' programs, so the next restart of
// the old service would otherwise lead there.

#ifndef QUORATE_CORE_PROTOCOL_WORK_DIR_WORK_DIR_H_
#define QUORATE_CORE_PROTOCOL_WORK_DIR_WORK_DIR_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/disk.h"

namespace quorate::agent {

// Each exists in the work directory only while a migration is unfinished. It is
// Quorate's `meta` on its way in or out.
inline constexpr char kIncomingMeta[] = "/meta.incoming";
inline constexpr char kOutgoingMeta[] = "/meta.outgoing";

// Does not follow a symlink in the last component.
absl::StatusOr<bool> Exists(io::Disk& disk, const std::string& path);

// True if a Mesos agent has written to `meta`, and Quorate's has not.
absl::StatusOr<bool> IsMesosMeta(io::Disk& disk, const std::string& meta);

// FailedPrecondition, with the remedy, if `work_dir` belongs to Mesos, is in
// the middle of a migration, or is that of an agent that was marked as gone.
// Only reads.
absl::Status CheckWorkDir(io::Disk& disk, const std::string& work_dir);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_PROTOCOL_WORK_DIR_WORK_DIR_H_
