#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "core/chronos/testing/test_engine.h"

namespace quorate::chronos {
namespace {

using mesos::v1::TASK_FAILED;
using mesos::v1::TASK_FINISHED;
using mesos::v1::TASK_GONE;
using mesos::v1::TASK_KILLED;
using mesos::v1::TASK_RUNNING;

constexpr char kHourly[] = "{'name':'a','schedule':'R//PT1H'}";

std::string Reason(TestEngine& e, const std::string& job, size_t newest = 0) {
  return std::string(
      e.Get("/job/" + job + "/runs")["runs"][newest]["reason"].AsString());
}

TEST(ScheduleTest, JobRunsAtEachDueTimeAndIsDisabledAfterTheLast) {
  TestEngine e;
  e.Post("{'name':'a','schedule':'R2/2027-01-01T01:00:00Z/PT1H'}");
  for (int i = 0; i < 2; ++i) {
    e.AdvanceBy(kHour - 1);
    EXPECT_EQ(e.Launch(), "");
    e.AdvanceBy(1);
    EXPECT_EQ(e.Launch(), "a");
    e.Report("a", TASK_FINISHED);
  }
  const json::Value job = e.Get("/job/a");
  EXPECT_EQ(job["schedule"].AsString(), "R0/2027-01-01T03:00:00.000Z/PT1H");
  EXPECT_EQ(job["successCount"].AsInt(), 2);
  EXPECT_EQ(job["lastSuccess"].AsString(), "2027-01-01T02:00:00.000Z");
  EXPECT_TRUE(job["disabled"].AsBool());
  EXPECT_EQ(e.outbox.notifications.at(0).event, "disabled");
}

TEST(JobTableTest, RemovingOneParentLeavesTheLinksToTheOthers) {
  JobDefinition child;
  child.set_name("child");
  for (int i = 1000; i < 2000; ++i) child.add_parents(absl::StrCat("p", i));
  JobTable table;
  table.Define(child);
  EXPECT_EQ(table.link_changes(), 1000);
  child.mutable_parents()->DeleteSubrange(500, 1);
  table.Define(child);
  EXPECT_EQ(table.link_changes(), 1001);
  EXPECT_TRUE(table.ChildrenOf("p1500").empty());
  EXPECT_TRUE(table.ChildrenOf("p1499").contains("child"));
  EXPECT_TRUE(table.ChildrenOf("p1501").contains("child"));
}

TEST(ScheduleTest, PeriodBelowASecondRunsOnceASecond) {
  TestEngine e;
  e.Post("{'name':'a','schedule':'R//PT0.25S'}");
  EXPECT_EQ(e.Launch(), "a");
  e.Report("a", TASK_FINISHED);
  e.AdvanceBy(kSecond - 1);
  EXPECT_EQ(e.Launch(), "");
  e.AdvanceBy(1);
  EXPECT_EQ(e.Launch(), "a");
  EXPECT_EQ(e.Get("/job/a/runs")["missedCount"].AsInt(), 3);
}

TEST(ScheduleTest, OutageIsRecordedAndTheLatestRunIsLaunched) {
  TestEngine e;
  e.Post("{'name':'a','cron':'0 3 * * *'}");
  e.AdvanceTo("2027-01-05T12");
  const json::Value answer = e.Get("/job/a/runs");
  EXPECT_EQ(answer["missedCount"].AsInt(), 4);
  EXPECT_EQ(e.outbox.events.at(1).kind, "missed");
  EXPECT_EQ(answer["runs"][1]["count"].AsInt(), 4);
  EXPECT_EQ(answer["runs"][1]["due"].AsString(), "2027-01-01T03:00:00.000Z");
  EXPECT_EQ(answer["runs"][1]["lastDue"].AsString(),
            "2027-01-04T03:00:00.000Z");
  EXPECT_EQ(e.Launch(), "a");
  EXPECT_EQ(e.Outcomes("a"), "missed running");
}

TEST(ScheduleTest, RunIsMissedAfterItsEpsilonOrWhenTheNextIsDue) {
  TestEngine e;
  e.Post(kHourly);
  e.Post("{'name':'b','schedule':'R//P1D','epsilon':'PT10M'}");
  e.AdvanceBy(10 * kMinute - 1);
  EXPECT_EQ(e.Outcomes("b"), "queued");
  e.AdvanceBy(kHour);
  EXPECT_EQ(e.Outcomes("a"), "missed queued");
  EXPECT_EQ(Reason(e, "b"), "it could not be launched within its epsilon");
  EXPECT_EQ(e.Launch(), "a");
}

TEST(ScheduleTest, PastStartIsDueAtOnceOnlyWithinItsEpsilon) {
  TestEngine e;
  e.AdvanceTo("2027-01-01T15:00");
  constexpr char kNightly[] =
      "{'name':'a','schedule':'R3/2020-01-01T03:00:00Z/P1D','epsilon':'PT30M'}";
  e.Post(kNightly);
  e.Post("{'name':'b','schedule':'R/2020-01-01T14:45Z/P1D','epsilon':'PT30M'}");
  e.Post("{'name':'c','schedule':'R1/2020-01-01/P','epsilon':'PT30M'}");
  EXPECT_EQ(e.Launch(), "b");
  EXPECT_EQ(e.Outcomes("a"), "");
  EXPECT_EQ(e.Outcomes("c"), "missed");
  e.AdvanceTo("2027-01-02T03:00");
  EXPECT_EQ(e.Launch(), "a");
  e.Report("a", TASK_FINISHED);
  const std::string read_earlier = e.Call("GET", "/job/a").body;
  e.AdvanceBy(kDay);
  e.Post(kNightly);
  EXPECT_EQ(e.Call("POST", "/iso8601", read_earlier).status, 204);
  EXPECT_EQ(e.Outcomes("a"), "succeeded queued");
  EXPECT_EQ(e.Get("/job/a")["schedule"].AsString(),
            "R1/2027-01-04T03:00:00.000Z/P1D");
}

TEST(ScheduleTest, EnablingANewJobRespectsItsEpsilon) {
  TestEngine e;
  const std::string job =
      "{'name':'a','schedule':'R/2020-01-01T03:00:00Z/P1D','epsilon':'PT30M'";
  e.Post(job + ",'disabled':true}");
  e.AdvanceTo("2027-01-05T15:00");
  e.Post(job + "}");
  EXPECT_EQ(e.Outcomes("a"), "");
  e.AdvanceTo("2027-01-06T03:00");
  EXPECT_EQ(e.Outcomes("a"), "queued");
}

TEST(ScheduleTest, OnlyAConcurrentJobOverlaps) {
  TestEngine e;
  e.Post(kHourly);
  e.Post("{'name':'b','schedule':'R//PT1H','concurrent':true}");
  EXPECT_EQ(e.Launch(), "a b");
  e.AdvanceBy(kHour);
  EXPECT_EQ(e.Launch(), "b");
  EXPECT_EQ(e.Outcomes("a"), "running missed");
}

TEST(ScheduleTest, RunWaitsForATaskThatMayHaveEndedDuringAFailover) {
  TestEngine e;
  e.Post(kHourly);
  e.Launch();
  e.AdvanceBy(kHour - 1);
  e.Resubscribe();
  e.AdvanceBy(1);
  EXPECT_EQ(e.Launch(), "");
  e.Report("a", TASK_FINISHED);
  EXPECT_EQ(e.Launch(), "a");
}

TEST(ScheduleTest, ClockThatJumpsBackRepeatsNoRun) {
  TestEngine e;
  e.Post(kHourly);
  e.Launch();
  e.Report("a", TASK_FINISHED);
  e.AdvanceBy(-3 * kHour);
  e.AdvanceBy(4 * kHour - 1);
  EXPECT_EQ(e.Outcomes("a"), "succeeded");
}

TEST(ScheduleTest, ClockThatWasFarBehindRepeatsNoRun) {
  TestEngine e;
  e.Post("{'name':'a','cron':'0 0 * * *'}");
  e.AdvanceBy(24 * kHour);
  e.Launch();
  e.Report("a", TASK_FINISHED);
  e.AdvanceBy(-48 * kHour);
  const Millis next = e.job("a").state.next_ms();
  e.ResumeAfterWrongClock();
  EXPECT_EQ(e.job("a").state.next_ms(), next - 48 * kHour);
  e.AdvanceBy(48 * kHour);
  EXPECT_EQ(e.Outcomes("a"), "succeeded");
}

TEST(ScheduleTest, PostingTheSameJobAgainDoesNotRunItAgain) {
  TestEngine e;
  constexpr char kJob[] = "{'name':'a','schedule':'R/2020-01-31/P1M'}";
  e.Post(kJob);
  e.Launch();
  e.Report("a", TASK_FINISHED);
  e.Post(kJob);
  EXPECT_EQ(e.Call("POST", "/iso8601", e.Call("GET", "/job/a").body).status,
            204);
  EXPECT_EQ(e.Outcomes("a"), "succeeded");
  EXPECT_EQ(e.Get("/job/a/next")["next"][2].AsString(),
            "2027-03-31T00:00:00.000Z");
}

TEST(ScheduleTest, ReplacingAJobMakesNoPastTimeDue) {
  TestEngine e;
  e.AdvanceTo("2027-01-01T09:00");
  e.Post("{'name':'a','schedule':'R/2024-01-01T03:00:00Z/P1D'}");
  e.Launch();
  e.Report("a", TASK_FINISHED);
  for (const char* edit :
       {"'R/2024-01-01T04:00:00Z/P1D'",
        "'R/2024-01-01T04:00:00Z/P1D','scheduleTimeZone':'Europe/Berlin'",
        "'R/2024-01-01T08:50:00Z/P1D','epsilon':'PT1H'", "'R1/2024-01-01/P'",
        "'R/2024-01-01T23:00:00Z/P1D'"}) {
    e.Post(absl::StrCat("{'name':'a','schedule':", edit, "}"));
    EXPECT_EQ(e.Outcomes("a"), "succeeded") << edit;
  }
  e.AdvanceTo("2027-01-01T23:00");
  EXPECT_EQ(e.Launch(), "a");
  e.Report("a", TASK_FINISHED);
  e.Post("{'name':'a','schedule':'R1/2027-01-01T22:59:58Z/P1D'}");
  EXPECT_EQ(e.Launch(), "a");
}

TEST(RetryTest, AJobIsFailingUntilAUserDisablesIt) {
  TestEngine e({.disable_after_failures = 1});
  e.Post("{'name':'a','retries':0}");
  e.Launch();
  e.Report("a", TASK_FAILED);
  EXPECT_TRUE(e.job("a").definition.disabled());
  EXPECT_TRUE(e.job("a").IsFailing());
  e.Post("{'name':'a','disabled':true}");
  EXPECT_FALSE(e.job("a").IsFailing());
  e.Call("PUT", "/job/a");
  e.Launch();
  e.Report("a", TASK_FAILED);
  EXPECT_TRUE(e.job("a").IsFailing());
}

TEST(ScheduleTest, DisabledJobHasNoDueTimesButRunsByHand) {
  TestEngine e;
  e.Post("{'name':'a','schedule':'R5//PT1H'}");
  e.Post("{'name':'a','schedule':'R5//PT1H','disabled':true}");
  EXPECT_EQ(Reason(e, "a"), "the job was disabled");
  e.AdvanceBy(10 * kHour + 1);
  e.Call("PUT", "/job/a");
  EXPECT_EQ(e.Launch(), "a");
  e.Post("{'name':'a','schedule':'R5//PT1H'}");
  EXPECT_EQ(e.Outcomes("a"), "missed running");
  EXPECT_EQ(e.Get("/job/a")["schedule"].AsString(),
            "R4/2027-01-01T11:00:00.000Z/PT1H");
}

TEST(ScheduleTest, HistoryIsBoundedInTheStore) {
  TestEngine e({.history_limit = 3});
  e.Post(kHourly);
  for (int i = 0; i < 10; ++i) e.AdvanceBy(kHour);
  EXPECT_EQ(e.Outcomes("a"), "missed missed missed queued");
  EXPECT_EQ(e.Get("/job/a/runs")["missedCount"].AsInt(), 10);
  EXPECT_EQ(std::ranges::distance(store::WithPrefix(e.stored(), "run/")), 4);
}

TEST(RetryTest, RetriesUseNoRepetitionsAndCountAsOneError) {
  TestEngine e;
  e.Post("{'name':'a','schedule':'R1//PT30S','retries':2}");
  for (int attempt = 0; attempt < 3; ++attempt) {
    EXPECT_EQ(e.Offer().at(0).task_id().value(),
              absl::StrCat("ct:1798761600000:", attempt, ":a:"));
    e.Report("a", TASK_FAILED);
    EXPECT_EQ(e.Launch(), "");
    e.AdvanceBy(kMinute);
  }
  EXPECT_EQ(e.Outcomes("a"), "failed");
  EXPECT_EQ(e.Get("/job/a")["errorCount"].AsInt(), 1);
  EXPECT_EQ(e.outbox.notifications.size(), 1);
  // A job that is already failing gets no retries.
  e.Call("PUT", "/job/a");
  e.Launch();
  e.Report("a", TASK_FAILED);
  EXPECT_EQ(e.Outcomes("a"), "failed failed");
}

TEST(RetryTest, ClockThatJumpsBackDoesNotPostponeARetry) {
  TestEngine e;
  e.Post("{'name':'a'}");
  e.Launch();
  e.Report("a", TASK_FAILED);
  e.AdvanceBy(-kDay);
  e.AdvanceBy(kMinute);
  EXPECT_EQ(e.Launch(), "a");
}

TEST(RetryTest, ManualFailuresDoNotDisableAJob) {
  TestEngine e({.disable_after_failures = 2});
  e.Post("{'name':'a','schedule':'R//PT1H','retries':0}");
  for (const bool manual_next : {true, true, false, false}) {
    EXPECT_FALSE(e.Get("/job/a")["disabled"].AsBool());
    EXPECT_EQ(e.Launch(), "a");
    e.Report("a", TASK_FAILED);
    if (manual_next) e.Call("PUT", "/job/a");
    if (!manual_next) e.AdvanceBy(kHour);
  }
  EXPECT_EQ(e.outbox.events.back().kind, "suspended");
  EXPECT_TRUE(e.Get("/job/a")["disabled"].AsBool());
  EXPECT_EQ(e.Launch(), "");
}

TEST(TaskTest, UndeliveredLaunchIsRepeatedUnderANewIdWithoutARetry) {
  TestEngine e;
  e.Post("{'name':'a','retries':0}");
  const std::string first = e.Offer().at(0).task_id().value();
  e.Report("a", TASK_GONE, /*by_reconciliation=*/true);
  EXPECT_NE(e.Offer().at(0).task_id().value(), first);
  e.Report("a", TASK_RUNNING);
  e.Report("a", TASK_GONE, /*by_reconciliation=*/true);
  EXPECT_EQ(e.Outcomes("a"), "lost");
}

TEST(TaskTest, UndeliveredLaunchOfADisabledJobIsNotRepeated) {
  TestEngine e;
  e.Post(kHourly);
  e.Launch();
  e.Post("{'name':'a','schedule':'R//PT1H','disabled':true}");
  e.Report("a", TASK_GONE, /*by_reconciliation=*/true);
  EXPECT_EQ(e.Launch(), "");
  EXPECT_EQ(e.Outcomes("a"), "missed");
}

TEST(TaskTest, DisablingAfterFailuresCancelsWaitingRuns) {
  TestEngine e({.disable_after_failures = 1});
  e.Post("{'name':'a','schedule':'R//PT1H','retries':0,'concurrent':true}");
  e.Launch();
  e.AdvanceBy(kHour);
  e.Report("a", TASK_FAILED);
  EXPECT_EQ(e.Outcomes("a"), "failed missed");
}

TEST(TaskTest, EndedScheduleStillLaunchesItsLastRun) {
  TestEngine e;
  e.Post("{'name':'a','schedule':'R2//PT1H','concurrent':true}");
  e.Launch();
  e.AdvanceBy(kHour);
  e.Report("a", TASK_FINISHED);
  EXPECT_EQ(e.Launch(), "a");
}

TEST(TaskTest, TaskThatMayStillRunIsNeverRetried) {
  TestEngine e;
  e.Post("{'name':'a'}");
  e.Post("{'name':'b','concurrent':true}");
  e.Launch();
  e.Report("a", mesos::v1::TASK_GONE_BY_OPERATOR);
  e.Report("b", mesos::v1::TASK_UNREACHABLE);
  e.AdvanceBy(10 * kMinute - 1);
  EXPECT_EQ(e.Outcomes("b"), "running");
  e.AdvanceBy(kHour);
  EXPECT_EQ(e.Outcomes("a") + " " + e.Outcomes("b"), "lost lost");
  EXPECT_EQ(e.Launch(), "");
  e.outbox.kills.clear();
  e.Report("b", TASK_RUNNING);
  EXPECT_EQ(e.outbox.kills.size(), 1);
}

TEST(TaskTest, UnreachableRunIsGivenUpOnlyOnceItsJobIsConcurrent) {
  TestEngine e;
  e.Post("{'name':'a'}");
  e.Launch();
  e.Report("a", mesos::v1::TASK_UNREACHABLE);
  e.AdvanceBy(kHour);
  EXPECT_EQ(e.Outcomes("a"), "running");
  e.Post("{'name':'a','concurrent':true}");
  e.AdvanceBy(10 * kMinute);
  EXPECT_EQ(e.Outcomes("a").substr(0, 4), "lost");
}

TEST(TaskTest, RunThatIsMissedBehindAnUnreachableOneNamesTheRemedy) {
  TestEngine e;
  e.Post(kHourly);
  e.Launch();
  e.Report("a", mesos::v1::TASK_UNREACHABLE);
  e.AdvanceBy(kHour);
  EXPECT_EQ(e.Outcomes("a"), "running missed");
  EXPECT_NE(Reason(e, "a").find("--mark_gone"), std::string::npos);
}

TEST(TaskTest, RestoreRepeatsNoRunThatWasDueSinceTheBackup) {
  TestEngine e;
  e.Post(kHourly);
  const Millis due = *e.job("a").NextDue();
  store::State backup = e.stored();
  backup["restored"] = "";
  Counters counters;
  Engine restored({}, counters);
  ASSERT_TRUE(restored.Recover(backup).ok());
  restored.AdvanceTo(due + kMinute);
  const Job& job = *restored.table().Find("a");
  EXPECT_EQ(job.NextToLaunch(), nullptr);
  EXPECT_EQ(job.state.missed_count(), 2);
  restored.AdvanceTo(due + kHour);
  EXPECT_NE(job.NextToLaunch(), nullptr);
}

TEST(TaskTest, UnreachableTaskThatReturnsIsKept) {
  TestEngine e;
  e.Post("{'name':'a'}");
  e.Launch();
  e.Report("a", mesos::v1::TASK_UNREACHABLE);
  e.Report("a", TASK_RUNNING);
  e.AdvanceBy(kDay);
  e.Report("a", TASK_FINISHED);
  e.Report("a", TASK_FINISHED);
  EXPECT_EQ(e.Get("/job/a")["successCount"].AsInt(), 1);
  EXPECT_TRUE(e.outbox.kills.empty());
}

TEST(TaskTest, KillIsRepeatedUntilTheTaskEndsAndIsNotRetried) {
  TestEngine e;
  e.Post(kHourly);
  e.Launch();
  EXPECT_EQ(e.Call("DELETE", "/task/kill/a").status, 204);
  e.Report("a", TASK_RUNNING);
  EXPECT_EQ(e.outbox.kills.size(), 2);
  e.Report("a", TASK_KILLED);
  EXPECT_EQ(e.Outcomes("a"), "killed");
  EXPECT_EQ(e.Get("/job/a")["errorCount"].AsInt(), 0);
}

TEST(TaskTest, DrainedTaskIsRetriedAndThenFailsWithANotification) {
  for (const auto state : {TASK_KILLED, mesos::v1::TASK_GONE_BY_OPERATOR}) {
    TestEngine e;
    e.Post("{'name':'a','schedule':'R//P1D','retries':1}");
    mesos::v1::TaskStatus status;
    status.set_state(state);
    status.set_reason(mesos::v1::TaskStatus::REASON_AGENT_DRAINING);
    for (const char* outcome : {"retrying", "failed"}) {
      EXPECT_EQ(e.Launch(), "a");
      e.Report("a", status);
      EXPECT_EQ(e.Outcomes("a"), outcome);
      e.AdvanceBy(kMinute);
    }
    EXPECT_EQ(Reason(e, "a"),
              TaskState_Name(state) + ": its agent was drained");
    EXPECT_EQ(e.Get("/job/a")["errorCount"].AsInt(), 1);
    EXPECT_EQ(e.outbox.notifications.at(0).event, "failed");
  }
}

TEST(TaskTest, EveryEndThatTheUserDidNotAskForIsAnError) {
  for (const auto state :
       {TASK_KILLED, TASK_FAILED, TASK_GONE, mesos::v1::TASK_ERROR,
        mesos::v1::TASK_LOST, mesos::v1::TASK_DROPPED,
        mesos::v1::TASK_GONE_BY_OPERATOR, mesos::v1::TASK_UNKNOWN}) {
    TestEngine e;
    e.Post("{'name':'a','retries':0,'concurrent':true}");
    e.Launch();
    e.Report("a", TASK_RUNNING);
    e.Report("a", state);
    EXPECT_EQ(e.Get("/job/a")["errorCount"].AsInt(), 1) << state;
    EXPECT_EQ(e.outbox.notifications.size(), 1) << state;
  }
}

TEST(TaskTest, DeletingAJobKillsItsTaskAndLeavesNothingStored) {
  TestEngine e;
  const store::State empty = e.stored();
  e.Post(kHourly);
  const std::string task_id = e.Offer().at(0).task_id().value();
  e.Call("DELETE", "/job/a");
  EXPECT_EQ(e.outbox.kills.at(0).task_id, task_id);
  e.Report("a", TASK_KILLED);
  e.AdvanceBy(kDay);
  EXPECT_EQ(e.Launch(), "");
  EXPECT_EQ(e.stored(), empty);
}

TEST(TaskTest, RecreatedJobDoesNotReuseTheIdOfATaskThatIsBeingKilled) {
  TestEngine e;
  e.Post(kHourly);
  const std::string task_id = e.Offer().at(0).task_id().value();
  e.Call("DELETE", "/job/a");
  e.Post("{'name':'a','schedule':'R//PT1H','concurrent':true}");
  EXPECT_NE(e.Offer().at(0).task_id().value(), task_id);
}

TEST(TaskTest, RecreatedJobWaitsForTheRunOfTheDeletedOne) {
  TestEngine e;
  e.Post(kHourly);
  e.Launch();
  e.Call("DELETE", "/job/a");
  e.Post(kHourly);
  EXPECT_EQ(e.Launch(), "");
  EXPECT_EQ(e.job("a").Blocker(), nullptr);
  for (const auto state :
       {mesos::v1::TASK_UNREACHABLE, mesos::v1::TASK_UNKNOWN}) {
    e.Report("a", state);
    EXPECT_EQ(e.Launch(), "");
    EXPECT_NE(e.job("a").Blocker(), nullptr);
    EXPECT_NE(Reason(e, "a").find("--mark_gone"), std::string::npos);
  }
  e.Report("a", TASK_KILLED);
  EXPECT_EQ(e.Launch(), "a");
}

TEST(TaskTest, ForgottenRunIsAwaitedOnlyByAJobThatIsNotConcurrent) {
  TestEngine e;
  const store::State empty = e.stored();
  e.Post(kHourly);
  e.Launch();
  e.Report("a", mesos::v1::TASK_UNKNOWN);
  e.AdvanceBy(kDay);
  EXPECT_EQ(e.Launch(), "");
  EXPECT_NE(e.job("a").Blocker(), nullptr);
  e.Call("DELETE", "/job/a");
  e.Report("a", mesos::v1::TASK_UNKNOWN);
  EXPECT_EQ(e.stored(), empty);
}

// Hourly jobs a and b, their dependent c, and its dependent d.
class DependencyTest : public testing::Test {
 protected:
  DependencyTest() {
    e_.Post("{'name':'a','schedule':'R//PT1H','retries':0}");
    e_.Post("{'name':'b','schedule':'R//PT1H','retries':0}");
    e_.Post("{'name':'c','parents':['a','b']}");
    e_.Post("{'name':'d','parents':['c'],'cpus':3}");
    EXPECT_EQ(e_.Launch(), "a b");
  }

  TestEngine e_;
};

TEST_F(DependencyTest, DependentRunsWhenAllParentsHaveSucceeded) {
  e_.Report("a", TASK_FINISHED);
  EXPECT_EQ(e_.Launch(), "");
  EXPECT_EQ(e_.Get("/job/c/next")["waitingFor"][0].AsString(), "b");
  e_.Report("b", TASK_FINISHED);
  EXPECT_EQ(e_.Launch(), "c");
  e_.Report("c", TASK_FINISHED);
  EXPECT_EQ(e_.Launch(), "d");
}

TEST_F(DependencyTest, FailedParentDoesNotShiftLaterRuns) {
  e_.Report("a", TASK_FINISHED);
  e_.Report("b", TASK_FAILED);
  EXPECT_EQ(Reason(e_, "c"), "a parent did not succeed: b");
  EXPECT_EQ(Reason(e_, "d"), "a parent did not succeed: c");
  e_.AdvanceBy(kHour);
  e_.Launch();
  e_.Report("b", TASK_FINISHED);
  EXPECT_EQ(e_.Launch(), "");
  e_.Report("a", TASK_FINISHED);
  EXPECT_EQ(e_.Launch(), "c");
}

TEST_F(DependencyTest, ManualRunOfTheFailedParentRepairsTheSet) {
  e_.Report("a", TASK_FINISHED);
  e_.Report("b", TASK_FAILED);
  e_.Call("PUT", "/job/b");
  e_.Launch();
  e_.Report("b", TASK_FAILED);
  EXPECT_EQ(e_.Outcomes("c"), "missed");
  EXPECT_EQ(e_.Call("PUT", "/job/success/b").body,
            "marked job b as successful: true");
  EXPECT_EQ(e_.Launch(), "c");
  e_.Report("c", TASK_FINISHED);
  EXPECT_EQ(e_.Launch(), "d");
}

TEST_F(DependencyTest, SoftErrorReleasesDependents) {
  e_.Post("{'name':'b','schedule':'R//PT1H','retries':0,'softError':true}");
  e_.Report("a", TASK_FINISHED);
  e_.Report("b", TASK_FAILED);
  EXPECT_EQ(e_.Launch(), "c");
}

TEST_F(DependencyTest, MissingParentsAndCyclesChangeNothing) {
  const store::State before = e_.stored();
  for (const char* parent : {"nobody", "a", "d"}) {
    const std::string job = absl::StrCat(
        R"({"name":"a","command":"x","parents":[")", parent, R"("]})");
    EXPECT_EQ(e_.Call("POST", "/dependency", job).status, 400) << parent;
  }
  EXPECT_EQ(e_.stored(), before);
}

TEST_F(DependencyTest, ScheduledJobThatBecomesDependentLeavesItsSchedule) {
  e_.Report("b", TASK_FAILED);
  e_.AdvanceBy(kHour);
  e_.Post("{'name':'b','parents':['a']}");
  e_.AdvanceBy(kDay);
  EXPECT_EQ(e_.Outcomes("b"), "failed missed");
}

TEST_F(DependencyTest, ChildrenOfADeletedJobKeepRunning) {
  EXPECT_EQ(e_.Call("DELETE", "/job/c?force=false").status, 400);
  e_.Call("DELETE", "/job/c");
  EXPECT_EQ(e_.Get("/job/d")["parents"].items().size(), 2);
  e_.Call("DELETE", "/job/a");
  EXPECT_EQ(e_.Get("/job/d")["parents"][0].AsString(), "b");
  e_.Call("DELETE", "/job/b");
  const json::Value job = e_.Get("/job/d");
  EXPECT_EQ(job["schedule"].AsString(), "R/2027-01-01T01:00:00.000Z/PT1H");
  EXPECT_EQ(job["cpus"].AsDouble(), 3);
  EXPECT_EQ(e_.Launch(), "");
  e_.AdvanceBy(kHour);
  EXPECT_EQ(e_.Launch(), "d");
}

TEST_F(DependencyTest, DeletingTheAwaitedParentRecordsAMissedRun) {
  e_.Report("a", TASK_FINISHED);
  e_.Call("DELETE", "/job/b");
  EXPECT_EQ(e_.Outcomes("c"), "missed");
  e_.AdvanceBy(kHour);
  EXPECT_EQ(e_.Launch(), "a");
  e_.Call("DELETE", "/job/a");
  EXPECT_EQ(e_.Outcomes("c"), "missed missed");
  EXPECT_EQ(e_.Outcomes("d"), "missed missed");
}

TEST(RecoveryTest, UnreadableRecordIsAnErrorThatNamesItsKey) {
  TestEngine e;
  e.Post(kHourly);
  for (const char* key : {"job/a", "state/a", "run/a/1"}) {
    store::State damaged = e.stored();
    damaged.at(key) = "\xff\xff";
    Counters counters;
    const absl::Status status = Engine({}, counters).Recover(damaged);
    EXPECT_TRUE(absl::IsDataLoss(status));
    EXPECT_NE(status.message().find(key), std::string::npos) << status;
  }
}

}  // namespace
}  // namespace quorate::chronos
