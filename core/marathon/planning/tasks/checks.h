// The health checks and checks that the executor runs.

#ifndef QUORATE_CORE_MARATHON_PLANNING_TASKS_CHECKS_H_
#define QUORATE_CORE_MARATHON_PLANNING_TASKS_CHECKS_H_

#include <vector>

#include "core/definitions/spec/parts.h"
#include "core/marathon/state/ports.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {

// Sets task->health_check from those of `checks` that run on the executor, if
// there are any. A Mesos task has only one health check, so several COMMAND
// checks become one command that runs them all, with the first one's timing.
void SetHealthCheck(const std::vector<HealthCheckSpec>& checks,
                    const std::vector<BoundPort>& ports,
                    mesos::v1::TaskInfo* task);

void SetCheck(const HealthCheckSpec& check, const std::vector<BoundPort>& ports,
              mesos::v1::TaskInfo* task);

// The index in `checks` that is the task's Mesos health check, and those of the
// COMMAND checks that are merged into it. A status update reports on them all.
std::vector<int> ChecksOnExecutor(const std::vector<HealthCheckSpec>& checks);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_TASKS_CHECKS_H_
