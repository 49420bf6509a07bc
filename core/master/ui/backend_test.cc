#include "core/master/ui/backend.h"

#include <gtest/gtest.h>

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/master/testing/harness.h"
#include "core/master/ui/queries.h"
#include "core/master/ui/usage.h"
#include "core/security/auth/acls.h"

namespace quorate::master::ui {
namespace {

using absl::StrCat;
using std::chrono::seconds;

class BackendTest : public ::testing::Test {
 protected:
  BackendTest() {
    const auto add = [this](absl::string_view path, http::Handler handler) {
      master_.endpoints().AddRoute(
          {"GET", std::string(path), Scope::kLeader, ""}, std::move(handler));
    };
    backend_.AddRoutes(add, add);
    agent_.Register("cpus:4;mem:1024");
    framework_.Subscribe();
    framework_.Launch(framework_.TakeOffers(), {"a", "b"}, "cpus:1;mem:64");
  }

  http::Response Get(const std::string& target) {
    const auto answer = master_.Ask({.target = target, .approver = approver_});
    for (int i = 0; i < 100 && !answer->response; ++i) master_.Run();
    return answer->response.value();
  }
  json::Value Read(const std::string& target) {
    return json::Parse(Get(target).body).value();
  }
  int64_t Total(const std::string& target) {
    return Read(target)["total"].AsInt(-1);
  }

  // Adds running tasks without resources, named `prefix` and a number.
  void AddTasks(absl::string_view prefix, size_t count,
                const std::string& user = "") {
    for (size_t i = 0; i < count; ++i) {
      mesos::v1::Task info;
      info.set_state(mesos::v1::TASK_RUNNING);
      if (!user.empty()) info.set_user(user);
      cluster_.AddTask(
          {.info = {StrCat(prefix, i),
                    cluster_.FindFramework(framework_.id())->shared_id,
                    cluster_.FindAgent(agent_.id())->shared_id, &info},
           .role = "*"});
    }
  }

  void Restrict(absl::string_view acls) {
    approver_ = std::make_shared<auth::Approver>(
        std::make_shared<auth::Acls>(auth::Acls::Parse(acls).value()), "eve");
  }

  testing::Harness master_;
  Cluster& cluster_ = master_.context().cluster;
  std::string quorum_ = R"({"status":"healthy"})";
  Backend backend_{master_.context(), [this] { return quorum_; }};
  testing::TestAgent agent_{master_, "10.0.0.2"};
  testing::TestFramework framework_{master_};
  std::shared_ptr<const auth::Approver> approver_;
};

TEST_F(BackendTest, TablesAndSummaryAgreeWithTheCluster) {
  const json::Value agent = Read("/ui/agents")["rows"].items().at(0);
  EXPECT_EQ(agent["state"].AsString(), "active");
  EXPECT_EQ(agent["tasks"].AsDouble(), 2);
  EXPECT_EQ(agent["cpus_used"].AsDouble(), 2);
  const json::Value framework = Read("/ui/frameworks")["rows"].items().at(0);
  EXPECT_EQ(framework["mem"].AsDouble(), 128);
  EXPECT_EQ(framework["share"].AsDouble(), 0.5);
  EXPECT_EQ(Total("/ui/offers"), cluster_.offers().size());
  const json::Value cpus = Read("/ui/summary")["resources"]["cpus"];
  EXPECT_EQ(cpus["total"].AsDouble(), 4);
  EXPECT_EQ(cpus["used"].AsDouble(), 2);
}

TEST_F(BackendTest, ASmallClusterIsNeverAnsweredFromAnOldSnapshot) {
  EXPECT_EQ(Total("/ui/tasks?state=TASK_RUNNING"), 0);
  agent_.SendUpdate(framework_.id(), "a", mesos::v1::TASK_RUNNING);
  EXPECT_EQ(Total("/ui/tasks?state=TASK_RUNNING"), 1);
  agent_.SendUpdate(framework_.id(), "a", mesos::v1::TASK_FAILED);
  EXPECT_EQ(Total("/ui/tasks?phase=ended"), 1);
  const json::Value task =
      Read(StrCat("/ui/task?id=a&framework_id=", framework_.id()))["task"];
  EXPECT_EQ(task["statuses"].items().size(), 2);
}

TEST_F(BackendTest, ALargeClusterIsAnsweredAtOnceAndRefreshedLater) {
  AddTasks("t", Queries::kLargeRows);
  const int64_t before = Total("/ui/tasks?limit=0");
  const auto events = std::make_shared<testing::StreamEnd>();
  master_.Ask({.target = "/ui/events"}, events);
  AddTasks("late", 1);
  EXPECT_EQ(Total("/ui/tasks?limit=0"), before);
  events->bytes.clear();
  master_.Run(seconds(1));
  EXPECT_TRUE(absl::StrContains(events->bytes, "event: changed"));
  EXPECT_EQ(Total("/ui/tasks?limit=0"), before + 1);
}

TEST_F(BackendTest, ASnapshotListsNoTaskTwiceWhileTasksEnd) {
  AddTasks("t", 3 * SnapshotBuilder::kRowsPerStep);
  Framework& framework = *cluster_.FindFramework(framework_.id());
  SnapshotBuilder builder(master_.context(), nullptr);
  int steps = 0;
  for (; !builder.Step(); ++steps) {
    cluster_.CompleteTask(framework, framework.tasks.begin()->second, 1000);
    cluster_.CompleteTask(framework, framework.tasks.rbegin()->second, 1000);
  }
  EXPECT_GE(steps, 2);
  const auto snapshot = builder.Take();
  std::set<absl::string_view> ids;
  for (size_t row = 0; row < snapshot->tasks.rows(); ++row) {
    ASSERT_TRUE(ids.insert(snapshot->tasks.text(row, 2)).second);
  }
  for (const auto& [id, task] : framework.tasks) ASSERT_TRUE(ids.contains(id));
}

TEST_F(BackendTest, TheStreamReportsTasksAndMastersAndIsOtherwiseQuiet) {
  const auto events = std::make_shared<testing::StreamEnd>();
  master_.Ask({.target = "/ui/events"}, events);
  const auto changed = [&] {
    events->bytes.clear();
    master_.Run(std::chrono::milliseconds(600));
    return absl::StrContains(events->bytes, "event: changed");
  };
  changed();
  EXPECT_FALSE(changed());
  agent_.SendUpdate(framework_.id(), "a", mesos::v1::TASK_RUNNING);
  EXPECT_TRUE(changed());
  quorum_ = R"({"status":"degraded"})";
  EXPECT_TRUE(changed());
  EXPECT_FALSE(changed());
}

TEST_F(BackendTest, AclsHideTasksByTheirUser) {
  AddTasks("secret", 3, "alice");
  Restrict(R"({"view_tasks":[
      {"principals":{"values":["eve"]},"users":{"values":["root"]}},
      {"principals":{"type":"ANY"},"users":{"type":"NONE"}}]})");
  EXPECT_EQ(Total("/ui/tasks"), 2);
  EXPECT_EQ(Total("/ui/tasks?q=secret"), 0);
  EXPECT_EQ(Get("/ui/task?id=secret0&framework_id=" + framework_.id()).status,
            404);
  EXPECT_EQ(Get("/ui/task?id=a&framework_id=" + framework_.id()).status, 200);
}

TEST_F(BackendTest, AclsHideAFrameworkWithItsTasksAndOffers) {
  master_.Run(seconds(6));
  ASSERT_EQ(Total("/ui/offers"), 1);
  Restrict(R"({"view_frameworks":[
      {"principals":{"type":"ANY"},"users":{"type":"NONE"}}]})");
  for (const char* table : {"/ui/frameworks", "/ui/tasks", "/ui/offers"}) {
    EXPECT_EQ(Total(table), 0) << table;
  }
  EXPECT_EQ(Get("/ui/framework?id=" + framework_.id()).status, 404);
}

TEST_F(BackendTest, AclsHideTheRolesOfAVisibleFramework) {
  master_.Run(seconds(6));
  ASSERT_EQ(Total("/ui/frameworks?roles=*"), 1);
  Restrict(R"({"view_roles":[
      {"principals":{"type":"ANY"},"roles":{"type":"NONE"}}]})");
  EXPECT_EQ(Total("/ui/frameworks"), 1);
  EXPECT_EQ(Total("/ui/frameworks?roles=*"), 0);
  EXPECT_EQ(Total("/ui/offers"), 0);
  EXPECT_FALSE(absl::StrContains(
      Get("/ui/framework?id=" + framework_.id()).body, R"("*")"));
}

TEST_F(BackendTest, OnlyRegisteredAgentsAreProxied) {
  EXPECT_EQ(Get("/ui/agent/containers?agent_id=10.0.0.2:5051").status, 410);
  EXPECT_EQ(Get("/ui/agent/state?agent_id=" + agent_.id()).status, 404);
}

TEST_F(BackendTest, HistoryIsBounded) {
  Usage usage(master_.context());
  usage.Record();
  master_.Run(Usage::kInterval * (Usage::kMaxSamples + 5));
  const json::Value history = json::Parse(usage.HistoryJson()).value();
  EXPECT_EQ(history["times"].items().size(), Usage::kMaxSamples);
  EXPECT_EQ(history["resources"]["cpus"]["used"].items().size(),
            Usage::kMaxSamples);
}

}  // namespace
}  // namespace quorate::master::ui
