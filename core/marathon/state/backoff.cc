#include "core/marathon/state/backoff.h"

#include <algorithm>

#include "core/marathon/state/durations.h"

namespace quorate::marathon {

void Backoff::Increase(const BackoffStrategy& strategy, io::Instant now) {
  const bool first = !until_ || HasExpired(strategy, now);
  seconds_ = std::min(first ? strategy.seconds : seconds_ * strategy.factor,
                      strategy.max_launch_delay_seconds);
  until_ = now + FromSeconds(seconds_);
}

void Backoff::Repeat(const BackoffStrategy& strategy, io::Instant now) {
  if (!until_ || HasExpired(strategy, now)) return Increase(strategy, now);
  until_ = now + FromSeconds(seconds_);
}

io::Duration Backoff::TimeLeft(io::Instant now) const {
  return until_ && *until_ > now ? *until_ - now : io::Duration::zero();
}

bool Backoff::HasExpired(const BackoffStrategy& strategy,
                         io::Instant now) const {
  return until_ &&
         now > *until_ + FromSeconds(strategy.max_launch_delay_seconds);
}

}  // namespace quorate::marathon
