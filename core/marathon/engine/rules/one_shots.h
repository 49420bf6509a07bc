// One-shot apps, which run to their end once for each configuration. Their runs
// are ordinary instances, one at a time. A run that does not succeed suspends
// the workload, and so fails its deployment; see failures.h.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_ONE_SHOTS_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_ONE_SHOTS_H_

#include <string>
#include <vector>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

bool IsUnfinishedOneShot(const Workload& workload);
// True if the completion of a one-shot app depends on `instance`.
bool IsAwaitedRun(const Workload& workload, const Instance& instance);

// The launch and the kills that a one-shot app needs now.
bool NeedsRun(const Workload& workload);
std::vector<Instance*> ChooseUnwantedRuns(const Workload& workload);

// What an unfinished one-shot app waits for, other than a launch. May be empty.
std::string OneShotReason(const Workload& workload);

// The run that has failed a deployment, or else one that it still awaits. The
// ids are empty if there is none.
TaskFailure UnsuccessfulRunOf(const State& state, const DeploymentPlan& plan);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_ONE_SHOTS_H_
