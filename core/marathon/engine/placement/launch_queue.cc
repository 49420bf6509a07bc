#include "core/marathon/engine/placement/launch_queue.h"

#include <algorithm>
#include <chrono>
#include <memory>

#include "core/marathon/engine/placement/homes.h"
#include "core/marathon/engine/placement/launcher.h"
#include "core/marathon/engine/rules/start_order.h"

namespace quorate::marathon {

void ResetPlacement(Workload& workload) {
  workload.queue.reset();
  workload.shares_from.reset();
}

void AddDestination(Context& context, Workload& workload,
                    const std::string& agent_id) {
  workload.destinations.push_back(agent_id);
  context.Save(workload);
}

void LaunchQueue::Set(Workload& workload, const RunSpecPtr& spec, int count) {
  delays_.erase(workload.id);
  held_.erase(workload.id);
  if (count == 0) {
    workload.queue.reset();
    return launcher_.Withdraw(workload);
  }
  if (!workload.queue) {
    workload.queue = std::make_unique<QueueEntry>();
    workload.queue->since = context_.clock.WallNow();
    workload.queue->began = context_.clock.Now();
  }
  workload.queue->count = count;
  workload.queue->spec = spec;
  const io::Duration delay = workload.backoff.TimeLeft(context_.clock.Now());
  if (!workload.suspended && delay == io::Duration::zero())
    return launcher_.Want(workload);
  launcher_.Withdraw(workload);
  if (!workload.suspended) TouchAfter(workload, delay);
}

void LaunchQueue::Postpone(Workload& workload, io::Duration delay) {
  Set(workload, nullptr, 0);
  TouchAfter(workload, delay);
}

void LaunchQueue::Hold(Workload& workload) {
  Set(workload, nullptr, 0);
  held_.insert(workload.id);
  // The dependency's start touches the workload at once. This check, which is
  // far cheaper than an evaluation, bounds the cost of a missed touch.
  constexpr io::Duration kRecheckInterval = std::chrono::seconds(2);
  delays_[workload.id] =
      context_.clock.RunAfter(kRecheckInterval, [this, &workload] {
        if (UnstartedDependency(context_.state, workload).empty())
          return context_.Touch(workload);
        Hold(workload);
      });
}

void LaunchQueue::TouchAfter(const Workload& workload, io::Duration delay) {
  delays_[workload.id] = context_.clock.RunAfter(
      delay, [this, &workload] { context_.Touch(workload); });
}

void LaunchQueue::ForgetUnusedDestinations(Workload& workload) {
  if ((workload.destinations.empty() && workload.vacated_slots.empty()) ||
      workload.queue || ReturnsHome(workload) ||
      std::ranges::any_of(workload.instances.all(), [](const auto& entry) {
        return entry.second.move_requested;
      })) {
    return;
  }
  workload.destinations.clear();
  workload.vacated_slots.clear();
  context_.journal.Save(workload, context_.state.catalog);
}

void LaunchQueue::CheckInvariants(Invariants& check) const {
  launcher_.CheckInvariants(check);
  for (const auto& [id, workload] : context_.state.workloads) {
    check.Require(
        launcher_.Serves(id) ==
            (workload.queue && !workload.suspended && !IsDelayed(id)),
        id, "queued instances get offers unless they are delayed or suspended");
    if (!workload.queue) continue;
    const RunSpecPtr& spec = workload.queue->spec;
    check.Require(
        spec && (spec == workload.active || (workload.AwaitsPromotion() &&
                                             spec == workload.canary->stable)),
        id, "only the active or the stable definition is queued");
  }
}

}  // namespace quorate::marathon
