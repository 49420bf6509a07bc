// ISO 8601 repeating intervals: "R5/2030-01-31T04:00:00Z/P1M".

#ifndef QUORATE_CORE_PROTOCOL_SCHEDULES_REPEATING_INTERVAL_H_
#define QUORATE_CORE_PROTOCOL_SCHEDULES_REPEATING_INTERVAL_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/schedules/calendar.h"
#include "core/protocol/schedules/recurrence.h"

namespace quorate::chronos {

// Time n is the start plus n periods, always computed from the start, so that a
// monthly job that starts on 31 January returns to the 31st after February.
// The sequence ignores the repetition count, which ScheduleCursor applies.
class RepeatingInterval final : public Recurrence {
 public:
  // A non-empty `zone_name` replaces the offset of the start and keeps its
  // local fields. An empty start means `now`. InvalidArgument for bad syntax, a
  // start before 1970-01-01T00:00:01Z, and a zero period that repeats.
  static absl::StatusOr<RepeatingInterval> Parse(absl::string_view text,
                                                 absl::string_view zone_name,
                                                 Millis now);

  std::optional<Millis> After(Millis time) const override;
  Span Between(Millis after, Millis until, int64_t limit) const override;

  // Absent for "R/", which repeats forever.
  std::optional<int64_t> repetitions() const { return repetitions_; }
  Millis start() const { return start_; }
  bool has_explicit_start() const { return has_explicit_start_; }
  const Period& period() const { return period_; }
  const absl::TimeZone& zone() const { return zone_; }

  // The interval's text with another count and start.
  std::string Format(std::optional<int64_t> repetitions, Millis start) const;

 private:
  RepeatingInterval() = default;

  absl::Status ParseStart(absl::string_view text, absl::string_view zone_name,
                          Millis now);
  Millis Nth(int64_t n) const;
  // The number of times up to and including `time`.
  int64_t CountUntil(Millis time) const;

  std::optional<int64_t> repetitions_;
  bool has_explicit_start_ = false;
  Millis start_ = 0;
  // As written, even if that local time is skipped on the first day.
  absl::CivilSecond local_start_;
  absl::TimeZone zone_;
  Period period_;
  std::string period_text_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_PROTOCOL_SCHEDULES_REPEATING_INTERVAL_H_
