// Applies a Mesos status update to an instance.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_STATUS_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_STATUS_H_

#include <cstddef>
#include <vector>

#include "core/marathon/state/instance.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {

Condition ConditionOf(mesos::v1::TaskState state);

struct StatusEffect {
  // The task's condition, addresses or check result changed.
  bool task_changed = false;
  // The executor's health checks whose `alive` has changed.
  std::vector<int> changed_checks;
  // The executor's health checks that have reported one more failure.
  std::vector<int> failed_checks;
};

// Requires that instance.tasks[task] has not ended. Applying an update a second
// time changes nothing, except that it may count a health check's failure
// again.
StatusEffect ApplyStatus(const mesos::v1::TaskStatus& status,
                         Instance& instance, size_t task, io::WallTime now);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_STATUS_H_
