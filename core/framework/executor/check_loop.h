// Runs a probe periodically: first after a delay, then an interval after each
// result. Probes never overlap.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_CHECK_LOOP_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_CHECK_LOOP_H_

#include <chrono>
#include <functional>
#include <memory>

#include "core/framework/executor/probe.h"
#include "io/clock.h"

namespace quorate::executor {

// `seconds`, which is not negative, capped so that adding it to a time cannot
// overflow.
io::Duration FromSeconds(double seconds);

class CheckLoop {
 public:
  // Shorter intervals are raised to this.
  static constexpr io::Duration kMinInterval = std::chrono::milliseconds(50);

  // A result that may be stale is held back this long, so that the end of the
  // task is noticed first.
  static constexpr io::Duration kStaleDelay = std::chrono::seconds(1);

  struct Schedule {
    io::Duration delay;
    io::Duration interval;
    io::Duration timeout;  // Zero means none.
  };
  using StartProbe = std::function<std::unique_ptr<Probe>(Probe::Done)>;

  // `on_result` gets every conclusive result and may destroy the loop.
  CheckLoop(io::Clock& clock, Schedule schedule, StartProbe start,
            Probe::Done on_result);

  // Runs the next probe after `delay`, if that is less than the interval. Call
  // it only from `on_result`.
  void Hasten(io::Duration delay);

 private:
  void Run();
  void Finish(ProbeResult result);

  io::Clock& clock_;
  const Schedule schedule_;
  const StartProbe start_;
  const Probe::Done on_result_;
  std::unique_ptr<Probe> probe_;
  bool skipping_ = false;  // The last result was inconclusive.
  io::Timer timer_;  // For the next probe, or the timeout of the current one.
};

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_CHECK_LOOP_H_
