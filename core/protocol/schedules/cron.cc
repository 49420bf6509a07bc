#include "core/protocol/schedules/cron.h"

#include <algorithm>
#include <bit>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"

namespace quorate::chronos {
namespace {

struct Field {
  absl::string_view title;
  int min;
  int max;
  absl::string_view names;  // Three letters for each value, from `min` on.
};

constexpr Field kFields[] = {
    {"minute", 0, 59, ""},
    {"hour", 0, 23, ""},
    {"day of month", 1, 31, ""},
    {"month", 1, 12, "JANFEBMARAPRMAYJUNJULAUGSEPOCTNOVDEC"},
    {"day of week", 0, 7, "SUNMONTUEWEDTHUFRISAT"},
};

constexpr std::pair<absl::string_view, absl::string_view> kMacros[] = {
    {"@hourly", "0 * * * *"},   {"@daily", "0 0 * * *"},
    {"@midnight", "0 0 * * *"}, {"@weekly", "0 0 * * 0"},
    {"@monthly", "0 0 1 * *"},  {"@yearly", "0 0 1 1 *"},
    {"@annually", "0 0 1 1 *"},
};

constexpr uint64_t kAllHours = (uint64_t{1} << 24) - 1;
constexpr int kLastSunday = 7;

bool HasBit(uint64_t bits, int n) { return ((bits >> n) & 1) != 0; }
int HighestBit(uint64_t bits) { return 63 - std::countl_zero(bits); }

std::optional<int> ParseNumber(absl::string_view text, int min, int max) {
  int value = 0;
  if (!std::all_of(text.begin(), text.end(), absl::ascii_isdigit) ||
      !absl::SimpleAtoi(text, &value) || value < min || value > max) {
    return std::nullopt;
  }
  return value;
}

std::optional<int> ParseValue(absl::string_view text, const Field& field) {
  for (int i = 0; 3 * i < field.names.size(); ++i) {
    if (absl::EqualsIgnoreCase(text, field.names.substr(3 * i, 3))) {
      return field.min + i;
    }
  }
  return ParseNumber(text, field.min, field.max);
}

// Parses one element of a list: "*", "5" or "1-5", each with an optional step.
std::optional<uint64_t> ParseRange(absl::string_view text, const Field& field) {
  const std::vector<absl::string_view> stepped = absl::StrSplit(text, '/');
  const std::vector<absl::string_view> ends = absl::StrSplit(stepped[0], '-');
  if (stepped.size() > 2 || ends.size() > 2) return std::nullopt;
  const bool has_step = stepped.size() == 2;
  const std::optional<int> step =
      has_step ? ParseNumber(stepped[1], 1, field.max + 1) : 1;
  std::optional<int> first = field.min;
  std::optional<int> last = field.max;
  if (stepped[0] != "*") {
    first = ParseValue(ends[0], field);
    if (ends.size() == 2 || !has_step) last = ParseValue(ends.back(), field);
  }
  if (!step || !first || !last) return std::nullopt;
  // "FRI-SUN" ends on the Sunday that follows.
  if (field.max == kLastSunday && *first > 0 && *last == 0) last = kLastSunday;
  if (*first > *last) return std::nullopt;
  uint64_t bits = 0;
  for (int n = *first; n <= *last; n += *step) bits |= uint64_t{1} << n;
  return bits;
}

absl::StatusOr<uint64_t> ParseField(absl::string_view text,
                                    const Field& field) {
  uint64_t bits = 0;
  for (const absl::string_view element : absl::StrSplit(text, ',')) {
    const std::optional<uint64_t> range = ParseRange(element, field);
    if (!range) {
      return absl::InvalidArgumentError(absl::StrCat(
          Quoted(element), " is not valid in the ", field.title,
          " field; use *, a value from ", field.min, " to ", field.max,
          " or an ascending range, each with an optional /step"));
    }
    bits |= *range;
  }
  return bits;
}

absl::TimeZone::CivilInfo LocalAt(const absl::TimeZone& zone, Millis time) {
  return zone.At(absl::FromUnixMillis(time));
}

}  // namespace

absl::StatusOr<Cron> Cron::Parse(absl::string_view text,
                                 absl::string_view zone_name) {
  text = absl::StripAsciiWhitespace(text);
  for (const auto& [macro, expansion] : kMacros) {
    if (absl::EqualsIgnoreCase(text, macro)) text = expansion;
  }
  const std::vector<absl::string_view> words =
      absl::StrSplit(text, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  if (words.size() != std::size(kFields)) {
    return absl::InvalidArgumentError(
        absl::StrCat(Quoted(text),
                     " does not have the five fields minute, hour, day of "
                     "month, month and day of week, like '0 3 * * MON-FRI'"));
  }
  Cron cron;
  uint64_t* const sets[] = {&cron.minutes_, &cron.hours_, &cron.days_,
                            &cron.months_, &cron.weekdays_};
  for (size_t i = 0; i < words.size(); ++i) {
    ASSIGN_OR_RETURN(*sets[i], ParseField(words[i], kFields[i]));
  }
  if (HasBit(cron.weekdays_, kLastSunday)) cron.weekdays_ |= 1;
  cron.either_day_field_ = words[2][0] != '*' && words[4][0] != '*';
  cron.has_wildcard_time_ = words[0][0] == '*' || words[1][0] == '*';
  if (!cron.MatchesSomeDay()) {
    return absl::InvalidArgumentError(absl::StrCat(
        Quoted(text), " never matches: none of its months has such a day"));
  }
  ASSIGN_OR_RETURN(cron.zone_, FindTimeZone(zone_name));
  return cron;
}

bool Cron::MatchesSomeDay() const {
  constexpr int kLeapYear = 2000;
  const int first_day = std::countr_zero(days_);
  for (int month = 1; month <= 12; ++month) {
    if (HasBit(months_, month) &&
        absl::CivilDay(kLeapYear, month, first_day).month() == month) {
      return true;
    }
  }
  return either_day_field_;
}

bool Cron::MatchesDay(absl::CivilDay day) const {
  if (!HasBit(months_, day.month())) return false;
  const bool by_number = HasBit(days_, day.day());
  // absl::Weekday starts with Monday.
  const bool by_name =
      HasBit(weekdays_, (static_cast<int>(absl::GetWeekday(day)) + 1) % 7);
  return either_day_field_ ? by_number || by_name : by_number && by_name;
}

bool Cron::Matches(absl::CivilMinute local) const {
  return HasBit(minutes_, local.minute()) && HasBit(hours_, local.hour()) &&
         MatchesDay(absl::CivilDay(local));
}

std::optional<absl::CivilMinute> Cron::NextLocal(
    absl::CivilMinute local) const {
  while (local.year() <= 9999) {
    const uint64_t minutes_left = minutes_ >> local.minute();
    if (!HasBit(months_, local.month())) {
      local = absl::CivilMonth(local) + 1;
    } else if (!MatchesDay(absl::CivilDay(local))) {
      local = absl::CivilDay(local) + 1;
    } else if (!HasBit(hours_, local.hour()) || minutes_left == 0) {
      local = absl::CivilHour(local) + 1;
    } else {
      return local + std::countr_zero(minutes_left);
    }
  }
  return std::nullopt;
}

bool Cron::OffsetIsStable(Millis time) const {
  return LocalAt(zone_, time - kDay).offset ==
         LocalAt(zone_, time + kDay).offset;
}

bool Cron::MatchesNearOffsetChange(Millis time) const {
  const absl::TimeZone::CivilInfo local = LocalAt(zone_, time);
  if (hours_ == kAllHours) return Matches(absl::CivilMinute(local.cs));
  if (has_wildcard_time_ && Matches(absl::CivilMinute(local.cs))) return true;
  // The second candidate is a skipped local time that moves forward to `time`.
  const int gap = local.offset - LocalAt(zone_, time - kDay).offset;
  for (const absl::CivilSecond candidate : {local.cs, local.cs - gap}) {
    if (Matches(absl::CivilMinute(candidate)) &&
        FromLocal(candidate, zone_) == time) {
      return true;
    }
  }
  return false;
}

std::optional<Millis> Cron::After(Millis time) const {
  if (time >= kEndOfTime) return std::nullopt;
  Millis minute = (std::max<Millis>(time, 0) / kMinute + 1) * kMinute;
  while (minute <= kEndOfTime) {
    if (!OffsetIsStable(minute)) {
      if (MatchesNearOffsetChange(minute)) return minute;
      minute += kMinute;
      continue;
    }
    const absl::CivilMinute local(LocalAt(zone_, minute).cs);
    const std::optional<absl::CivilMinute> next = NextLocal(local);
    if (!next) return std::nullopt;
    const Millis distance = (*next - local) * kMinute;
    if (distance == 0) return minute;
    // The offset is known for one day. Beyond that, stop a day short of the
    // match, which is more than any change of the offset can move it.
    minute += distance <= kDay ? distance : std::max(kDay, distance - kDay);
  }
  return std::nullopt;
}

Recurrence::Span Cron::Between(Millis after, Millis until,
                               int64_t limit) const {
  until = std::min(until, kEndOfTime);
  Span span;
  while (span.count < limit) {
    const std::optional<Millis> next = After(after);
    if (!next || *next > until) break;
    ++span.count;
    after = *next;
    if (until - after >= kDay && OffsetIsStable(after)) {
      // Count the remaining matches of this local day at once.
      const absl::CivilSecond local = LocalAt(zone_, after).cs;
      const int64_t rest =
          std::popcount(minutes_ >> (local.minute() + 1)) +
          std::popcount(hours_ >> (local.hour() + 1)) * std::popcount(minutes_);
      if (rest <= limit - span.count) {
        span.count += rest;
        after += (HighestBit(hours_) - local.hour()) * kHour +
                 (HighestBit(minutes_) - local.minute()) * kMinute;
      }
    }
    span.last = after;
  }
  return span;
}

}  // namespace quorate::chronos
