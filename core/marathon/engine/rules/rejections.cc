#include "core/marathon/engine/rules/rejections.h"

#include <utility>

#include "core/protocol/client/causes.h"

namespace quorate::marathon {

void RejectDefinition(Context& context, Workload& workload,
                      std::string reason) {
  workload.rejection = std::move(reason);
  context.Touch(workload);
}

void RejectForLackOfRoom(Context& context, Workload& workload,
                         std::string reason) {
  workload.rejection_code = client::kNoRoomCode;
  RejectDefinition(context, workload, std::move(reason));
}

void RejectDefinition(Context& context, const Instance& instance,
                      const Task& task, std::string reason) {
  Workload& workload = context.state.WorkloadOf(instance);
  workload.culprit = {.task_id = task.id, .agent_id = instance.agent->id};
  RejectDefinition(context, workload, std::move(reason));
}

}  // namespace quorate::marathon
