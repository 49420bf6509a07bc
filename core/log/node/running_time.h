// RunningTime is a monotonic clock that stands still while the process is
// stalled, for example by SIGSTOP, swapping or the migration of its machine.
// The timeouts that judge a peer's silence use it, because a stalled process
// has neither asked its peers nor read their messages. It affects only
// liveness: no write or read is confirmed by the passage of time.

#ifndef QUORATE_CORE_LOG_NODE_RUNNING_TIME_H_
#define QUORATE_CORE_LOG_NODE_RUNNING_TIME_H_

#include <optional>

#include "core/log/log_node.h"
#include "io/clock.h"

namespace quorate::log {

class RunningTime {
 public:
  // Both arguments outlive the object.
  RunningTime(const io::Clock& clock, const LogOptions& options)
      : clock_(clock), options_(options) {}

  io::Instant Now() const { return clock_.Now() - stalled_ - CurrentStall(); }

  // Call it at every tick. A stall is detected by a tick that is late.
  void OnTick();

 private:
  // The time since the last tick that does not count.
  io::Duration CurrentStall() const;

  const io::Clock& clock_;
  const LogOptions& options_;
  std::optional<io::Instant> last_tick_;
  io::Duration stalled_{};  // The sum of the stalls up to `last_tick_`.
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_RUNNING_TIME_H_
