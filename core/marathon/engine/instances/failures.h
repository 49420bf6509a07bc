// What the end of a task means for its app or pod: the last failure, the
// back-off delay, QUORATE_MAX_FAILURES, and the verdict on a deployment.

#ifndef QUORATE_CORE_MARATHON_ENGINE_INSTANCES_FAILURES_H_
#define QUORATE_CORE_MARATHON_ENGINE_INSTANCES_FAILURES_H_

#include "core/marathon/engine/context/context.h"
#include "core/marathon/state/workload.h"

namespace quorate::marathon {

// The ways in which a task can end without Marathon's having asked for it.
enum class Ending {
  kFinished,   // Delays the next launch and ends a series of failures.
  kCrashed,    // Delays the next launch and counts as a failure.
  kUnhealthy,  // Counts as a failure.
  kRefused,    // The master or the agent dropped it; delays the next launch.
  kLost,       // Its agent or its offer went away; only recorded.
};

// Only a task of a configuration that is being launched affects launches.
void RecordEnding(Context& context, const Instance& instance, const Task& task,
                  Ending ending, Condition condition, const std::string& cause);

// The process of a task has exited, or a hook has failed, and the agent tries
// again. That delays no launch, but counts in a verification.
void RecordSetback(Context& context, const Instance& instance, Ending ending);

// A health check has failed. A new replica is left running, but fails its
// upgrade if it has used up its retries without ever passing.
void RecordFailedCheck(Context& context, const Instance& instance);

// The failed launch that the running verified deployment has blamed on its
// agent, which further launches then avoid. Null if there is none.
const TaskFailure* ExcusedFailure(const Workload& workload);

// Launches nothing until Resume.
void Suspend(Context& context, Workload& workload);
// Forgets the delay and the failures, and ends a suspension.
void Resume(Context& context, Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_INSTANCES_FAILURES_H_
