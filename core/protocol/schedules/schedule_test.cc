#include "core/protocol/schedules/schedule.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"

namespace quorate::chronos {
namespace {

Millis At(absl::string_view utc) {
  return FromLocal(ParseDateTime(utc).value().civil, absl::UTCTimeZone());
}

const Millis kPosted = At("2027-01-01");

Schedule Iso(absl::string_view text, absl::string_view zone = "") {
  return Schedule::FromIso8601(text, zone, kPosted).value();
}

Schedule CronFrom(absl::string_view posted, absl::string_view text,
                  absl::string_view zone = "") {
  return Schedule::FromCron(text, zone, At(posted)).value();
}

// The first due times in UTC, as "MM-DDTHH:MM".
std::string First(int count, const Schedule& schedule) {
  std::vector<std::string> times;
  for (const Millis time : schedule.Preview(schedule.Begin(), count)) {
    times.push_back(FormatTime(time).substr(5, 11));
  }
  return absl::StrJoin(times, " ");
}

TEST(Iso8601Test, MonthlyScheduleReturnsToTheEndOfTheMonth) {
  EXPECT_EQ(First(4, Iso("R/2027-12-31T06:00:00Z/P1M")),
            "12-31T06:00 01-31T06:00 02-29T06:00 03-31T06:00");
  EXPECT_EQ(First(2, Iso("R/2028-02-29/P1Y")), "02-29T00:00 02-28T00:00");
}

TEST(Iso8601Test, DaysFollowLocalTimeAndHoursFollowElapsedTime) {
  EXPECT_EQ(First(2, Iso("R/2027-03-27T12:00:00Z/P1D", "Europe/Berlin")),
            "03-27T11:00 03-28T10:00");
  EXPECT_EQ(First(2, Iso("R/2027-03-27T12:00:00Z/PT24H", "Europe/Berlin")),
            "03-27T11:00 03-28T11:00");
}

TEST(Iso8601Test, SkippedTimeMovesForwardAndRepeatedTimeOccursOnce) {
  EXPECT_EQ(First(3, Iso("R/2027-03-27T02:30/P1D", "Europe/Berlin")),
            "03-27T01:30 03-28T01:30 03-29T00:30");
  EXPECT_EQ(First(2, Iso("R/2027-03-28T02:30/P1D", "Europe/Berlin")),
            "03-28T01:30 03-29T00:30");
  EXPECT_EQ(First(3, Iso("R/2027-10-30T02:30/P1D", "Europe/Berlin")),
            "10-30T00:30 10-31T00:30 11-01T01:30");
}

TEST(Iso8601Test, PastOrEmptyStartIsDueWhenPosted) {
  EXPECT_EQ(First(9, Iso("R3/2001-05-05T05:20:00Z/PT1H")),
            "01-01T00:00 01-01T00:20 01-01T01:20");
  EXPECT_EQ(First(9, Iso("R2//PT1H", "Asia/Seoul")), "01-01T00:00 01-01T01:00");
  EXPECT_EQ(First(9, Iso("R1//P")), "01-01T00:00");
  EXPECT_EQ(First(9, Iso("R0/2001-05-05/PT1H")), "");
}

TEST(Iso8601Test, AcceptsTheFormsThatClientsSend) {
  for (const char* start :
       {"2030-6-9T04:00:00Z", "2030-06-09T13:00:00+0900", "2030-06-09T04:00",
        "2030-06-09T04", "2030-06-09T00:30:00.000-03:30",
        "2030-06-09t04:00z"}) {
    EXPECT_EQ(First(1, Iso(std::string("R/") + start + "/P1D")), "06-09T04:00")
        << start;
  }
  EXPECT_EQ(ParsePeriod("p1y2m1w2dt3h4m5.5s").value(),
            (Period{14, 9, 3 * kHour + 4 * kMinute + 5500}));
  EXPECT_EQ(First(1, Iso("R/2030-07-01T12:00Z/P1D", "GMT+2")), "07-01T10:00");
  EXPECT_EQ(First(1, Iso("R/2030-07-01T12:00Z/P1D", "EST")), "07-01T16:00");
}

TEST(Iso8601Test, RefusesBadInputWithTheCause) {
  const std::pair<const char*, const char*> cases[] = {
      {"", "the form"},
      {"R/2030-01-01", "the form"},
      {"R-1//P1D", "count"},
      {"R9223372036854775808//P1D", "count"},
      {"R/2030-01-01 04:00/P1D", "not a date"},
      {"R/20300101T040000Z/P1D", "not a date"},
      {"R/2030-01-01T04:00+25:00/P1D", "not a date"},
      {"R/2030-02-30/P1D", "does not exist"},
      {"R/2030-01-01T24:00/P1D", "does not exist"},
      {"R/1970-01-01T00:00:00Z/P1D", "1970-01-01T00:00:01Z"},
      {"R//P1H", "period"},
      {"R//PT1D", "period"},
      {"R//P1.5D", "period"},
      {"R//P1DT", "period"},
      {"R//P10001Y", "period"},
      {"R//P", "zero period"},
      {"R2//PT0S", "zero period"}};
  for (const auto& [text, cause] : cases) {
    const absl::Status status = Schedule::FromIso8601(text, "", 1).status();
    EXPECT_TRUE(absl::StrContains(status.message(), cause)) << text << status;
  }
}

TEST(TimeZoneTest, RefusesUnknownNamesAndFilePaths) {
  for (const char* name : {"Mars/Olympus", "localtime", "/etc/localtime",
                           "Europe/../UTC", "Europe", "GMT+24"}) {
    EXPECT_FALSE(FindTimeZone(name).ok()) << name;
  }
}

TEST(CronTest, ReadsListsRangesStepsAndNames) {
  // 1 January 2027 is a Friday.
  EXPECT_EQ(First(3, CronFrom("2027-01-01", "0 3 * * MON-FRI")),
            "01-01T03:00 01-04T03:00 01-05T03:00");
  EXPECT_EQ(First(4, CronFrom("2027-01-01", "*/20,5 9-17/8 1 feb *")),
            "02-01T09:00 02-01T09:05 02-01T09:20 02-01T09:40");
  EXPECT_EQ(First(3, CronFrom("2027-01-01", "0 0 * * sat-sun")),
            "01-02T00:00 01-03T00:00 01-09T00:00");
  EXPECT_EQ(First(1, CronFrom("2027-01-01", "0 0 * * 7")), "01-03T00:00");
  EXPECT_EQ(First(1, CronFrom("2027-01-01", "@monthly")), "02-01T00:00");
  EXPECT_EQ(First(1, CronFrom("2027-01-01", "0 0 29 2 *")), "02-29T00:00");
}

TEST(CronTest, EitherDayFieldMatchesUnlessOneStartsWithAStar) {
  EXPECT_EQ(First(3, CronFrom("2027-01-01", "0 0 5 * MON")),
            "01-04T00:00 01-05T00:00 01-11T00:00");
  EXPECT_EQ(First(2, CronFrom("2027-01-01", "0 0 */2 * MON")),
            "01-11T00:00 01-25T00:00");
}

TEST(CronTest, DaylightSavingTime) {
  EXPECT_EQ(First(3, CronFrom("2027-03-27", "30 2 * * *", "Europe/Berlin")),
            "03-27T01:30 03-28T01:30 03-29T00:30");
  EXPECT_EQ(First(3, CronFrom("2027-10-30", "30 2 * * *", "Europe/Berlin")),
            "10-30T00:30 10-31T00:30 11-01T01:30");
  EXPECT_EQ(First(3, CronFrom("2027-10-31", "30 * * * *", "Europe/Berlin")),
            "10-31T00:30 10-31T01:30 10-31T02:30");
  EXPECT_EQ(First(4, CronFrom("2027-10-31", "*/30 1-3 * * *", "Europe/Berlin")),
            "10-31T00:30 10-31T01:00 10-31T01:30 10-31T02:00");
}

TEST(CronTest, RefusesBadInput) {
  for (const char* text :
       {"", "* * * *", "0 0 3 * * *", "60 * * * *", "* 24 * * *", "* * 0 * *",
        "* * * 13 *", "* * * * 8", "*/0 * * * *", "5-1 * * * *", "1,,2 * * * *",
        "0 0 ? * MON", "0 0 30 2 *", "0 0 * * MONDAY", "@reboot"}) {
    EXPECT_FALSE(Schedule::FromCron(text, "", 1).ok()) << text;
  }
}

TEST(ScheduleTest, TakesAllDueTimesOfAnOutageAtOnce) {
  const Schedule schedule = Iso("R10/2027-01-02/P1D");
  ScheduleCursor cursor = schedule.Begin();
  EXPECT_EQ(schedule.Text(cursor), "R10/2027-01-02/P1D");
  const DueTimes due = schedule.TakeDue(At("2027-01-05T12"), cursor);
  EXPECT_EQ(due.count, 4);
  EXPECT_EQ(due.first, At("2027-01-02"));
  EXPECT_EQ(due.before_last, At("2027-01-04"));
  EXPECT_EQ(due.last, At("2027-01-05"));
  EXPECT_EQ(schedule.Text(cursor), "R6/2027-01-06T00:00:00.000Z/P1D");
  EXPECT_EQ(schedule.TakeDue(At("2027-01-03"), cursor).count, 0);
  EXPECT_EQ(schedule.TakeDue(At("2099-01-01"), cursor).count, 6);
  EXPECT_EQ(cursor.due(), std::nullopt);
}

TEST(ScheduleTest, TextThatAClientReadEarlierContinuesTheSchedule) {
  const Schedule schedule = Iso("R9/2027-01-31/P1M", "Asia/Tokyo");
  ScheduleCursor cursor = schedule.Begin();
  schedule.TakeDue(At("2027-02-01"), cursor);
  const std::string read = schedule.Text(cursor);
  EXPECT_EQ(read, "R8/2027-02-28T00:00:00.000+09:00/P1M");
  schedule.TakeDue(At("2027-03-01"), cursor);
  EXPECT_TRUE(schedule.IsContinuedBy(Iso(read, "Asia/Tokyo"), cursor));
  EXPECT_FALSE(schedule.IsContinuedBy(Iso(read, "Asia/Manila"), cursor));
  EXPECT_FALSE(
      schedule.IsContinuedBy(Iso("R3/2027-02-28/P1M", "Asia/Tokyo"), cursor));
}

}  // namespace
}  // namespace quorate::chronos
