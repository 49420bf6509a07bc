// Decides how much of a failed deployment is rolled back.
//
// A new image may convert its data to a format that the earlier image cannot
// read. So a service that has run a new image on its data keeps that image, and
// the dependencies that it was deployed with. It is still verified, and returns
// to the earlier image if it fails by itself before it has been ready.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_ROLLBACK_SCOPE_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_ROLLBACK_SCOPE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

struct RollbackScope {
  Change undone;  // The argument for Revert.
  // The ids whose upgrades go on in a deployment of their own.
  std::set<std::string> continued = {};
  // The stopped services that the rollback starts in their earlier revisions.
  std::set<std::string> started = {};
  // Clauses on what is not undone, each of which begins with "; ".
  std::string remarks = {};
};

// The ids in `change` whose persistent volumes may hold data and would be
// destroyed by a rollback.
std::vector<std::string> IdsWithNewData(const State& state,
                                        const Change& change);

// `culprit` is the id that has failed the deployment of `change`, or empty.
// `next` is the version that the rollback will get.
RollbackScope ScopeOfFailure(const State& state, const Change& change,
                             const std::string& culprit, Version next);

inline constexpr char kDowngradeCode[] = "downgrade";

// By id, a warning for each service to which `rollback` gives another image for
// its present data. The rollback has not been applied yet.
std::map<std::string, std::string> DowngradesOf(const State& state,
                                                const Change& rollback);

// Whether the running `rollback` has replaced an image that worked on the data
// of `workload` with an earlier one that crashes.
bool CrashesOnNewerData(const State& state, const DeploymentPlan& rollback,
                        const Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_ROLLBACK_SCOPE_H_
