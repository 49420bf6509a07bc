// Random schedules in zones with unusual rules, checked against brute force.

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/protocol/schedules/schedule.h"
#include "io/random.h"

namespace quorate::chronos {
namespace {

// Lord Howe changes by 30 minutes, Troll by two hours, and Nuuk and Santiago
// around midnight.
constexpr const char* kZones[] = {
    "UTC",          "Europe/Berlin",    "Australia/Lord_Howe",
    "America/Nuuk", "America/Santiago", "Antarctica/Troll",
    "PST",          "Asia/Kathmandu"};
constexpr Millis kYear2027 = 1798761600000;

class SchedulePropertyTest : public testing::TestWithParam<int> {
 protected:
  int Below(int limit) { return static_cast<int>(random_.Below(limit)); }
  const char* AnyZone() { return kZones[Below(std::size(kZones))]; }

  // Appends a cron field to `text`, and returns its values.
  std::set<int> AddField(int min, int max, std::string& text) {
    std::set<int> values;
    const int step = Below(2) == 0 ? 1 : 1 + Below(5);
    if (Below(2) == 0) {
      for (int n = min; n <= max; n += step) values.insert(n);
      absl::StrAppend(&text, "*/", step, " ");
    } else {
      // The first values include the hours at which clocks change.
      values = {min + Below(4), max - Below(2), min + Below(max - min + 1)};
      absl::StrAppend(&text, absl::StrJoin(values, ","), " ");
    }
    return values;
  }

  // TakeDue in random strides must agree with the due times one by one.
  void ExpectStridesMatch(const Schedule& schedule,
                          const std::vector<Millis>& times) {
    ScheduleCursor cursor = schedule.Begin();
    for (size_t taken = 0; taken + 1 < times.size();) {
      const size_t count =
          1 + Below(static_cast<int>(times.size() - taken - 1));
      const Millis now =
          Below(2) == 0 ? times[taken + count - 1] : times[taken + count] - 1;
      const DueTimes due = schedule.TakeDue(now, cursor);
      ASSERT_EQ(due.count, count);
      ASSERT_EQ(due.first, times[taken]);
      taken += count;
      ASSERT_EQ(due.last, times[taken - 1]);
      ASSERT_TRUE(count == 1 || due.before_last == times[taken - 2]);
      ASSERT_EQ(cursor.due(), times[taken]);
    }
  }

  io::SeededRandom random_{static_cast<uint64_t>(GetParam())};
};

TEST_P(SchedulePropertyTest, CronMatchesAScanOfEveryLocalMinute) {
  std::string text;
  const std::set<int> minutes = AddField(0, 59, text);
  const std::set<int> hours = AddField(0, 23, text);
  const bool has_wildcard = text.find('*') != text.npos;
  const std::set<int> days = AddField(1, 31, text);
  text += "* *";
  const char* const zone_name = AnyZone();
  SCOPED_TRACE(absl::StrCat(text, " in ", zone_name));
  const absl::TimeZone zone = FindTimeZone(zone_name).value();
  // Both windows contain a change of the offset in each zone that has one.
  const Millis from = kYear2027 + (Below(2) == 0 ? 68 : 243) * kDay;
  const Millis until = from + 70 * kDay;

  std::set<Millis> expected;
  const absl::CivilMinute first(zone.At(absl::FromUnixMillis(from - kDay)).cs);
  for (absl::CivilMinute local = first; local < first + 72 * 1440; ++local) {
    if (!minutes.contains(local.minute()) || !hours.contains(local.hour()) ||
        !days.contains(local.day())) {
      continue;
    }
    const absl::TimeZone::TimeInfo info = zone.At(local);
    const bool every_hour = hours.size() == 24;
    if (every_hour && info.kind == info.SKIPPED) continue;
    expected.insert(absl::ToUnixMillis(info.pre));
    if (has_wildcard && info.kind == info.REPEATED)
      expected.insert(absl::ToUnixMillis(info.post));
  }
  const std::vector<Millis> times(expected.upper_bound(from),
                                  expected.upper_bound(until));
  ASSERT_FALSE(times.empty());
  const Schedule schedule = Schedule::FromCron(text, zone_name, from).value();
  ASSERT_TRUE(schedule.Preview(schedule.Begin(), times.size()) == times);
  ExpectStridesMatch(schedule, times);
}

TEST_P(SchedulePropertyTest, IntervalHasItsCountAndSurvivesBeingPostedBack) {
  constexpr const char* kPeriods[] = {"P1M",   "P1D",      "P1W",    "P1Y",
                                      "PT90M", "P1M1DT1H", "PT0.25S"};
  const int count = 2 + Below(400);
  const Millis start = kYear2027 + Below(365 * 48) * 30 * kMinute;
  const char* const period = kPeriods[Below(std::size(kPeriods))];
  const std::string text =
      absl::StrCat("R", count, "/", FormatTime(start), "/", period);
  const char* const zone = AnyZone();
  SCOPED_TRACE(absl::StrCat(text, " in ", zone));
  const Schedule schedule =
      Schedule::FromIso8601(text, zone, kYear2027 - kDay).value();
  const std::vector<Millis> times = schedule.Preview(schedule.Begin(), 1000);
  ASSERT_EQ(times.size(), count);
  const Millis nominal = ParsePeriod(period)->nominal();
  for (size_t i = 1; i < times.size(); ++i) {
    ASSERT_NEAR(times[i] - times[i - 1], nominal, nominal / 6.0);
  }
  ExpectStridesMatch(schedule, times);

  ScheduleCursor cursor = schedule.Begin();
  const Millis now = times[Below(count)];
  schedule.TakeDue(now, cursor);
  const auto posted = Schedule::FromIso8601(schedule.Text(cursor), zone, now);
  ASSERT_TRUE(posted.ok()) << posted.status();
  EXPECT_TRUE(schedule.IsContinuedBy(*posted, cursor));
  EXPECT_EQ(posted->Begin().remaining, cursor.remaining);
}

INSTANTIATE_TEST_SUITE_P(Seeds, SchedulePropertyTest, testing::Range(0, 200));

}  // namespace
}  // namespace quorate::chronos
