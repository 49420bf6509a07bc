#include "core/framework/executor/start_phase.h"

#include <algorithm>
#include <utility>

namespace quorate::executor {

StartPhase::Verdict StartPhase::OnResult(io::Instant now, bool passed) {
  const io::Duration interval = options_.interval;
  const bool counts =
      passed || (now >= options_.grace_end && probe_started_ >= regular_due_);
  if (counts) regular_due_ = now + interval;
  if (std::exchange(confirming_, passed) && counts)
    return {.ends_phase = true, .pause = interval};
  if (passed) return {.pause = std::min(interval, kConfirmAfter)};
  // The extra probes do not postpone a regular one.
  const io::Instant due = std::max(regular_due_, options_.grace_end);
  return {.counts = counts,
          .pause = std::min({PauseAfterFailure(now), interval,
                             std::max(due - now, io::Duration::zero())})};
}

// The pause stays below a second for a minute. Probes that are slow take at
// most a third of the time.
io::Duration StartPhase::PauseAfterFailure(io::Instant now) const {
  if (options_.fixed_pause > io::Duration::zero()) return options_.fixed_pause;
  const io::Duration age = now - options_.started;
  return std::max({kMinPause,
                   std::min<io::Duration>(age / 16, std::chrono::seconds(1)),
                   std::min(age / 64, kMaxPause), 2 * (now - probe_started_)});
}

}  // namespace quorate::executor
