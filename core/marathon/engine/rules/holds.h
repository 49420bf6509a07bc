// When a deployment waits for the verdict on one of its services.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_HOLDS_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_HOLDS_H_

#include <vector>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// Such an instance may hold a deployment, so its workload is touched when this
// changes.
bool IsRestarting(const Instance& instance);

// The deployment that locks `workload`, or null.
const DeploymentPlan* LockingPlan(const State& state, const Workload& workload);
bool IsBeingRolledBack(const State& state, const Workload& workload);

// True if a deployment will not succeed before the workload is proven.
bool OwesProof(const State& state, const Workload& workload);
// True if its deployment must not leave the running step because of it.
bool HoldsDeployment(const State& state, const Workload& workload);
// True if the workload's deployment has launched all that it will.
bool HasLaunchedAll(const State& state, const Workload& workload);

// The workloads that later steps stop, in that order.
std::vector<Workload*> StoppedLater(State& state, const Deployment& running);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_HOLDS_H_
