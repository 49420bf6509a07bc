// The file of `mesos backup`. It has the format of
// core/coordination/store/backup_file.h, with one key for each part. A part is
// the answer of that server to GET /quorate/backup.

#ifndef QUORATE_CORE_COORDINATION_BACKUP_CLUSTER_BACKUP_H_
#define QUORATE_CORE_COORDINATION_BACKUP_CLUSTER_BACKUP_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/coordination/store/store.h"

namespace quorate::backup {

inline constexpr char kBackupRoute[] = "/quorate/backup";
inline constexpr char kMastersPart[] = "the masters";
// The keys of the registry's records problems::BackupSchedule. The name of a
// host follows the prefix.
inline constexpr char kClusterSchedule[] = "cluster-backup";
inline constexpr char kHostSchedulePrefix[] = "backup-schedule/";

// The keys are kMastersPart and the names of frameworks.
using Parts = store::State;

// Both verify every part, and have the errors of store::DecodeBackup.
absl::StatusOr<std::string> EncodeCluster(const Parts& parts);
absl::StatusOr<Parts> DecodeCluster(absl::string_view bytes);

// Reads the state of `framework` from its own backup or from a cluster's.
absl::StatusOr<store::State> DecodeFramework(const std::string& framework,
                                             absl::string_view bytes);

}  // namespace quorate::backup

#endif  // QUORATE_CORE_COORDINATION_BACKUP_CLUSTER_BACKUP_H_
