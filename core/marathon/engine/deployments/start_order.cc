#include "core/marathon/engine/deployments/start_order.h"

#include <algorithm>

#include "core/marathon/spec/modes.h"

namespace quorate::marathon {
namespace {

bool HasStartedNewInstance(const Workload& workload) {
  return std::ranges::any_of(workload.instances.all(), [&](const auto& entry) {
    const TaskProcess& process = entry.second.tasks.front().process;
    return workload.instances.IsCurrent(entry.second) &&
           entry.second.condition() == Condition::kRunning &&
           (process.is_up() || process.restarts > 0);
  });
}

}  // namespace

std::string UnstartedDependency(const State& state, const Workload& workload) {
  // Once it has begun, a crash of the dependency does not hold it up again.
  if (!workload.deploying || !workload.active ||
      workload.instances.Live(Config::kCurrent) > 0)
    return "";
  for (const std::string& id : StartOnlyDependencies(*workload.active)) {
    const Workload* other = state.FindWorkload(id);
    if (other != nullptr && other->deploying &&
        other->deployment_id == workload.deployment_id &&
        !HasStartedNewInstance(*other))
      return id;
  }
  return "";
}

}  // namespace quorate::marathon
