// Which processes belong to a container.

#ifndef QUORATE_PROD_CONTAINERS_MEMBERS_H_
#define QUORATE_PROD_CONTAINERS_MEMBERS_H_

#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/isolation.h"
#include "prod/containers/records.h"
#include "prod/event_loop.h"
#include "prod/platform/process/process.h"

namespace quorate::prod {

// Live processes, indexed so that a tree costs only as much as its size.
class ProcessIndex {
 public:
  explicit ProcessIndex(std::vector<ProcessStat> all = {});

  // Returns those that are in the leader's session (its process group, for a
  // nested container) or descend from the leader, oldest first.
  std::vector<ProcessStat> TreeOf(const ContainerRecord& record) const;

 private:
  using Index = std::multimap<pid_t, size_t>;  // Its values are in `all_`.

  std::vector<ProcessStat> all_;
  Index by_parent_;
  Index by_group_;
  Index by_session_;
};

// Finds the processes of containers without a cgroup. Reading all of /proc for
// each container would take quadratic time, so a scan serves them all for a
// moment. The kernel assigns pids in order, which reveals what began since.
class SharedScan {
 public:
  explicit SharedScan(EventLoop* loop) : loop_(loop) {}

  // As in ProcessIndex, with current values. It may omit a process that was
  // just being forked or orphaned during the scan.
  absl::StatusOr<std::vector<ProcessStat>> TreeOf(
      const ContainerRecord& record);
  // Makes the next call scan again.
  void Discard() { last_pid_ = 0; }

 private:
  EventLoop* const loop_;
  ProcessIndex processes_;
  io::Instant scanned_at_;
  pid_t last_pid_ = 0;  // The latest pid before the scan; 0 if there is none.
};

// Sends `signal` to the processes of the container's cgroup or, if that may be
// incomplete, of its process tree. Spares the supervisor and child containers.
// NotFound when no such process is left.
//
// `outermost` is the cgroup of the container's top ancestor, or else its own.
// Only if that is empty are other processes of the host read, through `scan`.
absl::Status SignalMembers(const ContainerRecord& record,
                           const CgroupPaths& outermost, SharedScan& scan,
                           int signal);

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
