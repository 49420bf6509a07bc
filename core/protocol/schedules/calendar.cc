#include "core/protocol/schedules/calendar.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace quorate::chronos {
namespace {

constexpr std::pair<absl::string_view, absl::string_view> kJavaShortNames[] = {
    {"ACT", "Australia/Darwin"},
    {"AET", "Australia/Sydney"},
    {"AGT", "America/Argentina/Buenos_Aires"},
    {"ART", "Africa/Cairo"},
    {"AST", "America/Anchorage"},
    {"BET", "America/Sao_Paulo"},
    {"BST", "Asia/Dhaka"},
    {"CAT", "Africa/Harare"},
    {"CNT", "America/St_Johns"},
    {"CST", "America/Chicago"},
    {"CTT", "Asia/Shanghai"},
    {"EAT", "Africa/Addis_Ababa"},
    {"ECT", "Europe/Paris"},
    {"EST", "America/New_York"},
    {"HST", "Pacific/Honolulu"},
    {"IET", "America/Indiana/Indianapolis"},
    {"IST", "Asia/Kolkata"},
    {"JST", "Asia/Tokyo"},
    {"MIT", "Pacific/Apia"},
    {"MST", "America/Denver"},
    {"NET", "Asia/Yerevan"},
    {"NST", "Pacific/Auckland"},
    {"PLT", "Asia/Karachi"},
    {"PNT", "America/Phoenix"},
    {"PRT", "America/Puerto_Rico"},
    {"PST", "America/Los_Angeles"},
    {"SST", "Pacific/Guadalcanal"},
    {"VST", "Asia/Ho_Chi_Minh"},
};

// Consumes between `min` and `max` digits; `max` is at most 18.
std::optional<int64_t> ConsumeDigits(absl::string_view& text, size_t min,
                                     size_t max) {
  size_t length = 0;
  int64_t value = 0;
  while (length < std::min(max, text.size()) &&
         absl::ascii_isdigit(text[length])) {
    value = 10 * value + (text[length++] - '0');
  }
  if (length < min) return std::nullopt;
  text.remove_prefix(length);
  return value;
}

// Consumes an optional ".123"; digits beyond milliseconds are dropped.
std::optional<Millis> ConsumeFraction(absl::string_view& text) {
  if (!absl::ConsumePrefix(&text, ".") && !absl::ConsumePrefix(&text, ",")) {
    return 0;
  }
  const size_t before = text.size();
  std::optional<int64_t> value = ConsumeDigits(text, 1, 3);
  if (!value) return std::nullopt;
  for (size_t digits = before - text.size(); digits < 3; ++digits) *value *= 10;
  ConsumeDigits(text, 0, 6);
  return value;
}

// Parses "+9", "+09", "+0900" or "-03:30" into seconds.
std::optional<int> ParseOffset(absl::string_view text) {
  const bool negative = absl::ConsumePrefix(&text, "-");
  if (!negative && !absl::ConsumePrefix(&text, "+")) return std::nullopt;
  const std::optional<int64_t> hours = ConsumeDigits(text, 1, 2);
  std::optional<int64_t> minutes = 0;
  if (absl::ConsumePrefix(&text, ":") || !text.empty()) {
    minutes = ConsumeDigits(text, 2, 2);
  }
  if (!hours || !minutes || !text.empty() || *hours > 23 || *minutes > 59) {
    return std::nullopt;
  }
  return static_cast<int>((negative ? -60 : 60) * (60 * *hours + *minutes));
}

// LoadTimeZone also takes file paths and the name "localtime", which would make
// a schedule depend on the host of the current leader.
bool IsDatabaseName(absl::string_view name) {
  constexpr size_t kMaxLength = 64;
  return name.size() <= kMaxLength && absl::ascii_isupper(name.front()) &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains("/_+-", c);
         });
}

struct PeriodUnit {
  char letter;
  int64_t Period::* field;
  int64_t scale;
  int64_t per_year;
};

constexpr PeriodUnit kDateUnits[] = {{'Y', &Period::months, 12, 1},
                                     {'M', &Period::months, 1, 12},
                                     {'W', &Period::days, 7, 53},
                                     {'D', &Period::days, 1, 366}};
constexpr PeriodUnit kTimeUnits[] = {
    {'H', &Period::exact, kHour, 366 * 24},
    {'M', &Period::exact, kMinute, 366 * 24 * 60},
    {'S', &Period::exact, kSecond, 366 * 24 * 3600}};

// Consumes one component if it has this unit and is within the limit.
void ConsumeComponent(absl::string_view& text, const PeriodUnit& unit,
                      Period& period) {
  constexpr int64_t kMaxYears = 10000;
  absl::string_view rest = text;
  const std::optional<int64_t> whole = ConsumeDigits(rest, 1, 18);
  const std::optional<Millis> fraction =
      unit.letter == 'S' ? ConsumeFraction(rest) : 0;
  if (!whole || !fraction || *whole > kMaxYears * unit.per_year ||
      rest.empty() || absl::ascii_toupper(rest.front()) != unit.letter) {
    return;
  }
  period.*unit.field += *whole * unit.scale + *fraction;
  text = rest.substr(1);
}

bool ConsumeLetter(absl::string_view& text, char upper) {
  if (text.empty() || absl::ascii_toupper(text.front()) != upper) return false;
  text.remove_prefix(1);
  return true;
}

// Consumes an optional separator and the one or two digits after it.
bool ConsumeField(absl::string_view& text, char separator, int64_t& field) {
  if (!ConsumeLetter(text, separator)) return true;
  const std::optional<int64_t> value = ConsumeDigits(text, 1, 2);
  field = value.value_or(0);
  return value.has_value();
}

}  // namespace

absl::StatusOr<absl::TimeZone> FindTimeZone(absl::string_view name) {
  if (name.empty() || name == "UTC" || name == "GMT" || name == "Z") {
    return absl::UTCTimeZone();
  }
  absl::string_view offset = name;
  if (!absl::ConsumePrefix(&offset, "GMT")) absl::ConsumePrefix(&offset, "UTC");
  if (const std::optional<int> seconds = ParseOffset(offset)) {
    return absl::FixedTimeZone(*seconds);
  }
  for (const auto& [short_name, region] : kJavaShortNames) {
    if (name == short_name) name = region;
  }
  absl::TimeZone zone;
  if (IsDatabaseName(name) && absl::LoadTimeZone(std::string(name), &zone)) {
    return zone;
  }
  return absl::InvalidArgumentError(
      absl::StrCat("unknown time zone ", Quoted(name),
                   "; use a name from the tz database, such as Europe/Berlin, "
                   "or an offset, such as GMT+2"));
}

absl::StatusOr<DateTime> ParseDateTime(absl::string_view text) {
  absl::string_view rest = text;
  DateTime result;
  int64_t month = 1, day = 1, hour = 0, minute = 0, second = 0;
  const std::optional<int64_t> year = ConsumeDigits(rest, 4, 4);
  bool valid =
      year && ConsumeField(rest, '-', month) && ConsumeField(rest, '-', day);
  if (valid && !rest.empty()) {
    valid = absl::ascii_toupper(rest.front()) == 'T' &&
            ConsumeField(rest, 'T', hour) && ConsumeField(rest, ':', minute);
    if (valid && absl::StartsWith(rest, ":")) {
      valid = ConsumeField(rest, ':', second);
      const std::optional<Millis> fraction = ConsumeFraction(rest);
      valid = valid && fraction;
      result.fraction = fraction.value_or(0);
    }
  }
  if (valid && !rest.empty()) {
    result.offset_seconds =
        absl::EqualsIgnoreCase(rest, "Z") ? 0 : ParseOffset(rest);
    valid = result.offset_seconds.has_value();
  }
  if (!valid) {
    return absl::InvalidArgumentError(absl::StrCat(
        Quoted(text), " is not a date and time like 2030-01-01T04:00:00Z"));
  }
  result.civil = absl::CivilSecond(*year, month, day, hour, minute, second);
  // CivilSecond normalizes fields that are out of range.
  if (result.civil.month() != month || result.civil.day() != day ||
      result.civil.hour() != hour || result.civil.minute() != minute ||
      result.civil.second() != second) {
    return absl::InvalidArgumentError(
        absl::StrCat("the date or time ", Quoted(text), " does not exist"));
  }
  return result;
}

Millis FromLocal(absl::CivilSecond local, const absl::TimeZone& zone) {
  return absl::ToUnixMillis(zone.At(local).pre);
}

std::string FormatTime(Millis time, const absl::TimeZone& zone) {
  const absl::Time instant = absl::FromUnixMillis(time);
  return absl::FormatTime(zone.At(instant).offset == 0
                              ? "%Y-%m-%dT%H:%M:%E3SZ"
                              : "%Y-%m-%dT%H:%M:%E3S%Ez",
                          instant, zone);
}

absl::StatusOr<Period> ParsePeriod(absl::string_view text) {
  absl::string_view rest = text;
  Period period;
  if (ConsumeLetter(rest, 'P')) {
    for (const PeriodUnit& unit : kDateUnits) {
      ConsumeComponent(rest, unit, period);
    }
    if (rest.size() > 1 && ConsumeLetter(rest, 'T')) {
      for (const PeriodUnit& unit : kTimeUnits) {
        ConsumeComponent(rest, unit, period);
      }
    }
    if (rest.empty()) return period;
  }
  return absl::InvalidArgumentError(absl::StrCat(
      Quoted(text),
      " is not an ISO 8601 period of at most 10,000 years, like P1M, P1W2D or "
      "PT1H30M; hours, minutes and seconds follow the T"));
}

std::string Quoted(absl::string_view text) {
  constexpr size_t kMaxLength = 100;
  return absl::StrCat("'", absl::CHexEscape(text.substr(0, kMaxLength)),
                      text.size() > kMaxLength ? "...'" : "'");
}

}  // namespace quorate::chronos
