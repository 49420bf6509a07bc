// Exponential back-off: each delay is twice the previous one, up to a limit.
//
//   Backoff backoff_{100ms, 5s};
//   retry_ = clock.RunAfter(backoff_.NextWithJitter(random), [this] { Try();
//   }); backoff_.Reset();  // After a success.

#ifndef QUORATE_CORE_BASE_BACKOFF_H_
#define QUORATE_CORE_BASE_BACKOFF_H_

#include <algorithm>

#include "io/clock.h"
#include "io/random.h"

namespace quorate {

// Copyable, so that a chain of retries can carry it in its callback.
class Backoff {
 public:
  // The first delay is `first`, even if that exceeds `limit`.
  constexpr Backoff(io::Duration first, io::Duration limit)
      : first_(first), limit_(limit), delay_(first) {}

  // Returns the current delay and doubles the following one.
  io::Duration Next() {
    const io::Duration delay = delay_;
    delay_ = std::min(2 * delay_, limit_);
    return delay;
  }

  // Like Next(), but uniform between half of the delay and all of it, so that
  // clients that failed together do not retry together.
  io::Duration NextWithJitter(io::Random& random) {
    const io::Duration delay = Next();
    return random.Between(delay / 2, delay);
  }

  // The value that Next() will return.
  io::Duration delay() const { return delay_; }

  void Reset() { delay_ = first_; }

 private:
  io::Duration first_;
  io::Duration limit_;
  io::Duration delay_;
};

}  // namespace quorate

#endif  // QUORATE_CORE_BASE_BACKOFF_H_
