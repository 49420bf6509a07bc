// C11: a periodic job is never skipped. Each due time has its own run, which
// begins within a window and does not fail.
//
// The checker looks at what happens on the hosts, not at status updates. Runs
// do not name their due time, so they are matched to windows: a framework that
// had to wait may start several at once.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_JOBS_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_JOBS_H_

#include <map>
#include <string>

#include "sim/world/world.h"

namespace quorate::sim {

class Jobs {
 public:
  struct Schedule {
    io::Instant first;
    io::Duration interval;
    io::Duration epsilon;  // How late a run may begin.
  };

  // `world` outlives the checker; a violation fails its run.
  Jobs(World& world, const Schedule& schedule)
      : world_(world), schedule_(schedule) {}

  // Report the start and the end of a run, which is named by its container.
  void Began(const std::string& run) { runs_[run] = {world_.now(), false}; }
  void Ended(const std::string& run, bool well);

  // Declares that all faults have healed. Only later due times need a run.
  void Insist();
  // Call periodically. Fails if the window of a due time passed without a run.
  void Check();
  // The number of due times since Insist that had a run.
  int kept() const { return kept_; }

 private:
  struct Run {
    io::Instant began;
    bool failed = false;
  };

  World& world_;
  const Schedule schedule_;
  std::map<std::string, Run> runs_;
  bool insists_ = false;
  io::Instant first_due_;  // The first due time after Insist.
  int kept_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_JOBS_H_
