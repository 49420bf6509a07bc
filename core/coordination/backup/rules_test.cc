#include <gtest/gtest.h>

#include "core/coordination/backup/location.h"
#include "core/coordination/backup/retention.h"
#include "core/coordination/backup/schedule.h"

namespace quorate::backup {
namespace {

TEST(Location, JoinsAsEachStoreExpects) {
  for (const auto& [location, below] : {std::pair("/mnt/a/", "/mnt/a/v"),
                                        {"s3:s3.test/b", "s3:s3.test/b/v"},
                                        {"sftp:a@b:/c", "sftp:a@b:/c/v"},
                                        {"b2:bucket", "b2:bucket:v"},
                                        {"b2:bucket/", "b2:bucket:v"},
                                        {"b2:bucket:a", "b2:bucket:a/v"},
                                        {"gs:bucket", "gs:bucket:/v"},
                                        {"azure:box:/", "azure:box:/v"}})
    EXPECT_EQ(RepositoryBelow(location, "v"), below);
}

TEST(Schedule, JudgesTheLastSuccess) {
  const Schedule cluster = Schedule::OfCluster(10000, 500);
  const Schedule volume = Schedule::OfVolume(100, 500);
  const struct {
    Schedule schedule;
    int64_t last, now;
    bool due, overdue, untimely;
  } cases[] = {{cluster, 500, 10499, false, false, false},
               {cluster, 10499, 10500, true, false, false},
               {cluster, 500, 12300, true, false, false},
               {cluster, 500, 12301, true, true, true},
               {cluster, 601, 600, true, false, true},
               {cluster, 20000, 600, true, true, true},
               {volume, 300, 399, false, false, false},
               {volume, 500, 650, true, false, false},
               {volume, 500, 651, true, true, false},
               {volume, 500, 1200, true, true, false},
               {volume, 500, 1201, true, true, true}};
  for (const auto& [schedule, last, now, due, overdue, untimely] : cases) {
    SCOPED_TRACE(testing::Message() << last << " to " << now);
    EXPECT_EQ(schedule.IsDue(last, now), due);
    EXPECT_EQ(schedule.IsOverdue(last, now), overdue);
    EXPECT_EQ(schedule.IsUntimely(last, now), untimely);
  }
}

TEST(Schedule, KeepsToATimeOfDay) {
  EXPECT_EQ(FirstPeriod(3600, std::nullopt, 90000), 90000);
  EXPECT_EQ(FirstPeriod(3600, 60, 90000), 86460);
  EXPECT_EQ(FirstPeriod(172800, 7200, 180000), 180000);
  EXPECT_EQ(FirstPeriod(172800, 7200, 179999), 93600);
  EXPECT_TRUE(SuitsTimeOfDay(172800));
  EXPECT_FALSE(SuitsTimeOfDay(25200));
}

TEST(Retention, DisplacesByTheTable) {
  const Retained regular, torn{Kind::kTorn}, spare{Kind::kSpare};
  const Retained both{Kind::kTornSpare}, foreign{.is_own = false};
  const Retained extra{.line = {.is_extra = true}};
  const Retained emptied{.line = {.origin = "2"}};
  const Retained doubtful{.line = {.is_doubtful = true}, .period = 10};
  const Retained flawed{.kind = Kind::kSpare, .period = 10};
  const Retained empty{.line = {.is_empty = true}};
  const Retained original{.period = 10, .span = 70};
  const auto copy_at = [](int64_t period) {
    return Retained{.period = period, .copy = "1"};
  };
  const auto at = [](int64_t period) { return Retained{.period = period}; };
  const struct {
    const char* name;
    int keep;
    Retained made;
    std::vector<Retained> earlier;
    std::set<size_t> displaced;
  } cases[] = {
      {"the oldest go", 2, regular, {regular, regular, torn}, {1, 2}},
      {"0 keeps all", 0, regular, {regular, spare}, {}},
      {"another cluster", 2, regular, {foreign, regular, foreign}, {}},
      {"other lines", 1, regular, {extra, emptied, doubtful}, {}},
      {"by hand", 1, extra, {regular, extra}, {1}},
      {"spares age", 2, regular, {spare, both, regular, spare, both}, {3, 4}},
      {"torn", 1, torn, {regular, torn, spare, both}, {1, 3}},
      {"spare", 1, spare, {regular, torn, spare, both}, {2, 3}},
      {"torn and spare", 1, both, {regular, torn, spare, both}, {3}},
      {"attempts", 2, at(30), {at(30), at(30), at(20), at(10)}, {3}},
      {"earlier attempts", 3, at(30), {at(20), at(20), at(10), at(10)}, {3}},
      {"a schedule is set again", 2, at(29), {at(25), at(20), at(10)}, {}},
      {"earlier releases", 2, at(30), {regular, regular}, {1}},
      {"no files", 1, empty, {regular, empty}, {1}},
      {"a copy within the span", 1, copy_at(80), {original}, {}},
      {"a copy after the span", 1, copy_at(81), {original}, {0}},
      {"a copy by hand", 1, {.copy = "1"}, {original}, {}},
      {"a copy and no span", 1, copy_at(999), {at(10), copy_at(20)}, {1}},
      {"flawed attempts", 2, flawed, {flawed, flawed}, {1}},
      {"doubtful attempts", 2, doubtful, {doubtful, doubtful}, {1}}};
  for (const auto& [name, keep, made, earlier, displaced] : cases)
    EXPECT_EQ(Displaced(made, earlier, {keep, 10}), displaced) << name;
}

}  // namespace
}  // namespace quorate::backup
