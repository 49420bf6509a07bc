// What the deployer needs of every change. Admission lists these checks among
// its own, so that a dry run makes them too.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_PRECONDITIONS_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_PRECONDITIONS_H_

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The running deployments that hold an app or pod of `change`.
std::set<std::string> LocksOf(const State& state, const Change& change);

// Aborted if there are any.
absl::Status CheckUnlocked(const State& state, const Change& change);

// The ids of the deployments that caused such a status.
std::vector<std::string> LockingDeployments(const absl::Status& status);

// A definition cannot change an app's persistent volumes, but restoring a
// group's version can, if the app was deleted and created again since then.
absl::Status KeepsVolumes(const Change& change);

// Scaling down stops the highest indexes, even if only those work.
absl::Status KeepsWorkingIndexes(const State& state, const Change& change);

// ResourceExhausted if `change` would make more than `limit` deployments run.
absl::Status CheckDeploymentLimit(const State& state, const Change& change,
                                  size_t limit);

// The first error of the checks above and of CheckStepsHaveRun.
absl::Status CheckPreconditions(const State& state, const Change& change,
                                bool force, size_t limit);

// True while a deployment runs that must end before `plan` goes on.
bool AwaitsAnother(const State& state, const DeploymentPlan& plan);

// A deployment that `plan` awaits and that has failed or been undone, or null.
const DeploymentOutcome* FailedAwaited(const State& state,
                                       const DeploymentPlan& plan);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_PRECONDITIONS_H_
