#include "core/cli/migration/progress/next_step.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/migration/jobs/switch_plan.h"
#include "core/protocol/client/maintenance.h"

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

std::optional<client::Window> WindowOf(const ClusterIndex& cluster,
                                       const std::string& host) {
  for (auto& window : client::AllAs<client::Window>(cluster.cluster.windows)) {
    std::erase_if(window.machines, [&](const client::Machine& machine) {
      return !cluster.IsMachineOf(machine, host);
    });
    if (!window.machines.empty()) return window;
  }
  return std::nullopt;
}

bool IsInProgress(const client::Window& window, double time) {
  const double age = time * 1e9 - static_cast<double>(window.start_ns);
  // The master keeps a window that is over.
  return age >= 0 && (!window.duration_ns ||
                      age < static_cast<double>(*window.duration_ns));
}

bool IsInMaintenance(const ClusterIndex& cluster, const std::string& host) {
  const std::optional<client::Window> window = WindowOf(cluster, host);
  return window && IsInProgress(*window, cluster.cluster.time);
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
