// Follows the restarts that an agent makes within a task.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RESTARTS_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RESTARTS_H_

#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/protocol/api/mesos.pb.h"

namespace quorate::marathon {

// Copies the report in `status` to the instance's task, and forgets the checks
// of a process that has ended. Returns true if anything has changed.
bool ApplyProcessReport(const mesos::v1::TaskStatus& status, Instance& instance,
                        io::WallTime now);

// Adds a new restart or a failed hook to the history, and lets a deployment
// judge it. `status` has been applied to a process that was `before`.
void RecordProcessChange(Context& context, const mesos::v1::TaskStatus& status,
                         const Instance& instance, const TaskProcess& before);

// Sends the definition's restart policy if the agent has reported another.
void SendRestartRule(CallQueue& calls, const Instance& instance);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_RESTARTS_H_
