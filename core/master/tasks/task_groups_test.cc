// LAUNCH_GROUP, and the validation of checks and secrets.

#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/master/testing/harness.h"
#include "core/protocol/api/media.h"
#include "core/resources/resources.h"

namespace quorate::master {
namespace {

using mesos::v1::ExecutorInfo;
using mesos::v1::TaskInfo;
using mesos::v1::TaskStatus;
using Call = testing::TestFramework::Call;
using Operation = mesos::v1::Offer::Operation;

struct Cluster {
  Cluster() {
    agent.Register("cpus:2;mem:256;disk:100");
    agent.Take();
    framework.Subscribe();
    offer = framework.TakeOffers().at(0);
  }

  Operation Group(const std::vector<std::string>& ids) const {
    Operation operation;
    operation.set_type(Operation::LAUNCH_GROUP);
    Operation::LaunchGroup& launch = *operation.mutable_launch_group();
    ExecutorInfo& executor = *launch.mutable_executor();
    executor.set_type(ExecutorInfo::DEFAULT);
    executor.mutable_executor_id()->set_value("pod");
    Resources::ParseText("cpus:0.5;mem:32;disk:10")
        ->ToProto(executor.mutable_resources());
    for (const std::string& id : ids) {
      *launch.mutable_task_group()->add_tasks() =
          framework.MakeTask(offer, id, "cpus:0.5;mem:32");
    }
    return operation;
  }

  void Accept(const std::vector<Operation>& operations) {
    Call call;
    call.set_type(Call::ACCEPT);
    *call.mutable_accept()->add_offer_ids() = offer.id();
    for (const Operation& operation : operations) {
      *call.mutable_accept()->add_operations() = operation;
    }
    EXPECT_EQ(framework.Send(call).status, 202);
  }

  testing::Harness master;
  testing::TestAgent agent{master, "10.0.0.2"};
  testing::TestFramework framework{master};
  mesos::v1::Offer offer;
};

TaskInfo& Second(Operation& operation) {
  return *operation.mutable_launch_group()->mutable_task_group()->mutable_tasks(
      1);
}

ExecutorInfo& ExecutorOf(Operation& operation) {
  return *operation.mutable_launch_group()->mutable_executor();
}

TEST(TaskGroupsTest, TwoGroupsPayForTheirExecutorOnce) {
  Cluster c;
  c.Accept({c.Group({"a", "b"}), c.Group({"c"})});
  EXPECT_TRUE(c.framework.TakeUpdates().empty());
  const std::vector<wire::AgentMessage> sent = c.agent.Take();
  ASSERT_EQ(sent.size(), 3u);
  for (size_t i = 0; i < sent.size(); ++i) {
    const wire::RunTask& run = sent[i].run_task();
    EXPECT_EQ(run.task().executor().executor_id().value(), "pod");
    EXPECT_EQ(run.launch_executor(), i == 0);
    EXPECT_EQ(run.launch().group_size(), i < 2 ? 2u : 1u);
    EXPECT_EQ(run.launch().group_index(), i % 2);
  }
}

TEST(TaskGroupsTest, OneFlawFailsEveryTask) {
  using Flaw = std::function<void(Operation&)>;
  const std::vector<std::pair<std::string, Flaw>> flaws = {
      {"'executor.type'", [](auto& o) { ExecutorOf(o).clear_type(); }},
      {"must not have a command",
       [](auto& o) { ExecutorOf(o).mutable_command()->set_value("x"); }},
      {"needs at least", [](auto& o) { ExecutorOf(o).clear_resources(); }},
      {"'operation.id'", [](auto& o) { o.mutable_id()->set_value("x"); }},
      {"twice", [](auto& o) { Second(o).mutable_task_id()->set_value("a"); }},
      {"has no command", [](auto& o) { Second(o).clear_command(); }},
      {"other than that of its group",
       [](auto& o) {
         Second(o).mutable_executor()->mutable_executor_id()->set_value("x");
       }},
      {"DOCKER",
       [](auto& o) {
         Second(o).mutable_container()->set_type(
             mesos::v1::ContainerInfo::DOCKER);
       }},
      {"'network_infos'",
       [](auto& o) {
         auto& container = *Second(o).mutable_container();
         container.set_type(mesos::v1::ContainerInfo::MESOS);
         container.add_network_infos();
       }},
      {"uses more resources",
       [](auto& o) {
         Second(o).mutable_resources(0)->mutable_scalar()->set_value(1.25);
       }},
  };
  for (const auto& [text, flaw] : flaws) {
    Cluster c;
    Operation operation = c.Group({"a", "b"});
    flaw(operation);
    c.Accept({operation});
    const std::vector<TaskStatus> updates = c.framework.TakeUpdates();
    ASSERT_EQ(updates.size(), 2u) << text;
    for (const TaskStatus& update : updates) {
      EXPECT_EQ(update.state(), mesos::v1::TASK_ERROR);
      EXPECT_EQ(update.reason(), TaskStatus::REASON_TASK_GROUP_INVALID);
      EXPECT_TRUE(absl::StrContains(update.message(), text))
          << update.message();
    }
    EXPECT_TRUE(c.agent.Take().empty()) << text;
  }
}

TEST(TaskGroupsTest, MalformedChecksAndSecretsAreErrors) {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {R"("health_check":{})", "'type' must be"},
      {R"("health_check":{"type":"TCP"})", "'port' must be"},
      {R"("health_check":{"tcp":{"port":70000}})", "'port' must be"},
      {R"("health_check":{"command":{}})", "'command.value'"},
      {R"("health_check":{"http":{"port":1,"path":"x"}})", "start with '/'"},
      {R"("health_check":{"http":{"port":1,"path":"/\r\n"}})", "control"},
      {R"("health_check":{"http":{"port":1,"scheme":"ftp"}})", "scheme"},
      {R"("health_check":{"tcp":{"port":1},"delay_seconds":-1})", "negative"},
      {R"("check":{"tcp":{"port":1}})", "Invalid check: 'type'"},
      {R"("command":{"environment":{"variables":[
          {"name":"A","type":"SECRET"}]}})",
       "'A' needs a secret"},
      {R"("command":{"environment":{"variables":[{"name":"A","type":"SECRET",
          "secret":{"type":"VALUE","value":{"data":"AA=="}}}]}})",
       "NUL"},
  };
  for (const auto& [json, text] : cases) {
    Cluster c;
    TaskInfo extra;
    ASSERT_EQ(api::ParseBody(api::MediaType::kJson,
                             R"({"name":"t","task_id":{"value":"t"},
                                 "agent_id":{"value":""},)" +
                                 json + "}",
                             &extra),
              absl::OkStatus());
    extra.clear_agent_id();
    Operation operation;
    operation.set_type(Operation::LAUNCH);
    TaskInfo& task = *operation.mutable_launch()->add_task_infos();
    task = c.framework.MakeTask(c.offer, "t", "cpus:1");
    task.MergeFrom(extra);
    c.Accept({operation});
    const std::vector<TaskStatus> updates = c.framework.TakeUpdates();
    ASSERT_EQ(updates.size(), 1u) << json;
    EXPECT_EQ(updates[0].state(), mesos::v1::TASK_ERROR);
    EXPECT_TRUE(absl::StrContains(updates[0].message(), text))
        << updates[0].message();
  }
}

}  // namespace
}  // namespace quorate::master
