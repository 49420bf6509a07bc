// Detects that the kernel has killed a container's process for lack of memory.

#ifndef QUORATE_PROD_CONTAINERS_CGROUPS_OOM_WATCH_H_
#define QUORATE_PROD_CONTAINERS_CGROUPS_OOM_WATCH_H_

#include <functional>
#include <memory>

#include "absl/status/status.h"
#include "core/base/backoff.h"
#include "prod/containers/cgroups/cgroup.h"
#include "prod/event_loop.h"

namespace quorate::prod {

class OomWatch {
 public:
  // `paths` has a memory controller. Calls back at most once, on the loop, also
  // for a kill that happened earlier. If the kernel's notifications are not
  // available, the watch polls.
  OomWatch(EventLoop* loop, const CgroupPaths& paths,
           std::function<void()> on_kill);

 private:
  absl::Status Subscribe(const CgroupPaths& paths);
  void OnEvent();
  void CheckAfter(Backoff backoff);

  EventLoop* const loop_;
  const Cgroup cgroup_;
  const bool v2_;
  std::function<void()> on_kill_;
  UniqueFd events_;
  std::unique_ptr<FdWatch> watch_;
  io::Timer check_;
  bool check_soon_ = false;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_CGROUPS_OOM_WATCH_H_
