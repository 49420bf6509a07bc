#include "core/protocol/schedules/repeating_interval.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"

namespace quorate::chronos {

absl::StatusOr<RepeatingInterval> RepeatingInterval::Parse(
    absl::string_view text, absl::string_view zone_name, Millis now) {
  std::vector<absl::string_view> parts =
      absl::StrSplit(absl::StripAsciiWhitespace(text), '/');
  if (parts.size() != 3 || !absl::ConsumePrefix(&parts[0], "R")) {
    return absl::InvalidArgumentError(
        absl::StrCat(Quoted(text),
                     " does not have the form R[count]/[start]/period, like "
                     "R/2030-01-01T04:00:00Z/P1D"));
  }
  RepeatingInterval interval;
  if (!parts[0].empty()) {
    int64_t count = 0;
    if (!std::all_of(parts[0].begin(), parts[0].end(), absl::ascii_isdigit) ||
        !absl::SimpleAtoi(parts[0], &count)) {
      return absl::InvalidArgumentError(
          absl::StrCat("the repetition count ", Quoted(parts[0]),
                       " is not a non-negative 64-bit integer"));
    }
    interval.repetitions_ = count;
  }
  RETURN_IF_ERROR(interval.ParseStart(parts[1], zone_name, now));
  ASSIGN_OR_RETURN(const Period period, ParsePeriod(parts[2]));
  if (period.is_zero() && interval.repetitions_.value_or(2) > 1) {
    return absl::InvalidArgumentError(
        "a zero period cannot repeat; use R1 or a longer period");
  }
  interval.period_ = period;
  interval.period_text_ = std::string(parts[2]);
  return interval;
}

absl::Status RepeatingInterval::ParseStart(absl::string_view text,
                                           absl::string_view zone_name,
                                           Millis now) {
  ASSIGN_OR_RETURN(zone_, FindTimeZone(zone_name));
  has_explicit_start_ = !text.empty();
  if (!has_explicit_start_) {
    start_ = now;
    local_start_ = zone_.At(absl::FromUnixMillis(now)).cs;
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const DateTime written, ParseDateTime(text));
  if (zone_name.empty()) {
    zone_ = absl::FixedTimeZone(written.offset_seconds.value_or(0));
  }
  local_start_ = written.civil;
  start_ = FromLocal(local_start_, zone_) + written.fraction;
  if (start_ < kSecond || start_ > kEndOfTime) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the start ", Quoted(text),
        " is not between 1970-01-01T00:00:01Z and 9999-12-31T00:00:00Z"));
  }
  return absl::OkStatus();
}

Millis RepeatingInterval::Nth(int64_t n) const {
  if (n == 0 || (period_.months == 0 && period_.days == 0)) {
    return start_ + n * period_.exact;
  }
  const absl::CivilMonth month =
      absl::CivilMonth(local_start_) + n * period_.months;
  const absl::CivilDay last_day = absl::CivilDay(month + 1) - 1;
  const absl::CivilDay day =
      std::min(absl::CivilDay(month) + (local_start_.day() - 1), last_day) +
      n * period_.days;
  const absl::CivilSecond local(day.year(), day.month(), day.day(),
                                local_start_.hour(), local_start_.minute(),
                                local_start_.second());
  return FromLocal(local, zone_) + start_ % kSecond + n * period_.exact;
}

int64_t RepeatingInterval::CountUntil(Millis time) const {
  time = std::min(time, kEndOfTime);
  if (time < start_) return 0;
  if (period_.is_zero()) return 1;
  const int64_t estimate = (time - start_) / period_.nominal();
  if (period_.months == 0 && period_.days == 0) return estimate + 1;
  // Invariant: Nth(low) <= time < Nth(high).
  int64_t low = 0;
  int64_t high = 2 * estimate + 3;
  while (high - low > 1) {
    const int64_t middle = low + (high - low) / 2;
    (Nth(middle) <= time ? low : high) = middle;
  }
  return low + 1;
}

std::optional<Millis> RepeatingInterval::After(Millis time) const {
  const Millis next = Nth(CountUntil(time));
  if (next <= time || next > kEndOfTime) return std::nullopt;
  return next;
}

Recurrence::Span RepeatingInterval::Between(Millis after, Millis until,
                                            int64_t limit) const {
  const int64_t first = CountUntil(after);
  const int64_t count = std::min(CountUntil(until) - first, limit);
  if (count <= 0) return {};
  return {.count = count, .last = Nth(first + count - 1)};
}

std::string RepeatingInterval::Format(std::optional<int64_t> repetitions,
                                      Millis start) const {
  return absl::StrCat("R", repetitions ? absl::StrCat(*repetitions) : "", "/",
                      FormatTime(start, zone_), "/", period_text_);
}

}  // namespace quorate::chronos
