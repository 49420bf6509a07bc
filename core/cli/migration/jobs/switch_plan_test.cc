#include "core/cli/migration/jobs/switch_plan.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/json/copy.h"

namespace quorate::migration {
namespace {

using std::chrono::seconds;

// 2030-01-01T00:00:00Z.
constexpr io::WallTime kMidnight(seconds(1893456000));

// Single quotes stand for double quotes.
JobsByName ParseJobs(absl::string_view list) {
  JobsByName jobs;
  const json::Value parsed =
      json::Parse(absl::StrReplaceAll(list, {{"'", "\""}})).value();
  for (const json::Value& job : parsed.items()) {
    jobs.emplace(job["name"].AsString(), job);
  }
  return jobs;
}

JobSnapshot Pipeline() {
  return {.time = kMidnight, .source = ParseJobs(R"([
      {'name':'root','command':'x','schedule':'R/2030-01-01T00:03:00Z/PT5M',
       'description':'mine'},
      {'name':'child','command':'x','parents':['root']},
      {'name':'off','command':'x','parents':['child'],'disabled':true}])")};
}

SwitchPlan PlanFirst(const JobSnapshot& snapshot, int seconds_later = 0,
                     const SwitchRules& rules = {}) {
  return PlanSwitch(snapshot, JobGraphsOf(snapshot).front(), rules,
                    kMidnight + seconds(seconds_later));
}

void Apply(const JobWrite& write, JobSnapshot& snapshot) {
  const std::string name(write.job["name"].AsString());
  JobsByName& jobs = write.to_target ? snapshot.target : snapshot.source;
  for (const json::Value& parent : write.job["parents"].items()) {
    EXPECT_TRUE(jobs.contains(std::string(parent.AsString())));
  }
  jobs[name] = write.job;
  EXPECT_FALSE(snapshot.target.contains(name) &&
               IsEnabled(snapshot.source[name]) &&
               IsEnabled(snapshot.target[name]));
}

TEST(SwitchPlanTest, AnInterruptedSwitchIsCompletedInEitherDirection) {
  const SwitchPlan first = PlanFirst(Pipeline());
  ASSERT_EQ(first.writes.size(), 9);
  for (size_t count = 3; count <= first.writes.size(); ++count) {
    for (const bool back : {false, true}) {
      SCOPED_TRACE(absl::StrCat(count, back ? " back" : " on"));
      JobSnapshot snapshot = Pipeline();
      for (size_t i = 0; i < count; ++i) Apply(first.writes[i], snapshot);
      if (back) std::swap(snapshot.source, snapshot.target);
      for (const JobWrite& write : PlanFirst(snapshot).writes) {
        Apply(write, snapshot);
      }
      EXPECT_TRUE(PlanFirst(snapshot).writes.empty());
      for (const auto& [name, job] : snapshot.target) {
        EXPECT_EQ(IsEnabled(job), name != "off");
        EXPECT_FALSE(IsEnabled(snapshot.source[name]));
        EXPECT_FALSE(IsMarked(job) || IsMarked(snapshot.source[name]));
      }
      EXPECT_EQ(snapshot.target["root"]["description"].AsString(), "mine");
    }
  }
}

TEST(SwitchPlanTest, ItWaitsForAQuietMoment) {
  JobSnapshot snapshot = Pipeline();
  EXPECT_EQ(PlanFirst(snapshot, 119).deadline, kMidnight + seconds(150));
  EXPECT_EQ(PlanFirst(snapshot, 121).waits_for, "root is about to run");
  EXPECT_EQ(PlanFirst(snapshot, 29, {.margin = seconds(999)}).waits_for, "");
  snapshot.busy = BusyJobs(
      "node,root,success,idle\nnode,child,fresh,running\nlink,root,child\n");
  EXPECT_EQ(PlanFirst(snapshot).waits_for, "child is running or queued");
  EXPECT_TRUE(PlanFirst(snapshot).writes.empty());
  EXPECT_FALSE(PlanFirst(snapshot, 0, {.force = true}).writes.empty());
  // Both addresses may name one Chronos, whose jobs must not be disabled.
  snapshot.target = snapshot.source;
  EXPECT_TRUE(PlanFirst(snapshot, 0, {.force = true}).writes.empty());
}

TEST(SwitchPlanTest, ItWaitsForARunThatChronos2HasTakenOffTheSchedule) {
  const auto plan = [](const char* next, const SwitchRules& rules = {}) {
    return PlanFirst({.time = kMidnight,
                      .source = ParseJobs(absl::StrCat(
                          "[{'name':'j','command':'x','async':false,"
                          "'schedule':'R/2030-01-01T",
                          next, "Z/PT5M'}]"))},
                     0, rules);
  };
  // The run of 00:00:40 is still to come.
  EXPECT_TRUE(plan("00:05:40").writes.empty());
  EXPECT_FALSE(plan("00:05:40", {.force = true}).writes.empty());
  EXPECT_FALSE(plan("00:04:59").writes.empty());
  EXPECT_FALSE(plan("12:00:00").writes.empty());
}

TEST(SwitchPlanTest, ItWaitsUntilAJoinHasRun) {
  const auto waits_for = [](const char* joined_at) {
    return PlanFirst({.time = kMidnight,
                      .source = ParseJobs(absl::StrCat(R"([
        {'name':'a','command':'x','schedule':'R0//P1D',
         'lastSuccess':'2029-12-31T12:00:00.000Z'},
        {'name':'b','command':'x','schedule':'R0//P1D'},
        {'name':'join','command':'x','parents':['a','b'],'lastSuccess':')",
                                                       joined_at, "'}]"))})
        .waits_for;
  };
  EXPECT_EQ(waits_for("2029-12-31T11:00:00.000Z"),
            "join waits for some of its parents");
  EXPECT_EQ(waits_for("2029-12-31T13:00:00.000Z"), "");
}

TEST(SwitchPlanTest, DependenciesOfEitherSideConnectJobs) {
  const JobSnapshot snapshot{
      .source =
          ParseJobs("[{'name':'a','parents':['b']},{'name':'b'},{'name':'c'},"
                    "{'name':'d'}]"),
      .target = ParseJobs("[{'name':'b'},{'name':'d','parents':['b']}]")};
  EXPECT_EQ(JobGraphsOf(snapshot),
            (std::vector<JobGraph>{{"b", "d", "a"}, {"c"}}));
}

}  // namespace
}  // namespace quorate::migration
