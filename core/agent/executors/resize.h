// Adapts the container of an executor to the tasks that it runs.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_RESIZE_H_
#define QUORATE_CORE_AGENT_EXECUTORS_RESIZE_H_

#include "core/agent/containerizer/containerizer.h"
#include "core/agent/state/model.h"

namespace quorate::agent {

// Sets the container's limits to those of the executor and its live tasks, and
// unlinks the persistent volumes that none of them uses any more. Does nothing
// before the executor is launched, or for a command executor.
void ResizeContainer(Containerizer& containerizer, const Executor& executor);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_RESIZE_H_
