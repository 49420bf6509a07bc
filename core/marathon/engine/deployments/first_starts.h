// The start of a Compose service that had no instances is not an upgrade. The
// service may crash until its database is up, and there is no earlier version
// to return to. So its deployment waits, and a failure leaves it running.

#ifndef QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_FIRST_STARTS_H_
#define QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_FIRST_STARTS_H_

#include <string>
#include <vector>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// True if `change` only starts services.
bool IsFirstDeployment(const Change& change);
// Services that restart together race each other as they do at their first
// start.
bool MayCrashAtStart(const Change& change, const SpecChange& entry);
// False if the deployment removes anything, since a new service may then be an
// old one under another name.
bool IsInFirstStart(const State& state, const Workload& workload);
// The same for a task that has ended, as it does on an agent of 3.1.
bool MayBeLaunchedAgain(const State& state, const Workload& workload,
                        io::WallTime now);

// The started services that a failure of `change` leaves as they are. The
// rollback of an upgrade spares only those that may be initializing a volume.
std::vector<std::string> ServicesToSpare(const State& state,
                                         const Change& change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_DEPLOYMENTS_FIRST_STARTS_H_
