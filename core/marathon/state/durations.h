// Durations from the numbers in a definition.

#ifndef QUORATE_CORE_MARATHON_STATE_DURATIONS_H_
#define QUORATE_CORE_MARATHON_STATE_DURATIONS_H_

#include <algorithm>
#include <chrono>

#include "io/clock.h"

namespace quorate::marathon {

// Limits the result to about 30 years, so that adding it to a time is safe.
inline io::Duration FromSeconds(double seconds) {
  return std::chrono::round<io::Duration>(
      std::chrono::duration<double>(std::clamp(seconds, 0.0, 1e9)));
}

inline io::Duration FromSeconds(std::integral auto seconds) {
  return FromSeconds(static_cast<double>(seconds));
}

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_DURATIONS_H_
