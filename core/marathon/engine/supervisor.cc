#include "core/marathon/engine/supervisor.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <vector>

#include "core/marathon/engine/agents/agent_coverage.h"
#include "core/marathon/engine/deployments/definitions.h"
#include "core/marathon/engine/deployments/early_pulls.h"
#include "core/marathon/engine/deployments/one_shots.h"
#include "core/marathon/engine/deployments/start_order.h"
#include "core/marathon/planner/every_agent.h"
#include "core/marathon/spec/modes.h"
#include "core/marathon/state/suspects.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kStartPollInterval = std::chrono::milliseconds(250);

Mode ModeOf(const Workload& workload) {
  return workload.replacing ? Mode::kReplace : Mode::kMaintain;
}

std::vector<Instance*> VictimsOf(const Workload& workload) {
  const RunSpecPtr& spec = workload.active;
  if (spec && RunsOnce(*spec)) return ChooseUnwantedRuns(workload);
  if (spec && RunsOnEveryAgent(*spec) && spec->instances > 0)
    return ChooseKillsOnEveryAgent(workload);
  if (!workload.AwaitsPromotion()) {
    return ChooseKills(workload.instances, workload.Target().get(),
                       ModeOf(workload));
  }
  return ChooseKills(workload.instances, *spec,
                     HoldOf(*spec, *workload.canary->stable));
}

struct Launches {
  RunSpecPtr spec;
  int count = 0;
};

Launches LaunchesOf(const Workload& workload) {
  const RunSpecPtr& spec = workload.active;
  if (!spec) return {};
  if (RunsOnce(*spec)) return {spec, NeedsRun(workload) ? 1 : 0};
  if (RunsOnEveryAgent(*spec))
    return {spec, static_cast<int>(workload.vacant.size())};
  if (!workload.AwaitsPromotion()) {
    return {spec, LaunchesNeeded(workload.instances, *workload.Target(),
                                 ModeOf(workload))};
  }
  // The canaries go first, since the upgrade may repair a stable definition
  // that cannot be launched.
  const RunSpecPtr& stable = workload.canary->stable;
  const Hold missing =
      LaunchesNeeded(workload.instances, *spec, HoldOf(*spec, *stable));
  if (missing.canaries > 0) return {spec, missing.canaries};
  return {stable, missing.stable};
}

}  // namespace

void Supervisor::Settle() {
  while (!context_.touched.empty()) {
    const auto id = context_.touched.extract(context_.touched.begin());
    if (Workload* workload = context_.state.FindWorkload(id.value())) {
      Evaluate(*workload);
    }
    if (network_ != nullptr) network_->Touch(id.value());
  }
  if (network_ != nullptr) network_->Flush();
}

void Supervisor::Evaluate(Workload& workload) {
  State& state = context_.state;
  // After a cancelled deployment, the catalog's definition applies at once.
  if (workload.deployment_id.empty()) {
    Activate(context_, workload, state.catalog.FindSpec(workload.id));
  }
  if (coverage_ != nullptr) coverage_->Select(workload);
  const int wanted = workload.Wanted();
  for (Instance* replaced : ChooseExpired(workload.instances, wanted)) {
    tracker_.Decommission(*replaced);
  }
  std::vector<Instance*> victims = VictimsOf(workload);
  if (!UnstartedDependency(state, workload).empty()) victims.clear();
  if (pulls_ != nullptr) pulls_->HoldBack(workload, victims);
  for (Instance* victim : victims) tracker_.Decommission(*victim);
  if (coverage_ != nullptr) coverage_->FindVacancies(workload);
  reservations_.Evaluate(workload);
  UpdateQueue(workload);
  ForgetUnusedDestinations(workload);
  if (!workload.deployment_id.empty()) return deployer_.OnEvaluated(workload);
  if (!workload.active && workload.instances.all().empty()) {
    context_.journal.Delete(workload);
    state.sizes.SetVersions(workload.id, {});
    state.workloads.erase(state.workloads.find(workload.id));
  }
}

void Supervisor::UpdateQueue(Workload& workload) {
  delays_.erase(workload.id);
  const auto [spec, count] = LaunchesOf(workload);
  const bool awaits_start =
      !UnstartedDependency(context_.state, workload).empty();
  if (awaits_start) {
    delays_[workload.id] = context_.clock.RunAfter(
        kStartPollInterval, [this, &workload] { context_.Touch(workload); });
  }
  if (count == 0 || awaits_start) {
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
  if (!workload.suspended && delay == io::Duration::zero()) {
    return launcher_.Want(workload);
  }
  launcher_.Withdraw(workload);
  if (workload.suspended) return;
  delays_[workload.id] = context_.clock.RunAfter(
      delay, [this, &workload] { context_.Touch(workload); });
}

void Supervisor::ForgetUnusedDestinations(Workload& workload) {
  if (workload.destinations.empty() || workload.queue ||
      (pulls_ != nullptr && pulls_->Serves(workload)) ||
      std::ranges::any_of(workload.instances.all(), [](const auto& entry) {
        return entry.second.move_requested;
      })) {
    return;
  }
  workload.destinations.clear();
  context_.journal.Save(workload, context_.state.catalog);
}

}  // namespace quorate::marathon
