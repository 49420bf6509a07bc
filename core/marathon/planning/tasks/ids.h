// The ids of instances, tasks and executors, in Marathon's formats.

#ifndef QUORATE_CORE_MARATHON_PLANNING_TASKS_IDS_H_
#define QUORATE_CORE_MARATHON_PLANNING_TASKS_IDS_H_

#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "core/marathon/state/reservation.h"

namespace quorate::marathon {

// "shop_db.instance-<uuid>" for "/shop/db".
std::string InstanceId(absl::string_view spec_id, absl::string_view uuid);

// "<instance id>._app.<incarnation>" for an app, whose `container` is empty,
// and "<instance id>.<container>.<incarnation>" for a pod.
std::string TaskId(absl::string_view instance_id, absl::string_view container,
                   int incarnation = 1);

// The id of the latest task on `reservation`; for a pod, of its first
// container.
std::string LastTaskIdOf(const Reservation& reservation);

// "instance-shop_db.<uuid>".
std::string PodExecutorId(absl::string_view instance_id);

struct TaskIdParts {
  std::string spec_id;
  std::string instance_id;
  int incarnation = 0;  // 0 if the id does not end in a number.
};

// No value if `task_id` was not made by TaskId.
std::optional<TaskIdParts> ParseTaskId(absl::string_view task_id);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_TASKS_IDS_H_
