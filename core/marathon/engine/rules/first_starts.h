// The start of a Compose service that had no instances may race with those of
// its neighbours, so it may crash until its database is up, and its deployment
// waits. A failure leaves it running, unless it was stopped with another
// definition that has worked: that start is also an upgrade.

#ifndef QUORATE_CORE_MARATHON_ENGINE_RULES_FIRST_STARTS_H_
#define QUORATE_CORE_MARATHON_ENGINE_RULES_FIRST_STARTS_H_

#include <string>
#include <vector>

#include "core/marathon/state/state.h"

namespace quorate::marathon {

// Whether the revision of the stored definition `spec` was seen to serve.
bool RevisionHasWorked(const State& state, const RunSpec& spec);

// True if `change` only starts services that have nothing to return to.
bool IsFirstDeployment(const State& state, const Change& change);
// Services that restart together race each other as they do at their first
// start.
bool MayCrashAtStart(const Change& change, const SpecChange& entry);
// Whether the latest process of `workload` began too soon to rely on another
// service of its deployment, so that its crash proves nothing.
bool MayLackNeighbour(const State& state, const Workload& workload);
// False if the deployment removes anything, since a new service may then be an
// old one under another name.
bool IsInFirstStart(const State& state, const Workload& workload);
// The same for a task that has ended instead of being restarted by its agent.
bool MayBeLaunchedAgain(const State& state, const Workload& workload,
                        io::WallTime now);

// The started services that a failure of `change` leaves as they are. The
// rollback of an upgrade spares only those that may be initializing a volume.
std::vector<std::string> ServicesToSpare(const State& state,
                                         const Change& change);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_RULES_FIRST_STARTS_H_
