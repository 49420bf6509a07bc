// A job's schedule, in either notation, and the job's position in it.
//
//   absl::StatusOr<Schedule> schedule =
//       Schedule::FromIso8601("R3//PT1H", "", posted);
//   ScheduleCursor cursor = schedule->Begin();
//   DueTimes due = schedule->TakeDue(now, cursor);
//
// The due times depend only on the text, the zone and the time at which the
// schedule was posted. They do not depend on when TakeDue is called.

#ifndef QUORATE_CORE_PROTOCOL_SCHEDULES_SCHEDULE_H_
#define QUORATE_CORE_PROTOCOL_SCHEDULES_SCHEDULE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/schedules/calendar.h"
#include "core/protocol/schedules/cron.h"
#include "core/protocol/schedules/repeating_interval.h"

namespace quorate::chronos {

// Only moves forward, so a clock that jumps back repeats no due time.
struct ScheduleCursor {
  // The next time of the recurrence, even if no repetition remains.
  std::optional<Millis> next;
  // Absent for a schedule that repeats forever.
  std::optional<int64_t> remaining;
  // Whether any due time has been taken.
  bool advanced = false;

  bool operator==(const ScheduleCursor&) const = default;
  // Absent if the schedule has ended.
  std::optional<Millis> due() const {
    return remaining == 0 ? std::nullopt : next;
  }
};

// Consecutive due times.
struct DueTimes {
  int64_t count = 0;
  Millis first = 0;
  Millis before_last = 0;  // Meaningful only if `count` is at least 2.
  Millis last = 0;
};

class Schedule {
 public:
  // The errors are those of RepeatingInterval::Parse and Cron::Parse.
  static absl::StatusOr<Schedule> FromIso8601(absl::string_view text,
                                              absl::string_view zone,
                                              Millis posted);
  static absl::StatusOr<Schedule> FromCron(absl::string_view text,
                                           absl::string_view zone,
                                           Millis posted);

  // An ISO 8601 schedule whose start is in the past is first due at the time
  // at which it was posted, and then at the multiples of its period.
  ScheduleCursor Begin() const;

  // The time to use as `posted` if a run may start at most `epsilon` late. If
  // the latest past due time is older than that, it is the next due time, or
  // the start if there is none.
  Millis FirstTimeWithin(Millis epsilon) const;

  // The time to use as `posted` if this schedule replaces another at `now`, so
  // that no past time becomes due. No value if all its times are past. A start
  // within the last minute is a client's way to say "now".
  std::optional<Millis> FirstTimeAsReplacement(Millis now) const;

  // Moves `cursor` past all due times up to `now`. Each uses one repetition.
  DueTimes TakeDue(Millis now, ScheduleCursor& cursor) const;

  // For a job that is enabled again: passes over the times up to `now` without
  // using repetitions. An ISO 8601 schedule that has never been due starts now.
  void Resume(Millis now, ScheduleCursor& cursor) const;

  // The first time of the recurrence that is later than `time`.
  std::optional<Millis> After(Millis time) const {
    return recurrence().After(time);
  }

  // The next `limit` due times, or all that remain.
  std::vector<Millis> Preview(ScheduleCursor cursor, int limit) const;

  // The text as posted. Once an ISO 8601 schedule has advanced, the text has
  // the remaining count and the next start.
  std::string Text(const ScheduleCursor& cursor) const;

  // Whether a job that is posted again with `other` keeps this schedule and its
  // cursor. True for the same text and for any text that Text has returned,
  // except that a finished schedule with an empty start begins again.
  bool IsContinuedBy(const Schedule& other, const ScheduleCursor& cursor) const;

  bool RepeatsWithinASecond() const;
  const absl::TimeZone& zone() const;

 private:
  using Rule = std::variant<RepeatingInterval, Cron>;

  Schedule(Rule rule, absl::string_view text, Millis posted)
      : rule_(std::move(rule)), text_(text), posted_(posted) {}

  const Recurrence& recurrence() const;
  // Null for a cron expression.
  const RepeatingInterval* interval() const {
    return std::get_if<RepeatingInterval>(&rule_);
  }

  Rule rule_;
  std::string text_;
  Millis posted_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_PROTOCOL_SCHEDULES_SCHEDULE_H_
