#include "sim/checkers/chronos/run_accounting.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/world/containers.h"
#include "sim/world/network.h"

namespace quorate::sim {
namespace {

// A run that was released by parents, with an attempt for each of `tasks`.
std::string RunJson(const std::string& outcome,
                    const std::vector<std::string>& tasks) {
  std::vector<std::string> attempts;
  for (const std::string& task : tasks) {
    attempts.push_back(absl::StrCat(R"({"taskId":")", task, R"(","attempt":)",
                                    attempts.size(), "}"));
  }
  return absl::StrCat(R"({"trigger":"parents","reason":"r","outcome":")",
                      outcome, R"(","attempts":[)",
                      absl::StrJoin(attempts, ","), "]}");
}

json::Value HistoryOf(const std::vector<std::string>& runs) {
  return json::Parse(absl::StrCat(R"({"name":"job","runs":[)",
                                  absl::StrJoin(runs, ","), "]}"))
      .value();
}

// Each test first shows that the checker accepts the nearest legal history.
class RunAccountingTest : public testing::Test {
 protected:
  RunAccountingTest() { runs_.Watch(host_); }

  void Start(const std::string& task, int64_t due_ms = 0) {
    io::ContainerSpec spec;
    spec.id = task;
    spec.environment = {{"CHRONOS_JOB_NAME", "job"},
                        {"CHRONOS_JOB_RUN_TIME", absl::StrCat(due_ms)},
                        {"mesos_task_id", task}};
    host_.containers().on_command(spec);
  }
  void Execute(const std::string& task, int exit_code) {
    Start(task);
    host_.containers().on_command_ended(task, exit_code << 8);
  }
  std::string failure() const { return world_.failure().value_or(""); }
  void ExpectFailure(const std::string& part) const {
    EXPECT_TRUE(absl::StrContains(failure(), part)) << failure();
  }

  World world_{1};
  Network network_{world_, {}};
  Host host_{world_, network_, "agent", "10.0.0.1"};
  RunAccounting runs_{world_};
};

TEST_F(RunAccountingTest, SuccessMeansExitCodeZero) {
  Execute("a", 1);
  Execute("b", 0);
  runs_.Verify(HistoryOf({RunJson("succeeded", {"a", "b"})}), {});
  ASSERT_EQ(failure(), "");
  runs_.Verify(HistoryOf({RunJson("succeeded", {"b", "a"})}), {});
  ExpectFailure("did not exit with 0");
}

TEST_F(RunAccountingTest, RetriesStayWithinTheirLimit) {
  Execute("a", 1);
  Execute("b", 1);
  const json::Value history =
      HistoryOf({RunJson("failed", {"undelivered", "a", "b"})});
  runs_.VerifyPolicy(history, {.retries = 1});
  ASSERT_EQ(failure(), "");
  runs_.VerifyPolicy(history, {.retries = 0});
  ExpectFailure("started 2 commands");
}

TEST_F(RunAccountingTest, OnlyAUserKillsARun) {
  const json::Value history = HistoryOf({RunJson("killed", {})});
  runs_.VerifyPolicy(history, {.killed_by_user = true});
  ASSERT_EQ(failure(), "");
  runs_.VerifyPolicy(history, {});
  ExpectFailure("no user asked");
}

TEST_F(RunAccountingTest, DueRunsAreLaunched) {
  Start("a", 1000);
  runs_.AwaitLaunches("job", {1000}, std::chrono::minutes(1));
  ASSERT_EQ(failure(), "");
  runs_.AwaitLaunches("job", {1000, 2000}, std::chrono::minutes(1));
  ExpectFailure("did not launch its run for 1970-01-01T00:00:02");
}

TEST_F(RunAccountingTest, AJoinNeedsASuccessOfEachParent) {
  const json::Value join = HistoryOf({RunJson("missed", {})});
  const json::Value good = HistoryOf({RunJson("succeeded", {})});
  runs_.VerifyJoin(join, {good, good});
  ASSERT_EQ(failure(), "");
  runs_.VerifyJoin(join, {good, HistoryOf({RunJson("failed", {})})});
  ExpectFailure("has 1 runs for 0 successes");
}

TEST_F(RunAccountingTest, AJoinRunsIfItsParentsSucceed) {
  const json::Value good = HistoryOf({RunJson("succeeded", {})});
  runs_.VerifyJoin(HistoryOf({}), {good, HistoryOf({})});
  ASSERT_EQ(failure(), "");
  runs_.VerifyJoin(HistoryOf({}), {good, good});
  ExpectFailure("has no run");
}

}  // namespace
}  // namespace quorate::sim
