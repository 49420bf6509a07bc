#ifndef QUORATE_CORE_PROTOCOL_SCHEDULES_RECURRENCE_H_
#define QUORATE_CORE_PROTOCOL_SCHEDULES_RECURRENCE_H_

#include <cstdint>
#include <optional>

#include "core/protocol/schedules/calendar.h"

namespace quorate::chronos {

// An immutable, increasing sequence of times that ends at kEndOfTime.
class Recurrence {
 public:
  struct Span {
    int64_t count = 0;
    Millis last = 0;  // Meaningful only if `count` is positive.
  };

  virtual ~Recurrence() = default;

  // The first time later than `time`, if there is one.
  virtual std::optional<Millis> After(Millis time) const = 0;

  // The first `limit` times in (after, until]. Equivalent to calling After
  // repeatedly, but fast enough for an outage of years.
  virtual Span Between(Millis after, Millis until, int64_t limit) const = 0;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_PROTOCOL_SCHEDULES_RECURRENCE_H_
