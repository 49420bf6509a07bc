// A timer for "nothing has arrived in time" that does not mistake a stall of
// this process for the silence of a peer.
//
// After a stall, the event loop runs overdue timers before it reads its
// sockets. A Timeout that is run late therefore waits a moment longer, once, so
// that an answer that has arrived meanwhile can cancel it.

#ifndef QUORATE_CORE_BASE_HTTP_TIMEOUT_H_
#define QUORATE_CORE_BASE_HTTP_TIMEOUT_H_

#include <chrono>
#include <utility>

#include "io/clock.h"

namespace quorate::http {

class Timeout {
 public:
  // A timer that runs later than this shows a stall.
  static constexpr io::Duration kStall = std::chrono::milliseconds(100);
  static constexpr io::Duration kTimeToRead = std::chrono::seconds(1);

  Timeout() = default;
  Timeout(const Timeout&) = delete;
  Timeout& operator=(const Timeout&) = delete;

  // Replaces the previous timeout. `expired` may destroy this object.
  template <typename Callback>
  void Start(io::Clock& clock, io::Duration limit, Callback expired) {
    clock_ = &clock;
    started_ = clock.Now();
    limit_ = limit;
    timer_ = clock.RunAfter(limit, [this, expired = std::move(expired)] {
      if (clock_->Now() - started_ - kStall <= limit_) return expired();
      timer_ = clock_->RunAfter(kTimeToRead, expired);
    });
  }

  void Cancel() { timer_.Cancel(); }

 private:
  io::Clock* clock_ = nullptr;
  io::Instant started_;
  io::Duration limit_{};
  io::Timer timer_;
};

// Does the same on a plain timer, which must not be moved while it is pending.
template <typename Callback>
void StartTimeout(io::Clock& clock, io::Duration limit, io::Timer& timer,
                  Callback expired) {
  timer = clock.RunAfter(limit, [&clock, &timer, limit, started = clock.Now(),
                                 expired = std::move(expired)] {
    if (clock.Now() - started - Timeout::kStall <= limit) return expired();
    timer = clock.RunAfter(Timeout::kTimeToRead, expired);
  });
}

}  // namespace quorate::http

#endif  // QUORATE_CORE_BASE_HTTP_TIMEOUT_H_
