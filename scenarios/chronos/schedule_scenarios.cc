// Chronos and time: punctuality, clock jumps, and a year of schedules.

#include <cstdint>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "scenarios/chronos/chronos_user.h"
#include "scenarios/scenario.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

using sim::FrameworkHostNode;

io::WallTime FromMillis(int64_t ms) {
  return io::WallTime(std::chrono::milliseconds(ms));
}

void SetClocks(ChronosCluster& c, io::Duration offset) {
  for (FrameworkHostNode* node : c.group.instances()) {
    node->clock().SetWallOffset(offset);
  }
}

// Without faults, each run starts within two seconds of its due time.
SCENARIO(Chronos, RunsStartOnTime) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 20, 5s, "'command':'echo hello'");
  c.user.AddDependent("child", "job", "'command':'true'");
  c.user.Verify(10min);
  EXPECT_NOW(c.user.Count("child", "succeeded") == 20);
  for (const auto& start : c.user.runs().starts("job")) {
    EXPECT_NOW(start.at >= FromMillis(start.due_ms));
    EXPECT_NOW(start.at < FromMillis(start.due_ms) + 2s);
  }
}

// Only one agent can start commands. Each of the others costs at most one run.
SCENARIO(Chronos, RunsAvoidAgentsOnWhichTheyFail) {
  ChronosCluster c(world);
  const auto& agents = c.cluster.agents();
  c.user.AddPeriodic("job", 10, 30s, "'command':'true','retries':0");
  for (size_t i = 0; i < agents.size(); ++i) {
    agents[i]->containers().faults.fork_fails =
        i != world.seed() % agents.size();
  }
  world.RunFor(6min);
  EXPECT_NOW(c.user.Count("job", "succeeded") > 10 - std::ssize(agents));
}

// The clock jumps over five due times and is corrected later. The five are
// recorded, and none of them runs when its time comes a second time.
SCENARIO(Chronos, ClockJumpsRepeatNoRun) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 10, 60s, "'command':'true'");
  world.RunFor(40s);
  SetClocks(c, 6min);
  world.RunFor(20s);
  SetClocks(c, -1min);
  c.user.Verify(20min);
  EXPECT_NOW(c.user.Count("job", "missed") == 5);
  EXPECT_NOW(c.user.runs().starts("job").size() == 5);
}

// The clock of the next leader is behind that of the one that crashes.
SCENARIO(Chronos, LeadersWithSkewedClocksRepeatNoRun) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 8, 30s, "'command':'true'");
  FrameworkHostNode& ahead = c.group.AwaitLeader();
  SetClocks(c, -90s);
  ahead.clock().SetWallOffset(0s);
  world.RunFor(105s);
  ahead.Kill();
  c.user.Verify(20min);
  EXPECT_NOW(c.user.Count("job", "succeeded") == 8);
}

// The due times of 2027 in UTC, written out from the calendar and the dates on
// which the clocks change, without a time zone library.
struct Year {
  std::set<int64_t> berlin_daily;       // 02:30
  std::set<int64_t> new_york_weekends;  // 01:30 and 02:30
  std::set<int64_t> month_ends;         // 12:00 UTC

  Year() {
    using Day = absl::CivilDay;
    for (Day day(2027, 1, 1); day.year() == 2027; ++day) {
      const auto at = [&](int hour, int minute) {
        return ((day - Day(1970, 1, 1)) * 1440 + hour * 60 + minute) * 60000;
      };
      const bool cest = day > Day(2027, 3, 28) && day <= Day(2027, 10, 31);
      berlin_daily.insert(at(cest ? 0 : 1, 30));
      if ((day + 1).day() == 1) month_ends.insert(at(12, 0));
      if (absl::GetWeekday(day) < absl::Weekday::saturday) continue;
      const bool edt = day > Day(2027, 3, 14) && day <= Day(2027, 11, 7);
      new_york_weekends.insert(at(edt ? 5 : 6, 30));
      new_york_weekends.insert(at(edt && day != Day(2027, 11, 7) ? 6 : 7, 30));
    }
  }
};

// A year with both changes of daylight saving time on two continents, and a
// crash of the leader every month. To skip the idle hours, the instances' wall
// clocks step to just before the next due time every 15 s.
SCENARIO(Chronos, AYearOfSchedules) {
  ChronosCluster c(world);
  c.cluster.Supervise();
  const Year year;
  SetClocks(c, FromMillis(*year.berlin_daily.begin()) - 1h - world.wall_now());
  c.user.AddScheduled("daily",
                      "'schedule':'R365/2027-01-01T02:30/P1D','command':'true',"
                      "'scheduleTimeZone':'Europe/Berlin'",
                      year.berlin_daily);
  c.user.AddScheduled("weekends",
                      "'cron':'30 1,2 * * SAT,SUN','command':'true',"
                      "'scheduleTimeZone':'America/New_York'",
                      year.new_york_weekends);
  c.user.AddScheduled("monthly",
                      "'schedule':'R12/2027-01-31T12:00Z/P1M','command':'true'",
                      year.month_ends);
  std::set<int64_t> all = year.berlin_daily;
  all.insert(year.new_york_weekends.begin(), year.new_york_weekends.end());
  all.insert(year.month_ends.begin(), year.month_ends.end());
  io::Duration elapsed{};
  for (const int64_t due : all) {
    const bool crash = year.month_ends.contains(due);
    world.After(elapsed, "step the clocks", [&world, &c, due, crash] {
      SetClocks(c, FromMillis(due) - 1s - world.wall_now());
      if (crash && c.group.Leader() != nullptr) c.group.Leader()->Kill();
    });
    elapsed += crash ? 60s : 15s;
  }
  world.RunFor(elapsed);
  c.user.Verify(10min);
  EXPECT_NOW(c.user.Count("daily", "succeeded") == 365);
  EXPECT_NOW(c.user.Count("weekends", "succeeded") == 2 * 104);
  EXPECT_NOW(c.user.Count("monthly", "succeeded") == 12);
}

}  // namespace
}  // namespace quorate::scenarios
