#include "core/log/node/running_time.h"

#include <algorithm>
#include <chrono>

#include "core/log/node/tick.h"

namespace quorate::log {
namespace {

// With the built-in election, a leader has almost certainly been replaced after
// a longer stall, and steps down before it serves another request. An
// application that holds the election itself sets its own limit.
constexpr io::Duration kMaxForgivenStall = std::chrono::seconds(10);

}  // namespace

void RunningTime::OnTick() {
  stalled_ += CurrentStall();
  last_tick_ = clock_.Now();
}

io::Duration RunningTime::CurrentStall() const {
  if (!last_tick_) return {};
  // Each tick advances the time, so a slow process still reaches its timeouts.
  const io::Duration stall =
      std::max(clock_.Now() - *last_tick_ - TickInterval(options_),
               io::Duration::zero());
  return options_.builtin_election ? std::min(stall, kMaxForgivenStall) : stall;
}

}  // namespace quorate::log
