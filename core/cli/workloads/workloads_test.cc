#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/workloads/history.h"
#include "core/cli/workloads/line_splitter.h"
#include "core/cli/workloads/names.h"
#include "core/cli/workloads/task_selection.h"
#include "core/protocol/answers/apps.pb.h"
#include "gtest/gtest.h"

namespace quorate::cli {
namespace {

using mesos::v1::TASK_FAILED;
using mesos::v1::TASK_FINISHED;
using mesos::v1::TASK_KILLED;
using mesos::v1::TASK_RUNNING;

std::string Resolved(const std::string& word) {
  const auto name = ResolveName(
      word, {"/db-prod", "/shop/api", "/report", "job:report", "job:nightly"});
  return name.ok() ? *name : std::string(name.status().message());
}

TEST(Names, MatchOnlyAsAWhole) {
  EXPECT_EQ(Resolved("shop/api/"), "/shop/api");
  EXPECT_EQ(Resolved("nightly"), "job:nightly");
  EXPECT_EQ(Resolved("/report"), "/report");
  EXPECT_EQ(Resolved("job:report"), "job:report");
  EXPECT_TRUE(Resolved("report").ends_with("write /report or job:report"));
  EXPECT_TRUE(Resolved("db").ends_with("did you mean /db-prod?"));
  EXPECT_TRUE(Resolved("api").ends_with("did you mean /shop/api?"));
  EXPECT_TRUE(Resolved("/nightyl").ends_with("did you mean job:nightly?"));
}

class SelectionTest : public testing::Test {
 protected:
  void Add(const std::string& id, mesos::v1::TaskState state = TASK_RUNNING,
           double time = 0, const std::string& framework = "f") {
    auto& tasks = *state_.mutable_get_tasks();
    mesos::v1::Task& task = state == TASK_RUNNING
                                ? *tasks.add_tasks()
                                : *tasks.add_completed_tasks();
    task.mutable_task_id()->set_value(id);
    task.mutable_framework_id()->set_value(framework);
    task.set_name(id);
    task.set_state(state);
    task.add_statuses()->set_timestamp(time);
  }

  // The ids of the tasks that are logged at the time 1000, or the error.
  std::string Logged(const std::string& word) const {
    const auto selection = SelectTasks(state_, {word});
    if (!selection.ok()) return std::string(selection.status().message());
    std::vector<std::string> ids;
    for (const TaskSummary& task :
         TasksToLog(*selection, io::WallTime(std::chrono::seconds(1000)))) {
      ids.push_back(task.id);
    }
    return absl::StrJoin(ids, " ");
  }

  std::string EnterError(const std::string& word) const {
    return std::string(
        TaskToEnter(SelectTasks(state_, {word}).value()).status().message());
  }

  mesos::v1::master::Response::GetState state_;
};

TEST_F(SelectionTest, NeverPicksANeighbour) {
  Add("db-prod.instance-1._app.1");
  Add("db.old.instance-2._app.1");
  Add("db_main.instance-3._app.1");
  Add("ct:5:0:db2:");
  for (const char* word : {"db", "/db", "ct", "db-pro", "db."}) {
    EXPECT_TRUE(Logged(word).starts_with("no task id")) << Logged(word);
    EXPECT_TRUE(absl::IsNotFound(FindTask(state_, {word}).status())) << word;
  }
  Add("db.instance-4._app.1", TASK_FAILED);
  EXPECT_EQ(Logged("db"), "db.instance-4._app.1");
  EXPECT_EQ(EnterError("db"),
            "/db has no running task; 'mesos why /db' tells why");
  EXPECT_EQ(Logged("db_main"), "db_main.instance-3._app.1");
  EXPECT_EQ(Logged("db-prod.instance-1"), "db-prod.instance-1._app.1");
}

TEST_F(SelectionTest, TakesAUniquePrefixOfATasksId) {
  Add("web.instance-1._app.1");
  Add("ct:5:0:j:");
  Add("driver-20260101");
  Add("3f2a9c");
  EXPECT_EQ(Logged("web.inst"), "web.instance-1._app.1");
  EXPECT_EQ(Logged("ct:5"), "ct:5:0:j:");
  EXPECT_EQ(Logged("dri"), "driver-20260101");
  EXPECT_EQ(Logged("3f"), "3f2a9c");
  Add("weekly");
  EXPECT_TRUE(Logged("we").starts_with("2 tasks match")) << Logged("we");
}

TEST_F(SelectionTest, AddsOnlyTheLastRecentFailure) {
  Add("a.instance-1._app.1", TASK_FAILED, 100);
  Add("a.instance-2._app.1");
  EXPECT_EQ(Logged("a"), "a.instance-2._app.1");
  Add("a.instance-3._app.1", TASK_FAILED, 950);
  Add("a.instance-4._app.1", TASK_FAILED, 900);
  Add("a.instance-5._app.1", TASK_KILLED, 990);
  EXPECT_EQ(Logged("a"), "a.instance-3._app.1 a.instance-2._app.1");
}

TEST_F(SelectionTest, AJobShowsItsLastRun) {
  Add("ct:1:0:j:", TASK_FAILED, 900);
  Add("ct:2:0:j:", TASK_FINISHED, 950);
  EXPECT_EQ(Logged("j"), "ct:2:0:j:");
}

TEST_F(SelectionTest, AsksWhichContainerOrFramework) {
  Add("p.instance-1.main.1");
  Add("p.instance-1.side.1");
  EXPECT_TRUE(
      EnterError("p").ends_with("--container=main or --container=side"));
  Add("p.instance-2.main.1", TASK_RUNNING, 0, "g");
  EXPECT_TRUE(Logged("p").ends_with("--framework=f or --framework=g"));
}

TEST(LineSplitter, JoinsPiecesAndBoundsALine) {
  LineSplitter splitter;
  EXPECT_EQ(splitter.Feed("a\n\nb"), (std::vector<std::string>{"a", ""}));
  EXPECT_EQ(splitter.Feed("c\nd"), std::vector<std::string>{"bc"});
  EXPECT_EQ(splitter.Feed(std::string(LineSplitter::kMaxLineBytes, 'x')).size(),
            1u);
  EXPECT_EQ(splitter.Flush(), std::vector<std::string>{"x"});
}

TEST(History, NamesTheFieldThatAVersionHasChanged) {
  const auto versions = json::Parse(R"([
      {"id":"/a","version":"2","cmd":"new"},
      {"id":"/a","version":"1","cmd":"old"}])");
  EXPECT_TRUE(absl::StrContains(HistoryLines(versions.value().items(), {})[1],
                                R"(/cmd: "old" -> "new"  )"));
}

TEST(History, ShowsWhereLongValuesDiffer) {
  const auto versions = json::Parse(R"([
      {"id":"/a","cmd":"exec /opt/shop/bin/server --port=80 --workers=8"},
      {"id":"/a","cmd":"exec /opt/shop/bin/server --port=80 --workers=4"}])");
  EXPECT_TRUE(absl::StrContains(
      HistoryLines(versions.value().items(), {})[1],
      R"(/cmd: ...rt=80 --workers=4" -> ...rt=80 --workers=8"  )"));
}

}  // namespace
}  // namespace quorate::cli
