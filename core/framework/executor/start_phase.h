// The extra probes of a task that is starting. Pure.
//
// They notice the first success early, and their failures do not count. As in
// Docker, a failure counts after the grace period, and then once per interval.
// A task may pass for a moment while it starts, so one more probe confirms the
// first success before a deployment's minimum uptime is over.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_START_PHASE_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_START_PHASE_H_

#include <chrono>

#include "io/clock.h"

namespace quorate::executor {

class StartPhase {
 public:
  static constexpr io::Duration kMinPause = std::chrono::milliseconds(100);
  // Docker's default for `start_interval`.
  static constexpr io::Duration kMaxPause = std::chrono::seconds(5);
  static constexpr io::Duration kConfirmAfter = std::chrono::seconds(4);

  struct Options {
    io::Instant started;
    io::Instant grace_end;
    io::Duration interval;
    io::Duration fixed_pause;  // Zero lets the pause grow with the task's age.
  };
  struct Verdict {
    bool counts = true;  // False only for a failure.
    bool ends_phase = false;
    io::Duration pause;  // Until the next probe; at most the interval.
  };

  explicit StartPhase(const Options& options) : options_(options) {}

  void OnProbeStarted(io::Instant now) { probe_started_ = now; }
  Verdict OnResult(io::Instant now, bool passed);

 private:
  io::Duration PauseAfterFailure(io::Instant now) const;

  const Options options_;
  io::Instant probe_started_;
  // A probe that starts before this time is an extra one.
  io::Instant regular_due_ = io::Instant::min();
  bool confirming_ = false;
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_START_PHASE_H_
