// C11: a job that is due at every interval is not skipped. For each time at
// which it is due there is a run of its own, which begins within a window and
// does not fail.
//
// What counts is what happens on the machines, whoever was told what. Which run
// is for which time nobody says, so that runs are matched to windows: a
// framework that had to wait may start several at once.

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

  // A run, named by its container.
  void Began(const std::string& run) { runs_[run] = {world_.now(), false}; }
  void Ended(const std::string& run, bool well);

  // Nothing is wrong from now on: who is due later has to run. Before that
  // nothing is asked for.
  void Insist();
  // Now and then: fails when the latest time for a run has passed.
  void Check();
  // For how many times since Insist there was a run.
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
  io::Instant first_due_;  // Since it insists.
  int kept_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_JOBS_H_
