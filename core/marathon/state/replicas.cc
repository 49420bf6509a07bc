#include "core/marathon/state/replicas.h"

#include <algorithm>
#include <optional>

#include "core/definitions/spec/encoding.h"

namespace quorate::marathon {

const Instance* PrimaryOf(const InstanceSet& instances) {
  std::optional<io::WallTime> latest;
  for (const auto& [id, instance] : instances.all())
    latest = std::max(latest, instance.tasks.front().promoted_at);
  const Instance* reporting = nullptr;
  const Instance* silent = nullptr;
  for (const auto& [id, instance] : instances.all()) {
    const Task& task = instance.tasks.front();
    if (!task.promoted_at || !task.check || !task.check->passed() ||
        instance.address_reused)
      continue;
    if (task.condition != Condition::kRunning ||
        instance.suspicion != Suspicion::kNone) {
      if (task.promoted_at == latest) silent = &instance;
    } else if (reporting == nullptr ||
               task.promoted_at > reporting->tasks.front().promoted_at) {
      reporting = &instance;
    }
  }
  return reporting != nullptr ? reporting : silent;
}

bool RoutesToPrimary(const InstanceSet& instances) {
  return !instances.all().empty() &&
         std::ranges::all_of(instances.all(), [](const auto& each) {
           return HasPrimaryCheck(*each.second.spec);
         });
}

bool IsDependable(const Instance& instance) {
  return instance.availability() == Availability::kAvailable &&
         !instance.move_requested && !instance.paused;
}

int CountDependable(const InstanceSet& instances) {
  return static_cast<int>(std::ranges::count_if(
      instances.all(),
      [](const auto& each) { return IsDependable(each.second); }));
}

const Instance* InstanceAt(const InstanceSet& instances, int index) {
  const Instance* found = nullptr;
  for (const auto& [id, instance] : instances.all()) {
    if (instance.index == index &&
        (found == nullptr || found->inactive || found->decommissioned))
      found = &instance;
  }
  return found;
}

}  // namespace quorate::marathon
