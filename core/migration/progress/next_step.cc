#include "core/migration/progress/next_step.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/client/maintenance.h"
#include "core/migration/jobs/switch_plan.h"

namespace quorate::migration {

std::vector<std::string> MovingApps(const Migration& migration,
                                    const StepOptions& options) {
  std::vector<std::string> ids;
  for (const auto& [id, app] : migration.file.apps) {
    if (migration.old.apps.contains(id) &&
        migration.current.apps.contains(id) && !options.skipped.contains(id)) {
      ids.push_back(id);
    }
  }
  return ids;
}

bool HasJobsToSwitch(const ClusterIndex& from, const ClusterIndex& to) {
  return !from.cluster.chronos.is_null() && !to.cluster.chronos.is_null() &&
         (std::ranges::any_of(from.cluster.jobs, IsEnabled) ||
          std::ranges::any_of(from.cluster.jobs, IsMarked) ||
          std::ranges::any_of(to.cluster.jobs, IsMarked));
}

bool IsInMaintenance(const ClusterIndex& cluster, const std::string& host) {
  const auto is_host = [&](const client::Machine& machine) {
    return absl::EqualsIgnoreCase(machine.hostname, host);
  };
  return std::ranges::any_of(
      client::AllAs<client::Window>(cluster.cluster.windows),
      [&](const auto& window) {
        const double age =
            cluster.cluster.time * 1e9 - static_cast<double>(window.start_ns);
        // The master keeps a window that is over.
        return age >= 0 &&
               (!window.duration_ns ||
                age < static_cast<double>(*window.duration_ns)) &&
               std::ranges::any_of(window.machines, is_host);
      });
}

bool IsBetweenClusters(const Migration& migration, const std::string& host) {
  return migration.old.down_machines.contains(host) &&
         !migration.file.down_machines.contains(host) &&
         !migration.current.Serves(host);
}

std::string ListSome(const std::vector<std::string>& items) {
  constexpr size_t kShown = 5;
  if (items.size() <= kShown) return absl::StrJoin(items, ", ");
  return absl::StrCat(
      absl::StrJoin(items.begin(), items.begin() + kShown, ", "), " and ",
      items.size() - kShown, " more");
}

}  // namespace quorate::migration
