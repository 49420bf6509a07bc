// Writes to the log why the cluster has no leader, in the words of /quorum.

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_PROBLEM_LOG_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_PROBLEM_LOG_H_

#include <functional>
#include <string>
#include <vector>

#include "core/master/leadership/quorum_report.h"
#include "io/clock.h"

namespace quorate::master {

// A critical problem is logged once it has lasted a few seconds, so that an
// ordinary election is not reported, and again every minute while it lasts.
class ProblemLog {
 public:
  using Problems = std::vector<QuorumReport::Problem>;

  // `clock` outlives the object. `problems` is asked every few seconds while
  // there are any or the leader has lately changed, and otherwise every minute.
  ProblemLog(io::Clock& clock, std::function<Problems()> problems);

  // The leader has changed.
  void Wake();

 private:
  void PollLater();
  void Poll();

  io::Clock& clock_;
  const std::function<Problems()> problems_;
  std::vector<std::string> lines_;  // The result of the last poll.
  int unchanged_polls_ = 0;
  io::Instant watch_until_ = io::Instant::min();
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_PROBLEM_LOG_H_
