// Notes on a workload that its new definition has failed. The deployer acts on
// the note when the workload is next evaluated.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_REJECTIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_REJECTIONS_H_

#include <string>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/state/workload.h"

namespace quorate::marathon {

// Fails the deployment that verifies `workload`, at the end of this turn.
void RejectDefinition(Context& context, Workload& workload, std::string reason);
// Fails it because no agent has room for the definition.
void RejectForLackOfRoom(Context& context, Workload& workload,
                         std::string reason);
// Fails the deployment for a fault that the output of `task` may explain.
void RejectDefinition(Context& context, const Instance& instance,
                      const Task& task, std::string reason);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_REJECTIONS_H_
