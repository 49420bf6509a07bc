// Grants permits at a limited rate: evenly spaced, and in the order in which
// they were requested.
//
//   RateLimiter limiter(clock, RateLimit{1, minutes(10)});
//   limiter.Acquire(agent_id, [&] { Remove(agent_id); });
//   limiter.Cancel(agent_id);   // The agent has come back.

#ifndef QUORATE_CORE_MASTER_STATE_RATE_LIMITER_H_
#define QUORATE_CORE_MASTER_STATE_RATE_LIMITER_H_

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "io/clock.h"

namespace quorate::master {

struct RateLimit {
  int permits = 1;
  io::Duration period = std::chrono::seconds(1);
};

class RateLimiter {
 public:
  // Without a limit, every permit is granted at once. `clock` outlives the
  // limiter.
  RateLimiter(io::Clock& clock, std::optional<RateLimit> limit);

  // Calls `granted` when it is the turn of `id`, either at once or from the
  // event loop. `id` must not be waiting already.
  void Acquire(const std::string& id, std::function<void()> granted);
  // Withdraws the request of `id`. Returns false if `id` is not waiting.
  bool Cancel(const std::string& id);

  size_t waiting() const { return queue_.size(); }

 private:
  void Arm();

  io::Clock& clock_;
  const io::Duration distance_;
  io::Instant next_;  // No permit is granted before this time.
  std::deque<std::pair<std::string, std::function<void()>>> queue_;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_STATE_RATE_LIMITER_H_
