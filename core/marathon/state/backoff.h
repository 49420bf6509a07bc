// The delay between the end of a task and the next launch of its app or pod.

#ifndef QUORATE_CORE_MARATHON_STATE_BACKOFF_H_
#define QUORATE_CORE_MARATHON_STATE_BACKOFF_H_

#include <optional>

#include "core/definitions/spec/parts.h"
#include "io/clock.h"

namespace quorate::marathon {

class Backoff {
 public:
  // Starts the delay at strategy.seconds, or multiplies it by strategy.factor.
  void Increase(const BackoffStrategy& strategy, io::Instant now);
  // Starts the current delay again, or the first one.
  void Repeat(const BackoffStrategy& strategy, io::Instant now);
  void Reset() { until_.reset(); }

  // Zero if a launch is allowed at `now`.
  io::Duration TimeLeft(io::Instant now) const;
  // True if the last delay ended more than the maximum delay ago. The next
  // Increase then starts from the beginning.
  bool HasExpired(const BackoffStrategy& strategy, io::Instant now) const;

 private:
  double seconds_ = 0;
  std::optional<io::Instant> until_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_BACKOFF_H_
