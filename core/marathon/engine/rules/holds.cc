#include "core/marathon/engine/rules/holds.h"

#include <algorithm>

#include "core/marathon/engine/rules/first_starts.h"

namespace quorate::marathon {
namespace {

// A service may listen only when those that depend on it are up, so the wait
// follows all launches. It precedes the removals, which a failure thus spares.
bool IsAtLastLaunches(const Deployment& deployment) {
  const std::vector<Step>& steps = deployment.plan->steps;
  for (size_t i = deployment.step + 1; i < steps.size(); ++i) {
    if (steps[i].empty() || steps[i].front().type != Action::Type::kStop)
      return false;
  }
  return true;
}

}  // namespace

bool IsRestarting(const Instance& instance) {
  const TaskProcess& process = instance.tasks.front().process;
  return !instance.decommissioned && !instance.inactive &&
         (!process.is_up() ||
          (process.restarts > 0 && instance.awaits_readiness));
}

const DeploymentPlan* LockingPlan(const State& state,
                                  const Workload& workload) {
  const auto found = state.deployments.find(workload.deployment_id);
  return found == state.deployments.end() ? nullptr : found->second.plan.get();
}

bool IsBeingRolledBack(const State& state, const Workload& workload) {
  const DeploymentPlan* plan = LockingPlan(state, workload);
  return plan != nullptr && !plan->rollback_of.empty();
}

// Scaling does not answer for the definition.
bool OwesProof(const State& state, const Workload& workload) {
  if (!workload.service_record.unproven) return false;
  const DeploymentPlan* plan = LockingPlan(state, workload);
  if (plan == nullptr || !plan->verify) return false;
  const SpecChange& entry = plan->change->specs.at(workload.id);
  return entry.after && entry.after->instances > 0 && workload.active &&
         workload.active->version == entry.after->version &&
         (!entry.before || entry.before->instances == 0 || entry.Restarts() ||
          ConfigDiffers(*entry.before, *entry.after));
}

bool HoldsDeployment(const State& state, const Workload& workload) {
  const auto found = state.deployments.find(workload.deployment_id);
  if (found == state.deployments.end()) return false;
  if (IsAtLastLaunches(found->second) && OwesProof(state, workload))
    return true;
  // A service may crash after it has passed its own step.
  const Change& change = *found->second.plan->change;
  return workload.verifying &&
         MayCrashAtStart(change, change.specs.at(workload.id)) &&
         std::ranges::any_of(workload.instances.all(), [](const auto& each) {
           return IsRestarting(each.second);
         });
}

bool HasLaunchedAll(const State& state, const Workload& workload) {
  const Deployment& deployment = state.deployments.at(workload.deployment_id);
  return IsAtLastLaunches(deployment) &&
         std::ranges::none_of(deployment.plan->steps[deployment.step],
                              [&](const Action& action) {
                                return state.FindWorkload(action.id)->deploying;
                              });
}

std::vector<Workload*> StoppedLater(State& state, const Deployment& running) {
  std::vector<Workload*> removed;
  for (size_t i = running.step + 1; i < running.plan->steps.size(); ++i) {
    for (const Action& action : running.plan->steps[i]) {
      if (action.type == Action::Type::kStop)
        removed.push_back(&state.WorkloadFor(action.id));
    }
  }
  return removed;
}

}  // namespace quorate::marathon
