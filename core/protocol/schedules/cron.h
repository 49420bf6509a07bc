// Five-field cron expressions, as in crontab(5): "0 3 * * MON-FRI".

#ifndef QUORATE_CORE_PROTOCOL_SCHEDULES_CRON_H_
#define QUORATE_CORE_PROTOCOL_SCHEDULES_CRON_H_

#include <cstdint>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/protocol/schedules/calendar.h"
#include "core/protocol/schedules/recurrence.h"

namespace quorate::chronos {

// When the zone's offset changes, an expression that matches all 24 hours
// follows elapsed time: it matches in both passes of a repeated hour. Any other
// expression matches once per local time, as FromLocal resolves it. If its
// minute or hour starts with '*', it also matches in the second pass.
class Cron final : public Recurrence {
 public:
  // Supports lists, ranges, steps, names of months and days, and the macros
  // @hourly to @yearly. If neither day field starts with '*', a day matches if
  // either field does. InvalidArgument for bad syntax, an unknown zone, and an
  // expression that never matches.
  static absl::StatusOr<Cron> Parse(absl::string_view text,
                                    absl::string_view zone_name);

  std::optional<Millis> After(Millis time) const override;
  Span Between(Millis after, Millis until, int64_t limit) const override;

  const absl::TimeZone& zone() const { return zone_; }

 private:
  Cron() = default;

  bool MatchesSomeDay() const;
  bool MatchesDay(absl::CivilDay day) const;
  bool Matches(absl::CivilMinute local) const;
  // The first match at or after `local`, ignoring the zone.
  std::optional<absl::CivilMinute> NextLocal(absl::CivilMinute local) const;
  // Whether the offset is constant from a day before `time` to a day after it.
  bool OffsetIsStable(Millis time) const;
  bool MatchesNearOffsetChange(Millis time) const;

  // Bit n is set if the value n matches. Sunday is weekday 0.
  uint64_t minutes_ = 0;
  uint64_t hours_ = 0;
  uint64_t days_ = 0;
  uint64_t months_ = 0;
  uint64_t weekdays_ = 0;
  bool either_day_field_ = false;
  bool has_wildcard_time_ = false;
  absl::TimeZone zone_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_PROTOCOL_SCHEDULES_CRON_H_
