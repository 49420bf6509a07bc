#include "core/marathon/engine/supervisor.h"

#include <chrono>
#include <vector>

#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/marathon/engine/deployments/definitions.h"
#include "core/marathon/engine/deployments/early_pulls.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/engine/placement/homes.h"
#include "core/marathon/engine/rules/agent_coverage.h"
#include "core/marathon/engine/rules/modes.h"
#include "core/marathon/engine/rules/sidecars.h"
#include "core/marathon/engine/rules/start_order.h"
#include "core/marathon/engine/volumes/growth.h"
#include "core/marathon/state/suspects.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kStartPollInterval = std::chrono::milliseconds(250);

// The instance of a sidecar's owner that a move of the sidecar's volume has
// left behind, or null.
Instance* OwnerLeftBehind(State& state, const Workload& sidecar) {
  if (!sidecar.active || sidecar.Wanted() == 0 ||
      !sidecar.deployment_id.empty())
    return nullptr;
  Workload* owner = state.FindWorkload(NetworkOwnerOf(*sidecar.active));
  if (owner == nullptr || !owner->active || HasLocalData(*owner->active))
    return nullptr;
  for (const auto& [id, each] : owner->instances.all()) {
    if (!each.decommissioned &&
        !KeepsSidecarsTogether(state, *owner->active, *each.agent))
      return owner->instances.Find(id);
  }
  return nullptr;
}

}  // namespace

void Supervisor::Settle() {
  while (!context_.touched.empty()) {
    const auto id = context_.touched.extract(context_.touched.begin());
    if (Workload* workload = context_.state.FindWorkload(id.value())) {
      workload->evaluated_at = context_.clock.WallNow();
      Evaluate(*workload);
    }
    // The evaluation may have ended the workload's own part in its deployment,
    // as it does at once if that needs no new instance.
    if (const Workload* held = context_.state.FindWorkload(id.value());
        held != nullptr && queue_.IsHeld(held->id) &&
        UnstartedDependency(context_.state, *held).empty())
      context_.Touch(*held);
    WakeDependants(id.value());
    if (network_ != nullptr) network_->Touch(id.value());
  }
  if (network_ != nullptr) network_->Flush();
}

void Supervisor::WakeDependants(const std::string& id) {
  const auto found = dependants_.find(id);
  if (found == dependants_.end()) return;
  std::erase_if(found->second, [&](const std::string& each) {
    const Workload* held = context_.state.FindWorkload(each);
    if (held == nullptr) return true;
    if (UnstartedDependency(context_.state, *held) == id) return false;
    context_.Touch(*held);
    return true;
  });
  if (found->second.empty()) dependants_.erase(found);
}

// Each step reads what the earlier ones have written, so their order is fixed.
void Supervisor::Evaluate(Workload& workload) {
  // 1. Decide what should run: the definition, and then the agents that suit
  // it. Without a deployment, as after a cancelled one, the catalog's applies.
  if (workload.deployment_id.empty())
    Activate(context_, workload, context_.state.catalog.FindSpec(workload.id));
  if (context_.reconfigured.erase(workload.id) > 0)
    tracker_.OnReconfigured(workload);
  tracker_.ReconsiderHold(workload);
  if (coverage_ != nullptr) coverage_->Select(workload);

  // 2. Stop instances. All later steps count those that remain.
  StopSurplus(workload);

  // 3. Find the places for new instances: the agents without one, and the
  // reservations that should run. Only that of a stopped instance may rest.
  if (coverage_ != nullptr) coverage_->FindVacancies(workload);
  reservations_.Evaluate(workload);

  // 4. Queue the launches. They take place when offers arrive.
  QueueLaunches(workload);

  if (context_.services != nullptr) context_.services->Wake(workload);

  // 5. Let the deployment judge the result. This is last because it may
  // activate other definitions, whose workloads then start again at step 1.
  if (!workload.deployment_id.empty()) return deployer_.OnEvaluated(workload);
  if (!workload.active && workload.instances.all().empty())
    ForgetWorkload(context_, workload);
}

void Supervisor::StopSurplus(Workload& workload) {
  for (const Workload* sidecar : SidecarsOf(context_.state, workload.id))
    context_.Touch(*sidecar);
  if (Instance* owner = OwnerLeftBehind(context_.state, workload))
    tracker_.Decommission(*owner);
  for (const std::string& id : StrandedSidecars(context_.state, workload))
    tracker_.Decommission(*workload.instances.Find(id));
  for (Instance* replaced :
       ChooseExpired(workload.instances, workload.Wanted()))
    tracker_.Decommission(*replaced);
  const auto tree = context_.state.revisions.find(workload.id);
  const bool is_known =
      tree != context_.state.revisions.end() && !tree->second.is_deleted;
  std::vector<Instance*> victims =
      VictimsOf(workload, is_known ? tree->second.current().replicas : 0);
  const Workload* former = FormerWriter(context_.state, workload);
  // A deployment stops a deleted service last, which would be too late.
  if (former != nullptr && former->Wanted() > 0) {
    Activate(context_, *context_.state.FindWorkload(former->id), nullptr);
    context_.Touch(*former);
  }
  if (former != nullptr ||
      !UnstartedDependency(context_.state, workload).empty())
    victims.clear();
  std::erase_if(victims, [&](const Instance* each) {
    return ServesUntilHostAnswers(workload, *each);
  });
  if (!victims.empty() && context_.services != nullptr &&
      context_.services->KeepsOldInstances(workload)) {
    std::erase_if(victims, [&](const Instance* each) {
      return !workload.instances.IsCurrent(*each);
    });
  }
  RejectGrowthWithoutRoom(context_, workload, victims);
  if (pulls_ != nullptr) pulls_->HoldBack(workload, victims);
  RememberHomes(context_, workload, victims);
  for (Instance* victim : victims) tracker_.Decommission(*victim);
}

void Supervisor::QueueLaunches(Workload& workload) {
  if (const std::string id = UnstartedDependency(context_.state, workload);
      !id.empty()) {
    dependants_[id].insert(workload.id);
    queue_.Hold(workload);
  } else if (FormerWriter(context_.state, workload) == nullptr &&
             !AwaitsUnknownWriter(workload) &&
             AwaitedNetworkOwner(context_.state, workload).empty() &&
             AwaitedDataService(context_.state, workload, context_.clock.Now())
                 .empty()) {
    const auto [spec, count] = LaunchesOf(workload);
    queue_.Set(workload, spec, count);
  } else {
    queue_.Postpone(workload, kStartPollInterval);
  }
  if (pulls_ == nullptr || !pulls_->Serves(workload))
    queue_.ForgetUnusedDestinations(workload);
}

void Supervisor::CheckInvariants(Invariants& check) const {
  queue_.CheckInvariants(check);
  for (const auto& [dependency, ids] : dependants_) {
    for (const std::string& id : ids) {
      const Workload* held = context_.state.FindWorkload(id);
      check.Require(held == nullptr || !queue_.IsHeld(id) ||
                        !UnstartedDependency(context_.state, *held).empty(),
                    id, "a start wakes its dependants");
    }
  }
  for (const auto& [id, workload] : context_.state.workloads) {
    check.Require(!context_.touched.contains(id), id,
                  "a touched workload is evaluated in the same turn");
    CheckModeInvariants(workload, check);
    // A lost subscription makes instances unconfirmed without an evaluation.
    if (queue_.IsDelayed(id) ||
        workload.instances.Count(Availability::kUnconfirmed) > 0)
      continue;
    check.Require(LaunchesOf(workload).count ==
                      (workload.queue ? workload.queue->count : 0),
                  id, "the queue has the launches that the planner asks for");
  }
}

}  // namespace quorate::marathon
