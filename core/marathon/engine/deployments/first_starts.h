// The start of a Compose service that had no instances is not an upgrade. The
// service may crash until its database is up, and there is no earlier version
// to return to. So its deployment waits, and a failure leaves it running.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_FIRST_STARTS_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_FIRST_STARTS_H_

#include <chrono>
#include <string>
#include <vector>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// The time for which a verified deployment bears with an instance that keeps
// restarting or is unhealthy, unless its service has a deadline.
inline constexpr io::Duration kTimeToSettle = std::chrono::minutes(5);

// True if `change` only starts services.
bool IsFirstDeployment(const Change& change);
// False if the deployment removes anything, since a new service may then be an
// old one under another name.
bool IsInFirstStart(const State& state, const Workload& workload);
// The same for a task that has ended, as it does on an agent of 3.1.
bool MayBeLaunchedAgain(const State& state, const Workload& workload,
                        io::WallTime now);

// True if a service has crashed after it had passed, and is not yet up again.
bool AwaitsRestart(const State& state, const DeploymentPlan& plan);
// Returns a service that has used up kTimeToSettle, or null.
const Workload* UnsettledService(const State& state, const DeploymentPlan& plan,
                                 io::WallTime now);

// The started services that a failure of `change` leaves as they are. The
// rollback of an upgrade spares only those that may be initializing a volume.
std::vector<std::string> ServicesToSpare(const State& state,
                                         const Change& change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_FIRST_STARTS_H_
