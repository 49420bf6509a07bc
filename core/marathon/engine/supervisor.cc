#include "core/marathon/engine/supervisor.h"

#include <memory>

#include "core/marathon/engine/definitions.h"

namespace quorate::marathon {

void Supervisor::Settle() {
  while (!context_.touched.empty()) {
    const auto id = context_.touched.extract(context_.touched.begin());
    if (Workload* workload = context_.state.FindWorkload(id.value())) {
      Evaluate(*workload);
    }
  }
}

void Supervisor::Evaluate(Workload& workload) {
  State& state = context_.state;
  // After a cancelled deployment, the catalog's definition applies at once.
  if (workload.deployment_id.empty()) {
    Activate(context_, workload, state.catalog.FindSpec(workload.id));
  }
  const Mode mode = workload.replacing ? Mode::kReplace : Mode::kMaintain;
  for (Instance* victim :
       ChooseKills(workload.instances, workload.active.get(), mode)) {
    tracker_.Decommission(*victim);
  }
  reservations_.Evaluate(workload);
  UpdateQueue(workload, mode);
  if (!workload.deployment_id.empty()) return deployer_.OnEvaluated(workload);
  if (!workload.active && workload.instances.all().empty()) {
    context_.journal.Delete(workload);
    state.workloads.erase(state.workloads.find(workload.id));
  }
}

void Supervisor::UpdateQueue(Workload& workload, Mode mode) {
  delays_.erase(workload.id);
  const int count = workload.active ? LaunchesNeeded(workload.instances,
                                                     *workload.active, mode)
                                    : 0;
  if (count == 0) {
    workload.queue.reset();
    return launcher_.Withdraw(workload);
  }
  if (!workload.queue) {
    workload.queue = std::make_unique<QueueEntry>();
    workload.queue->since = context_.clock.WallNow();
  }
  workload.queue->count = count;
  const io::Duration delay = workload.backoff.TimeLeft(context_.clock.Now());
  if (!workload.suspended && delay == io::Duration::zero()) {
    return launcher_.Want(workload);
  }
  launcher_.Withdraw(workload);
  if (workload.suspended) return;
  delays_[workload.id] = context_.clock.RunAfter(
      delay, [this, &workload] { context_.Touch(workload); });
}

}  // namespace quorate::marathon
