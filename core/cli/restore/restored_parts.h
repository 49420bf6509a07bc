// What `mesos restore` makes of a backup before it writes the logs.
//
//   ASSIGN_OR_RETURN(parts, PartsToRestore(std::move(parts),
//                                          RestoreKind::kTrial, now, random));

#ifndef QUORATE_CORE_CLI_RESTORE_RESTORED_PARTS_H_
#define QUORATE_CORE_CLI_RESTORE_RESTORED_PARTS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/coordination/backup/cluster_backup.h"
#include "io/clock.h"
#include "io/random.h"

namespace quorate::registry {
class RegistryState;
}  // namespace quorate::registry

namespace quorate::cli {

enum class RestoreKind {
  kAgentsAlive,
  kAgentsLost,
  // A separate cluster beside the original. It has a new id, knows none of the
  // original's hosts, and does nothing until an operator starts it.
  kTrial,
};

// Returns the parts as they are to be written. Only that of the masters is
// required, and parts of unknown names pass unchanged. `repository` is where
// the backup was read, if anywhere; a trial never writes there, nor to the
// repositories that the backup names. DataLoss if a record cannot be decoded.
absl::StatusOr<backup::Parts> PartsToRestore(
    backup::Parts parts, RestoreKind kind, io::WallTime now, io::Random& random,
    const std::string& repository = "");

// Says what becomes of the followed projects after a real restore, if any.
absl::StatusOr<std::vector<std::string>> FollowerLines(
    const backup::Parts& parts);

// Lists the hosts of a backup with their labels, which constraints may ask for.
// Empty for a cluster that was set up by hand.
std::vector<std::string> FormerHostLines(const registry::RegistryState& state);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_RESTORE_RESTORED_PARTS_H_
