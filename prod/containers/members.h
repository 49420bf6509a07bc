// Which processes belong to a container.

#ifndef QUORATE_PROD_CONTAINERS_MEMBERS_H_
#define QUORATE_PROD_CONTAINERS_MEMBERS_H_

#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/isolation.h"
#include "prod/containers/records.h"
#include "prod/platform/process/process.h"

namespace quorate::prod {

// Returns the live processes of `all` that are in the leader's session (its
// process group, for a nested container) or descend from the leader, oldest
// first.
std::vector<ProcessStat> ProcessTreeOf(const ContainerRecord& record,
                                       const std::vector<ProcessStat>& all);

// Sends `signal` to the processes of the container's cgroup or, if that may be
// incomplete, of its process tree. Spares the supervisor and child containers.
// NotFound when no such process is left.
absl::Status SignalMembers(const ContainerRecord& record, int signal);

// The main process's pid, or 0. A launcher that died during the launch has not
// recorded it; it is then that of the supervisor's oldest child.
pid_t FindMainPid(const ContainerRecord& record);

// Sends `signal` to the main process only. NotFound if that has ended.
absl::Status SignalMain(const ContainerRecord& record, int signal);

// The live ones of `pids`.
std::vector<ProcessStat> StatsOf(const std::vector<pid_t>& pids);

// Adds what /proc says about `processes` and the children they have reaped.
void AddUsage(const std::vector<ProcessStat>& processes,
              io::ContainerUsage* usage);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_MEMBERS_H_
