// Times, time zones and their text forms, as Chronos reads and writes them.

#ifndef QUORATE_CORE_PROTOCOL_SCHEDULES_CALENDAR_H_
#define QUORATE_CORE_PROTOCOL_SCHEDULES_CALENDAR_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/civil_time.h"
#include "absl/time/time.h"

namespace quorate::chronos {

// Milliseconds: since 1970-01-01 UTC for a time, or the length of an interval.
using Millis = int64_t;

inline constexpr Millis kSecond = 1000;
inline constexpr Millis kMinute = 60 * kSecond;
inline constexpr Millis kHour = 60 * kMinute;
inline constexpr Millis kDay = 24 * kHour;

// 9999-12-31T00:00:00Z. No schedule has a due time after it, so that every due
// time has a four-digit year in every zone.
inline constexpr Millis kEndOfTime = 253402214400000;

// Accepts tz database names ("Europe/Berlin"), fixed offsets ("GMT+2",
// "UTC-03:30"; positive is east of Greenwich) and Java's short names ("PST"),
// which stand for regions with daylight saving time. The empty name is UTC.
// The rules come from the system's tzdata. InvalidArgument for any other name.
absl::StatusOr<absl::TimeZone> FindTimeZone(absl::string_view name);

// A date and time as written, before a zone is applied.
struct DateTime {
  absl::CivilSecond civil;
  Millis fraction = 0;
  std::optional<int> offset_seconds;
};

// Parses "2030-01-01T04:00:00.000+09:00". The offset, the fraction and trailing
// fields may be left out, and fields after the year may have one digit.
// InvalidArgument for other text and for dates that do not exist.
absl::StatusOr<DateTime> ParseDateTime(absl::string_view text);

// A local time that occurs twice means its first occurrence. One that is
// skipped moves forward by the length of the gap: 02:15 becomes 03:15.
Millis FromLocal(absl::CivilSecond local, const absl::TimeZone& zone);

// "2030-01-01T04:00:00.000+09:00", with "Z" for a zero offset.
std::string FormatTime(Millis time,
                       const absl::TimeZone& zone = absl::UTCTimeZone());

// An ISO 8601 duration. Months and days are calendar units, whose length
// depends on the date and the zone; `exact` is elapsed time.
struct Period {
  int64_t months = 0;
  int64_t days = 0;
  Millis exact = 0;

  bool operator==(const Period&) const = default;
  bool is_zero() const { return *this == Period{}; }
  // The length if every month had 30 days and every day 24 hours.
  Millis nominal() const { return (30 * months + days) * kDay + exact; }
};

// Parses "P1Y2M3W4DT5H6M7.5S" in either case; "P" is zero. InvalidArgument for
// other text, and for a component longer than 10,000 years.
absl::StatusOr<Period> ParsePeriod(absl::string_view text);

// Quotes user input for an error message: escaped, and cut after 100 bytes.
std::string Quoted(absl::string_view text);

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_PROTOCOL_SCHEDULES_CALENDAR_H_
