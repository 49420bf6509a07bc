// The next step of a migration, or of its way back.
//
// Nothing records the steps that were taken: the next one follows from the
// export and from the two clusters as they are now. A step that failed or was
// interrupted is therefore proposed again. A step that is safe only after
// another has taken effect is not proposed until the clusters show that.

#ifndef QUORATE_CORE_CLI_MIGRATION_PROGRESS_NEXT_STEP_H_
#define QUORATE_CORE_CLI_MIGRATION_PROGRESS_NEXT_STEP_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/cli/migration/progress/cluster_index.h"
#include "core/cli/migration/progress/commands.h"

namespace quorate::migration {

struct NextStep {
  std::string description;  // Holds users' text.
  // Each command needs the success of the one before. An empty list means
  // "wait".
  std::vector<std::string> commands = {};
  // The host on which the commands run. Empty for the operator's machine.
  std::string host = {};
  bool done = false;
  // These come first, and run on `check_host`. They fail if a later step would
  // be refused or unsafe.
  std::vector<std::string> checks = {};
  std::string check_host = {};
};

struct StepOptions {
  // Only this host moves. It is in the export or in the old cluster.
  std::optional<std::string> host;
  // Apps whose counts the operator sets by hand.
  std::set<std::string> skipped;
};

NextStep StepForward(const Migration& migration, const Commands& commands,
                     const StepOptions& options);
NextStep StepBack(const Migration& migration, const Commands& commands,
                  const StepOptions& options);
// The same while the new cluster cannot be read, so `migration.current` is
// empty. Its tasks end with their agents, instead of moving first.
NextStep StepBackWithoutQuorate(const Migration& migration,
                                const Commands& commands,
                                const StepOptions& options);

// ---- For both directions ----

// The ids of the apps that all three states have, and that are not skipped.
std::vector<std::string> MovingApps(const Migration& migration,
                                    const StepOptions& options);
// True if `from` has an enabled job, or either side an unfinished switch.
bool HasJobsToSwitch(const ClusterIndex& from, const ClusterIndex& to);
// The host's maintenance window, with only its machine.
std::optional<client::Window> WindowOf(const ClusterIndex& cluster,
                                       const std::string& host);
// `time` is in seconds since 1970.
bool IsInProgress(const client::Window& window, double time);
// True if a window of the maintenance schedule has begun for the host.
bool IsInMaintenance(const ClusterIndex& cluster, const std::string& host);
// True if the move has taken the host out of the old cluster, and the new one
// does not have it.
bool IsBetweenClusters(const Migration& migration, const std::string& host);
// "a, b, c and 7 more".
std::string ListSome(const std::vector<std::string>& items);

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_PROGRESS_NEXT_STEP_H_
