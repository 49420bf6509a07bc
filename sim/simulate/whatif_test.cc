#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "io/status_macros.h"
#include "sim/simulate/program/study.h"
#include "sim/simulate/rehearsal.h"
#include "sim/simulate/report/verdicts.h"
#include "sim/simulate/report/views.h"
#include "sim/simulate/report/wording.h"
#include "sim/simulate/testing/sample_export.h"

namespace quorate::whatif {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr char kHttpCheck[] = R"("healthChecks":[{"protocol":"HTTP"}])";
constexpr char kUnique[] = R"("constraints":[["hostname","UNIQUE"]])";

class WhatIfTest : public testing::Test {
 protected:
  WhatIfTest() {
    sample_.AddAgent("node1", "a");
    sample_.AddAgent("node2", "a");
    sample_.AddAgent("node3", "b");
  }

  // `events` is the text of an events file.
  absl::Status Try(const std::string& events, int seeds = 1) {
    files_["plans/events.yaml"] = events;
    EventReader reader(
        [this](const std::string& path) -> absl::StatusOr<std::string> {
          if (!files_.contains(path)) return absl::NotFoundError("no " + path);
          return files_[path];
        },
        {});
    RETURN_IF_ERROR(reader.AddFile("plans/events.yaml"));
    const auto file =
        migration::ParseExport(absl::StrReplaceAll(sample_.Bytes(), edits_));
    RETURN_IF_ERROR(file.status());
    const Snapshot snapshot = ReadSnapshot(*file);
    std::vector<Outcome> outcomes;
    for (int seed = 1; seed <= seeds; ++seed) {
      Rehearsal rehearsal(snapshot, options_, seed);
      RETURN_IF_ERROR(rehearsal.Start());
      RETURN_IF_ERROR(rehearsal.Play(reader.events()));
      const absl::StatusOr<Outcome> outcome = rehearsal.Judge();
      RETURN_IF_ERROR(outcome.status());
      outcomes.push_back(*outcome);
    }
    report_ = NewReport(snapshot, options_, reader.events());
    *report_.add_outcomes() = MergeSeeds(outcomes);
    JudgeReport(report_);
    return absl::OkStatus();
  }

  testing::AssertionResult Gives(Verdict verdict, const std::string& events,
                                 int seeds = 1) {
    const absl::Status status = Try(events, seeds);
    if (!status.ok()) return testing::AssertionFailure() << status;
    if (report_.verdict() == verdict) return testing::AssertionSuccess();
    return testing::AssertionFailure() << ReportText(report_);
  }

  // As the program, with its further seeds and its worst case.
  testing::AssertionResult Exits(Verdict verdict, const std::string& flags) {
    const CommandLine line =
        ParseCommandLine(absl::StrSplit("FILE --parallel=1 " + flags, ' '))
            .value();
    EventReader reader(
        [this](const std::string& path) { return files_.at(path); }, {});
    for (const auto& [name, value] : line.events) {
      const absl::Status added = reader.Add(name, value);
      if (!added.ok()) return testing::AssertionFailure() << added;
    }
    const auto file =
        migration::ParseExport(absl::StrReplaceAll(sample_.Bytes(), edits_));
    const auto report =
        RunStudy(line, ReadSnapshot(file.value()), reader.events());
    if (!report.ok()) return testing::AssertionFailure() << report.status();
    report_ = *report;
    if (report_.verdict() == verdict) return testing::AssertionSuccess();
    return testing::AssertionFailure() << ReportText(report_);
  }

  void AddMaster(const std::string& host, const std::string& zone) {
    sample_.AddRecord(
        "server",
        absl::Substitute(
            R"({"type":"master","address":"http://$0:5050","flags":{"domain":)"
            R"("{\"fault_domain\":{\"region\":{\"name\":\"r\"},)"
            R"(\"zone\":{\"name\":\"$1\"}}}"}})",
            host, zone));
  }

  std::string Error(const std::string& events) {
    return std::string(Try(events).message());
  }

  const Outcome& outcome() const { return report_.outcomes().at(0); }

  const AppResult& App(const std::string& id) const {
    for (const AppResult& app : outcome().apps()) {
      if (app.id() == id) return app;
    }
    ADD_FAILURE() << id << " is unaffected:\n" << ReportText(report_);
    return AppResult::default_instance();
  }

  SampleExport sample_;
  std::map<std::string, std::string> edits_;  // Replacements in its text.
  RehearsalOptions options_;
  std::map<std::string, std::string> files_;
  Report report_;
};

TEST_F(WhatIfTest, TheCopyOfAClusterStaysAsItWasExported) {
  sample_.AddApp("/web", {"node1", "node3"}, kHttpCheck);
  sample_.AddApp("/api", {"node1"},
                 R"("healthChecks":[{"protocol":"MESOS_HTTP"}])");
  sample_.AddResidentApp("/db", "node2");
  sample_.AddPod("/pod", "node2");
  sample_.AddTask("spark", "worker", "node3", 2);
  ASSERT_TRUE(Gives(FINE, "- wait: 1hrs"));
  EXPECT_EQ(outcome().apps_size(), 0);
  EXPECT_EQ(outcome().unaffected_apps(), 4);
  EXPECT_EQ(outcome().room(0).total(), 13);
  EXPECT_DOUBLE_EQ(outcome().room(0).free(), 13 - 3 - 1 - 1.1 - 2);
  EXPECT_EQ(outcome().room(0).reserved_unused(), 0);
}

TEST_F(WhatIfTest, LostInstancesReturnAfterThePingsAndTheMeasuredTimes) {
  sample_.AddApp("/web", {"node1", "node2", "node3"}, kHttpCheck);
  sample_.AddApp("/other", {"node3"});
  ASSERT_TRUE(Gives(FINE, "- lose: rack:a", /*seeds=*/4));
  const AppResult& web = App("/web");
  EXPECT_EQ(web.fewest().high(), 1);
  EXPECT_EQ(web.after().low(), 3);
  EXPECT_GE(web.recovered_at().low(), 75 + 7);
  EXPECT_LE(web.recovered_at().high(), 90 + 7 + 2);
  EXPECT_LT(web.recovered_at().low(), web.recovered_at().high());
  EXPECT_EQ(outcome().unaffected_apps(), 1);

  const std::string first = report_.SerializeAsString();
  ASSERT_TRUE(Gives(FINE, "- lose: rack:a", /*seeds=*/4));
  EXPECT_EQ(report_.SerializeAsString(), first);
  options_.minimum = Minimum::Parse("0,/web=50%").value();
  EXPECT_TRUE(Gives(BELOW_MINIMUM, "- lose: rack:a"));
  EXPECT_TRUE(Gives(FINE, "- lose: node1"));
}

TEST_F(WhatIfTest, ReplacesOnSuspicionIfTheClusterDoes) {
  sample_.AddApp("/web", {"node1", "node3"});
  edits_[R"("mesos_role")"] =
      R"("features":["replace_on_suspicion"],"mesos_role")";
  ASSERT_TRUE(Gives(FINE, "- lose: node1"));
  EXPECT_LT(App("/web").recovered_at().high(), 20);
}

TEST_F(WhatIfTest, WaitsForTheUnreachableStrategy) {
  sample_.AddApp("/web", {"node1", "node3"},
                 R"("unreachableStrategy":)"
                 R"({"inactiveAfterSeconds":900,"expungeAfterSeconds":1000})");
  ASSERT_TRUE(Gives(FINE, "- lose: node1"));
  EXPECT_GT(App("/web").recovered_at().low(), 975);
  options_.limit = std::chrono::minutes(10);
  EXPECT_TRUE(Gives(INCOMPLETE, "- lose: node1"));
}

TEST_F(WhatIfTest, SaysWhatCannotBePlacedUntilAgentsAreAdded) {
  sample_.AddApp("/web", {"node1", "node2", "node3"}, kUnique);
  ASSERT_TRUE(Gives(DEGRADED, "- lose: node1"));
  EXPECT_THAT(App("/web").reason(), HasSubstr("UnfulfilledConstraint on 2"));
  EXPECT_TRUE(Gives(FINE, "[lose: node1, wait: 5mins, add: node1=1]"));
  EXPECT_GT(App("/web").recovered_at().low(), 300);
  EXPECT_TRUE(Gives(FINE, "- add: node1=2,rack:c\n- lose: rack:c"));
}

TEST_F(WhatIfTest, OtherFrameworksHoldTheirResources) {
  sample_.AddApp("/web", {"node1", "node2"});
  sample_.AddTask("spark", "small", "node2", 2.5);
  sample_.AddTask("spark", "large", "node3", 3.5);
  ASSERT_TRUE(Gives(DEGRADED, "[wait: 30mins, lose: node1]"));
  EXPECT_THAT(App("/web").reason(), HasSubstr("InsufficientCpus on 2 agents"));
  ASSERT_TRUE(Gives(DEGRADED, "- drain: node3"));
  EXPECT_THAT(outcome().problems(),
              testing::ElementsAre(HasSubstr("spark loses 1 task")));
}

TEST_F(WhatIfTest, AResidentInstanceNeedsItsVolume) {
  sample_.AddResidentApp("/db", "node2");
  for (const char* event : {"- lose: node2", "- drain: node2"}) {
    ASSERT_TRUE(Gives(BELOW_MINIMUM, event));
    EXPECT_EQ(App("/db").after().high(), 0);
    ASSERT_EQ(outcome().volumes_size(), 1);
    EXPECT_EQ(outcome().volumes(0).app(), "/db");
    EXPECT_THAT(outcome().volumes(0).id(), HasSubstr("db#data#00000002"));
  }
  ASSERT_TRUE(Gives(FINE, "[scale: db=0, wait: 1mins, scale: db=1]"));
  EXPECT_EQ(outcome().room(0).free(), outcome().room(0).free_before());
  ASSERT_TRUE(Gives(FINE, "- scale: db=2"));
  EXPECT_EQ(outcome().room(0).free(), outcome().room(0).free_before() - 1);
  ASSERT_TRUE(
      Gives(BELOW_MINIMUM, "[scale: db=2, wait: 1mins, lose: 'rack:a,node3']"));
  EXPECT_EQ(outcome().volumes_size(), 2);
}

TEST_F(WhatIfTest, ADrainMovesInstancesBeforeItKills) {
  sample_.AddApp("/web", {"node1"}, kHttpCheck);
  sample_.AddPod("/pod", "node2");
  ASSERT_TRUE(Gives(FINE, "- drain: rack:a"));
  EXPECT_EQ(App("/web").fewest().low(), 1);
  EXPECT_EQ(App("/pod").after().high(), 1);
  EXPECT_EQ(outcome().room(0).free(), 1.9);
  ASSERT_TRUE(Gives(DEGRADED, "- drain: rack:a,rack:b"));
  EXPECT_THAT(outcome().problems(0),
              HasSubstr("node1 does not finish (/web: 1 left"));
}

TEST_F(WhatIfTest, TasksAreReplacedOnlyWithAQuorum) {
  sample_.AddApp("/web", {"node1", "node3"});
  options_.all_masters = true;
  ASSERT_TRUE(Gives(FINE, "- lose_masters: 1"));
  EXPECT_EQ(outcome().apps_size(), 0);
  ASSERT_TRUE(Gives(FINE, "[lose_masters: 1, lose: node1]"));
  EXPECT_GT(App("/web").recovered_at().low(), 600);
  ASSERT_TRUE(Gives(DEGRADED, "[lose_masters: 2, lose: node1]"));
  EXPECT_EQ(App("/web").reason(), "no master leads");
  EXPECT_THAT(Error("- lose_masters: 4"), HasSubstr("has only 3"));
}

TEST_F(WhatIfTest, Deployments) {
  sample_.AddApp("/web", {"node1", "node3"});
  files_["plans/new.yaml"] = "{id: web, cmd: new, instances: 2}";
  files_["plans/large.yaml"] = "{id: web, cmd: new, instances: 2, cpus: 5}";
  files_["plans/guarded.yaml"] =
      "{id: web, cmd: new, instances: 2, cpus: 5, "
      "labels: {QUORATE_DEPLOY_DEADLINE_SECONDS: 600}}";
  files_["plans/bad.yaml"] = "{id: web, cmd: new, cpus: -1}";
  ASSERT_TRUE(Gives(FINE, "- deploy: new.yaml"));
  EXPECT_EQ(App("/web").fewest().low(), 2);
  ASSERT_TRUE(Gives(DEGRADED, "- deploy: large.yaml"));
  EXPECT_THAT(App("/web").reason(), HasSubstr("InsufficientCpus on 3 agents"));
  ASSERT_TRUE(Gives(DEGRADED, "- deploy: guarded.yaml"));
  EXPECT_THAT(outcome().problems(0), HasSubstr("rolled back"));
  EXPECT_THAT(Error("- deploy: bad.yaml"), HasSubstr("cpus"));
}

TEST_F(WhatIfTest, QuotasLimitScaling) {
  sample_.AddApp("/web", {"node1", "node3"});
  sample_.AddRecord("quota",
                    R"({"role":"shop","limits":{"cpus":{"value":3}}})");
  ASSERT_TRUE(Gives(DEGRADED, "- scale: /web=5"));
  EXPECT_EQ(App("/web").after().high(), 3);
  EXPECT_THAT(App("/web").reason(), HasSubstr("shop is at its quota limit"));
  EXPECT_TRUE(Gives(FINE, "- quota: shop=cpus:5\n- scale: /web=5"));
}

TEST_F(WhatIfTest, ADayOfJobs) {
  sample_.AddRecord("job",
                    R"({"name":"report","command":"run","epsilon":"PT5M",)"
                    R"("schedule":"R/2026-03-01T00:30:00Z/PT1H",)"
                    R"("constraints":[["rack","EQUALS","b"]]})");
  sample_.AddRecord("job",
                    R"({"name":"mail","command":"run","parents":["report"]})");
  ASSERT_TRUE(Gives(FINE, "- wait: 1days"));
  EXPECT_EQ(outcome().runs_succeeded(), 48);
  ASSERT_TRUE(Gives(DEGRADED, "[wait: 1hrs, lose: 'rack:b', wait: 3hrs]"));
  const JobResult& job = *outcome().jobs().rbegin();
  EXPECT_EQ(job.name(), "report");
  EXPECT_EQ(job.succeeded(), 1);
  EXPECT_EQ(job.missed(), 3);
}

TEST_F(WhatIfTest, AJobWaitsForTheLostAgentOfItsRun) {
  sample_.AddRecord("job", R"({"name":"long","command":"run","retries":0,)"
                           R"("schedule":"R/2026-03-02T00:00:00Z/P1D"})");
  sample_.AddTask("chronos", "ct:1:0:long:", "node1", 1);
  options_.times.run = std::chrono::hours(1);
  ASSERT_TRUE(Gives(DEGRADED, "- lose: node1"));
  ASSERT_EQ(outcome().jobs_size(), 1);
  EXPECT_EQ(outcome().jobs(0).waiting(), 1);
}

TEST_F(WhatIfTest, WhatWasAlreadyMissingIsShownButNotBlamedOnTheEvents) {
  sample_.AddRecord("app", R"({"id":"/large","cmd":"run","cpus":9})");
  ASSERT_TRUE(Gives(FINE, "- lose: node1"));
  EXPECT_THAT(ReportText(report_), HasSubstr("/large, as before: "));
}

TEST_F(WhatIfTest, IsNotFineThanksToInstancesThatTheExportLacks) {
  sample_.AddRecord("app", R"({"id":"/web","cmd":"serve","instances":2,)"
                           R"("constraints":[["hostname","UNIQUE"]]})");
  sample_.AddRecord(
      "task", R"({"id":"web.00000001-0000-4000-8000-000000000000",)"
              R"("framework_id":"M","slave_id":"node1","role":"shop",)"
              R"("state":"TASK_RUNNING","resources":{"cpus":1,"mem":128}})");
  ASSERT_TRUE(Gives(INCOMPLETE, "- lose: node1"));
  EXPECT_THAT(outcome().gaps(0), HasSubstr("/web keeps its minimum only if"));
  ASSERT_TRUE(Gives(FINE, "- wait: 1mins"));
  EXPECT_THAT(ReportText(report_), HasSubstr("/web had 1 healthy instance;"));
  options_.minimum = Minimum::Parse("0").value();
  EXPECT_TRUE(Gives(FINE, "- lose: node1"));
}

TEST_F(WhatIfTest, AnAppThatADeploymentDeletesLosesItsMinimum) {
  sample_.AddRecord("app", R"({"id":"/shop/db","cmd":"serve"})");
  files_["plans/shop.yaml"] = "{id: /shop, apps: [{id: web, cmd: serve}]}";
  ASSERT_TRUE(Gives(BELOW_MINIMUM, "- deploy: shop.yaml"));
  EXPECT_THAT(App("/shop/db").reason(), HasSubstr("a deployment deletes it"));
  options_.minimum = Minimum::Parse("/shop/db=0").value();
  EXPECT_TRUE(Gives(FINE, "- deploy: shop.yaml"));
}

TEST_F(WhatIfTest, AGuessedHealthTimeFitsIntoTheGracePeriod) {
  files_["plans/quick.yaml"] =
      "{id: quick, cmd: serve, healthChecks: [{protocol: HTTP, "
      "gracePeriodSeconds: 3, intervalSeconds: 2, timeoutSeconds: 1, "
      "maxConsecutiveFailures: 2}]}";
  options_.limit = std::chrono::minutes(5);
  EXPECT_TRUE(Gives(FINE, "- deploy: quick.yaml"));
  options_.times.health = std::chrono::seconds(10);
  EXPECT_TRUE(Gives(INCOMPLETE, "- deploy: quick.yaml"));
}

TEST_F(WhatIfTest, IsNeverFineAboutWhatItDidNotSimulate) {
  const SampleExport empty = sample_;
  for (const auto& [kind, record, sentence] : {
           std::tuple("app", R"({"id":"/odd","cpus":-1})", "refuses /odd"),
           std::tuple("job", R"({"name":"odd"})", "refuses the job odd"),
           std::tuple("omission", R"({"object":"jobs","error":"403"})",
                      "lacks jobs"),
           std::tuple("task", R"({"id":"t"})", "'state' is missing"),
           std::tuple("deployment", R"({"id":"d1"})", "d1 was running"),
           std::tuple("agent", R"({"id":"odd"})", "odd is left out"),
       }) {
    sample_ = empty;
    sample_.AddRecord(kind, record);
    ASSERT_TRUE(Gives(INCOMPLETE, "- lose: node1")) << kind;
    EXPECT_THAT(report_.gaps(0), HasSubstr(sentence));
  }
  sample_ = empty;
  sample_.AddTask("spark", "huge", "node2", 5);
  EXPECT_TRUE(Gives(INCOMPLETE, "- lose: node1"));
}

TEST_F(WhatIfTest, RefusesBadEventsWithTheCause) {
  sample_.AddApp("/web", {"node1"});
  for (const auto& [events, cause] : std::map<std::string, std::string>{
           {"- loose: node1",
            "event 1: loose node1: there is no such event; did you mean "
            "'lose'?"},
           {"- lose: rack:c", "no connected agent matches 'rack:c'; did you"},
           {"- lose: rack=a", "ATTRIBUTE:VALUE"},
           {"[lose: node1, drain: node1]", "'node1' is already lost"},
           {"- {lose: node1, wait: 1mins}", "one key"},
           {"- lose: [node1]", "one key with a text"},
           {"lose: node1", "one list of events"},
           {"", "one list of events"},
           {"- scale: wbe=2", "did you mean '/web'?"},
           {"- scale: web=-1", "an app and its instances"},
           {"- quota: shp=cpus:1", "did you mean 'shop'?"},
           {"- add: node1=100000", "at most 10000"},
           {"- wait: 32days", "at most 31days"},
           {"- deploy: missing.json", "no plans/missing.json"},
           {std::string(kMaxEventsFileBytes + 1, '#'), "at most 1 MiB"}}) {
    EXPECT_THAT(Error(events), HasSubstr(cause));
  }
  options_.minimum = Minimum::Parse("/wbe=2").value();
  EXPECT_THAT(Error("- wait: 1secs"), HasSubstr("no simulated app"));
  EXPECT_FALSE(Minimum::Parse("150%").ok());
}

TEST_F(WhatIfTest, NoLuckySeedIsFine) {
  // /large has room only if the new instance of /small has left it some.
  sample_.AddApp("/small", {});
  sample_.AddApp("/large", {}, R"("cpus":4,"constraints":[["rack","IS","b"]])");
  ASSERT_TRUE(
      Gives(DEGRADED, "[scale: small=1, wait: 20secs, scale: large=1]", 8));
  ASSERT_EQ(App("/large").after().high(), 1);
  for (int seed = 1; seed <= 2; ++seed) {
    EXPECT_TRUE(Exits(
        DEGRADED,
        absl::Substitute(
            "--scale=small=1 --wait=20secs --scale=large=1 --seeds=1 --seed=$0",
            seed)));
  }
}

TEST_F(WhatIfTest, EachConfirmsAGoodVerdictWithMoreSeeds) {
  sample_.AddApp("/web", {"node1"});
  ASSERT_TRUE(Exits(FINE, "--scale=web=2 --each=rack"));
  EXPECT_EQ(report_.seeds(), 20);
}

TEST_F(WhatIfTest, AMasterIsLostWithItsHostOrZone) {
  AddMaster("node1", "z1");
  AddMaster("node2", "z2");
  AddMaster("apart", "z1");
  edits_[R"("frameworkId")"] =
      R"("replicas":{"leader":"node3:80","store":"log","replicas":[{"id":"a",)"
      R"("address":"node3:80","state":"ok","votes":true}]},"frameworkId")";
  for (const char* flags :
       {"--lose=rack:a", "--lose=apart,node2", "--each=@zone"}) {
    ASSERT_TRUE(Exits(DEGRADED, flags));
    EXPECT_THAT(Summary(outcome()), HasSubstr("the masters have no quorum"));
  }
  EXPECT_EQ(outcome().name(), "@zone:z1");
  EXPECT_EQ(report_.outcomes(1).verdict(), FINE);
}

TEST_F(WhatIfTest, AServerOfAnUnknownZoneMayBeLostWithAny) {
  AddMaster("node1", "z1");
  AddMaster("node2", "z2");
  AddMaster("node3", "z3");
  edits_[R"("quorum":"2")"] = R"("quorum":"2","zk":"zk://apart:2181/m")";
  ASSERT_TRUE(Exits(INCOMPLETE, "--lose=@zone:z2"));
  EXPECT_THAT(ReportText(report_), HasSubstr("All ZooKeeper servers"));
  EXPECT_THAT(Answer(report_), HasSubstr("where the other servers of"));
}

TEST_F(WhatIfTest, MastersThatTheExportLacksMayBeDown) {
  edits_[R"("quorum":"2")"] = R"("masters":"a:1,b:1,c:1")";
  ASSERT_TRUE(Exits(INCOMPLETE, "--lose_masters=1"));
  EXPECT_THAT(Answer(report_), HasSubstr("whether they are up"));
  EXPECT_TRUE(Exits(DEGRADED, "--lose_masters=2"));
}

TEST_F(WhatIfTest, MarathonIsLostWithItsHosts) {
  sample_.AddApp("/web", {"node1", "node3"});
  edits_[R"("frameworkId")"] =
      R"("replicas":{"leader":"node1:80","store":"log","replicas":[{"id":"a",)"
      R"("address":"node1:80","state":"ok","votes":true}]},"frameworkId")";
  ASSERT_TRUE(Gives(DEGRADED, "- lose: node1"));
  EXPECT_EQ(App("/web").reason(), "no Marathon leads");
  EXPECT_TRUE(Gives(FINE, "- lose: node3"));
}

TEST_F(WhatIfTest, EachTriesAHostThatHasOnlyMarathon) {
  sample_.AddApp("/web", {"node1", "node3"});
  edits_[R"("frameworkId")"] =
      R"("replicas":{"leader":"apart:80","store":"log","replicas":[{"id":"a",)"
      R"("address":"apart:80","state":"ok","votes":true}]},"frameworkId")";
  ASSERT_TRUE(Exits(DEGRADED, "--each=hostname"));
  EXPECT_EQ(outcome().name(), "apart");
}

TEST_F(WhatIfTest, ACheckedAppDoesNotWaitTenMinutesForANewMaster) {
  sample_.AddApp(
      "/web", {"node1", "node2", "node3"},
      R"("healthChecks":[{"protocol":"HTTP","intervalSeconds":5,"timeoutSeconds":2}],)"
      R"("upgradeStrategy":{"minimumHealthCapacity":0.5,"maximumOverCapacity":0})");
  options_.all_masters = true;
  ASSERT_TRUE(Gives(FINE, "[lose_masters: 1, lose: node1]"));
  EXPECT_LT(App("/web").recovered_at().high(), 180);
}

TEST_F(WhatIfTest, NamesAGuessedRunTimeIfItDecides) {
  sample_.AddApp("/web", {"node1", "node2"}, kUnique);
  sample_.AddRecord("job", R"({"name":"long","command":"run",)"
                           R"("schedule":"R/2026-03-02T00:00:00Z/P1D"})");
  sample_.AddTask("chronos", "ct:1:0:long:", "node3", 4);
  ASSERT_TRUE(Exits(INCOMPLETE, "--lose=node1"));
  EXPECT_THAT(
      Answer(report_),
      HasSubstr("how long long runs (--run-time); at worst, /web stays"));
  EXPECT_TRUE(Exits(FINE, "--lose=node1 --run_time=1mins"));
  EXPECT_TRUE(Exits(FINE, "--scale=web=1"));
}

// To Chronos, the start of the copy is a failover with a queued run.
TEST_F(WhatIfTest, AWaitingRunStartsInItsRoleOnceThereIsRoom) {
  sample_.AddRecord(
      "chronos",
      R"({"facts":{"mesosRole":"*","declineOfferMs":5000,"failureRetryMs":1,)"
      R"("unreachableTimeoutMs":1,"disableAfterFailures":0,"taskCpus":4,)"
      R"("taskMem":32,"taskDisk":1,"taskEpsilon":"","jobs":{"big":{)"
      R"("role":"batch","waitingRuns":1,)"
      R"("run":{"shortestMs":2000,"longestMs":3000}}}}})");
  sample_.AddRecord("job", R"({"name":"big","command":"run",)"
                           R"("schedule":"R/2026-03-02T00:00:00Z/P1D"})");
  sample_.AddApp("/web", {"node1", "node2", "node3"});
  ASSERT_TRUE(Gives(FINE, "[scale: web=2, wait: 20secs]"));
  EXPECT_EQ(outcome().runs_succeeded(), 1);
}

TEST_F(WhatIfTest, AGuessDoesNotMakeAFrequentChildLoseRuns) {
  sample_.AddRecord("job",
                    R"({"name":"a","command":"true","schedule":"R//PT15S"})");
  sample_.AddRecord("job", R"({"name":"b","command":"true","parents":["a"]})");
  EXPECT_TRUE(Exits(FINE, "--wait=2mins"));
}

TEST_F(WhatIfTest, NamesAGuessedTimeToReadinessIfItDecides) {
  sample_.AddApp(
      "/web", {"node1", "node2"},
      R"("portDefinitions":[{"name":"a"}],"readinessChecks":[{"portName":"a"}])");
  const std::string twice = "--lose=node1 --wait=2mins --lose=node2";
  ASSERT_TRUE(Exits(INCOMPLETE, twice));
  EXPECT_THAT(Answer(report_), HasSubstr("how long /web takes to be ready"));
  EXPECT_TRUE(Exits(BELOW_MINIMUM, twice + " --health_time=1mins"));
  EXPECT_TRUE(Exits(FINE, "--lose=node1"));
}

TEST_F(WhatIfTest, AVersionWithoutInstancesMayNotWork) {
  sample_.AddApp(
      "/web", {"node1", "node2"},
      R"("versionInfo":{"lastConfigChangeAt":"2026-02-02T00:00:00.000Z"})");
  edits_[R"("stagedAt")"] =
      R"("version":"2026-01-01T00:00:00.000Z","stagedAt")";
  ASSERT_TRUE(Gives(INCOMPLETE, "- lose: node1"));
  EXPECT_THAT(outcome().gaps(0), HasSubstr("if its current version works"));
  EXPECT_TRUE(Gives(FINE, "- lose: node3"));
}

TEST_F(WhatIfTest, UsesOrNamesEachFlagOfTheMaster) {
  sample_.AddApp("/web", {"node1", "node2"}, kUnique);
  sample_.AddTask("spark", "large", "node3", 2.5);
  ASSERT_TRUE(Gives(FINE, "- lose: node1"));
  edits_[R"("quorum")"] = R"("min_allocatable_resources":"cpus:2;mem:512",)"
                          R"("role_sorter":"random","port":"1","quorum")";
  ASSERT_TRUE(Gives(DEGRADED, "- lose: node1"));
  EXPECT_THAT(ReportText(report_), HasSubstr("not modelled: --role_sorter\n"));
}

TEST_F(WhatIfTest, AnOldExportDoesNotTellWhetherReservationsAreAccepted) {
  sample_.AddApp("/web", {"node1"}, R"("cpus":5)");
  edits_[R"("shop":[])"] = R"("shop":[{"name":"cpus","type":"SCALAR",)"
                           R"("scalar":{"value":4},"role":"shop"}])";
  ASSERT_TRUE(Exits(INCOMPLETE, "--scale=web=2"));
  EXPECT_THAT(Answer(report_), HasSubstr("--default_accepted_resource_roles"));
}

TEST_F(WhatIfTest, AnOldExportHasANamedVolumeWhereItsUserRuns) {
  const std::string volume =
      R"("container":{"type":"MESOS","volumes":[{"containerPath":"data",)"
      R"("mode":"RW","external":{"name":"rows"}}]})";
  sample_.AddApp("/db", {"node2"}, volume);
  ASSERT_TRUE(Gives(BELOW_MINIMUM, "- lose: node2"));
  EXPECT_EQ(App("/db").after().high(), 0);
  EXPECT_THAT(ReportText(report_), HasSubstr("/rows on node2"));
  EXPECT_TRUE(Gives(FINE, "[scale: db=0, wait: 1mins, scale: db=1]"));
  sample_.AddApp("/idle/db", {}, volume);
  EXPECT_TRUE(Gives(INCOMPLETE, "- lose: node1"));
}

TEST_F(WhatIfTest, AnAppOnEveryAgentFollowsTheAgents) {
  sample_.AddApp("/logs", {"node1", "node2", "node3"},
                 R"("labels":{"QUORATE_MODE":"every-agent"})");
  edits_[R"("instances":3)"] = R"("instances":1)";
  for (const auto& [event, count] :
       {std::pair("- lose: node1", 2), std::pair("- drain: node1", 2),
        std::pair("- add: node1=2", 5)}) {
    ASSERT_TRUE(Gives(FINE, event, /*seeds=*/3));
    EXPECT_EQ(App("/logs").after().low(), count) << event;
    EXPECT_EQ(App("/logs").after().high(), count) << event;
  }
  sample_.AddApp("/web", {"node1", "node2", "node3"}, kUnique);
  edits_ = {{R"("instances":3,"labels")", R"("instances":1,"labels")"}};
  options_.limit = std::chrono::minutes(5);
  EXPECT_TRUE(Gives(DEGRADED, "- drain: node1"));
}

TEST_F(WhatIfTest, AOneShotStepRunsOnlyWhenItIsDeployed) {
  sample_.AddRecord(
      "app", R"({"id":"/done","cmd":"run","labels":{"QUORATE_MODE":"once"}})");
  files_["shop.yaml"] =
      "{id: shop, apps: [{id: step, cmd: run, labels: {QUORATE_MODE: once}}, "
      "{id: web, cmd: run, dependencies: [/shop/step]}]}";
  ASSERT_TRUE(Exits(FINE, "--deploy=shop.yaml --run_time=200secs"));
  EXPECT_EQ(outcome().apps_size(), 1);
  EXPECT_GT(App("/shop/web").recovered_at().low(), 200);
}

TEST_F(WhatIfTest, AppsWithFilesImageChecksAndAClusterNetwork) {
  sample_.AddApp(
      "/web", {"node1", "node2"},
      absl::Substitute(
          R"("healthChecks":[{"protocol":"IMAGE"}],)"
          R"("networks":[{"mode":"container","name":"/net"}],)"
          R"("container":{"docker":{"image":"web:1"},"volumes":[{"mode":"RO",)"
          R"("containerPath":"/a","external":)"
          R"({"provider":"files","name":"sha256:$0"}}]})",
          std::string(64, 'a')));
  ASSERT_TRUE(Gives(FINE, "- lose: node1"));
  EXPECT_EQ(App("/web").after().low(), 2);
  files_["plans/new.yaml"] =
      "{id: new, container: {docker: {image: 'web:2'}}, "
      "files: [{containerPath: /a, source: conf}]}";
  ASSERT_TRUE(Gives(FINE, "- deploy: new.yaml"));
  EXPECT_EQ(App("/new").after().low(), 1);
  EXPECT_THAT(ReportText(report_), HasSubstr("conf is not read"));
}

TEST_F(WhatIfTest, AComposeProjectIsDeployedUpgradedAndScaled) {
  constexpr char kFile[] =
      "{name: shop, services: {"
      "web: {image: 'web:$0', ports: ['8001:80'], post_start: [{command: "
      "'true'}]},"
      "db: {image: 'db:$1', volumes: ['rows:/rows']}}, volumes: {rows: {}}}";
  files_["plans/one.yaml"] = absl::Substitute(kFile, 1, 1);
  files_["plans/two.yaml"] = absl::Substitute(kFile, 2, 1);
  files_["plans/three.yaml"] = absl::Substitute(kFile, 1, 2);
  const std::string first = "[deploy: one.yaml, wait: 1mins, ";
  ASSERT_TRUE(
      Gives(FINE, first + "deploy: two.yaml, wait: 1mins, scale: shop/web=3]"));
  EXPECT_EQ(App("/shop/web").after().low(), 3);
  ASSERT_TRUE(Gives(BELOW_MINIMUM, first + "deploy: three.yaml]"));
  EXPECT_EQ(App("/shop/db").after().low(), 1);
  files_["plans/bad.yaml"] = "services: {web: {image: a, ports: [x]}}";
  EXPECT_THAT(Error("- deploy: bad.yaml"), HasSubstr("is not a port"));
}

TEST_F(WhatIfTest, AHostIsKnownByItsName) {
  sample_.AddApp("/web", {"node3"});
  edits_ = {{R"("rack":"b")", R"("rack":"b","quorate_host":"third")"}};
  EXPECT_TRUE(Gives(BELOW_MINIMUM, "- lose: third"));
  EXPECT_TRUE(Gives(FINE, "[add: third=1, drain: third]"));
  ASSERT_TRUE(Exits(BELOW_MINIMUM, "--each=hostname"));
  EXPECT_THAT(ReportText(report_), HasSubstr("third"));
}

TEST_F(WhatIfTest, ADrainWaitsForTheGracePeriod) {
  sample_.AddApp("/web", {"node1"}, R"("taskKillGracePeriodSeconds":30)");
  ASSERT_TRUE(Gives(FINE, "- drain: node1"));
  EXPECT_NEAR(outcome().drained_at(), 3 + 5 + 30, 3);
}

TEST(WhatIfSeeds, AStuckDrainIsListedOnce) {
  std::vector<Outcome> seeds(2);
  seeds[0].add_problems("the drain of a does not finish (for 3 s)");
  seeds[1].add_problems("the drain of a does not finish (for 4 s)");
  seeds[1].add_problems("the drain of b does not finish (for 4 s)");
  EXPECT_EQ(MergeSeeds(seeds).problems_size(), 2);
}

TEST_F(WhatIfTest, TheReportStressesWhatStaysDown) {
  sample_.AddAgent("node4", "c", 8);
  for (const char* id : {"/a", "/b", "/c", "/d"}) sample_.AddApp(id, {"node4"});
  sample_.AddResidentApp("/z", "node4");
  ASSERT_TRUE(Gives(BELOW_MINIMUM, "- lose: node4"));
  EXPECT_THAT(Answer(report_), testing::StartsWith("/z, /a"));
  EXPECT_THAT(ReportPage(report_),
              HasSubstr(R"(<path class="missing" d="M0 0.0)"));
}

TEST_F(WhatIfTest, NamesStayText) {
  sample_.AddAgent("<script>", "c");
  sample_.AddResidentApp("/db", "<script>");
  sample_.AddRecord("omission", R"({"object":"<script>\u001b[2J"})");
  ASSERT_TRUE(Gives(BELOW_MINIMUM, "- lose: rack:c"));
  EXPECT_THAT(ReportPage(report_), HasSubstr("&lt;script&gt;\\x1b"));
  EXPECT_THAT(ReportPage(report_), Not(HasSubstr("<script")));
  EXPECT_THAT(ReportText(report_), Not(HasSubstr("\x1b")));
}

}  // namespace
}  // namespace quorate::whatif
