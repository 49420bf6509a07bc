// Operations, persistent volumes and draining, under a scripted master.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/api/json.h"
#include "core/resources/resources.h"
#include "sim/cluster/nodes/thread_executor.h"
#include "sim/models/provisioning/steps.h"
#include "sim/tests/agent/agent_world.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

using mesos::v1::OperationStatus;
using mesos::v1::TaskStatus;
using std::chrono::seconds;
using testing::HasSubstr;

constexpr char kDirectory[] = "/work/volumes/roles/eng db/v";

// Resources of the role "eng/db" in JSON; `disk` are fields of DiskInfo.
std::string Disk(const std::string& disk) {
  return absl::StrCat(
      R"({"name":"disk","type":"SCALAR","scalar":{"value":2},)",
      R"("reservations":[{"type":"DYNAMIC","role":"eng/db"}],"disk":{)", disk,
      "}}");
}

std::string Volume(const std::string& source = "") {
  return Disk(absl::StrCat(
      source, source.empty() ? "" : ",",
      R"("persistence":{"id":"v"},"volume":{"container_path":"data","mode":"RW"})"));
}

std::string Mount(const std::string& root) {
  return absl::StrCat(R"("source":{"type":"MOUNT","mount":{"root":")", root,
                      R"("}})");
}

template <typename Message>
Message Parse(const std::string& json) {
  Message message;
  const absl::Status parsed = api::JsonToMessage(json, &message);
  EXPECT_TRUE(parsed.ok()) << parsed;
  return message;
}

class OperationsTest : public testing::Test {
 protected:
  OperationsTest() {
    AddProvisioningSteps(w.agent_host, remote, {}, &w.options);
  }

  // Returns the operation's status, without acknowledging it.
  OperationStatus Apply(const std::string& json) {
    wire::AgentMessage message;
    wire::ApplyOperation& apply = *message.mutable_apply_operation();
    *apply.mutable_term() = w.master().Term();
    *apply.mutable_info() = Parse<mesos::v1::Offer::Operation>(json);
    apply.set_operation_uuid(std::string(16, ++last_uuid));
    w.master().Send(message);
    EXPECT_TRUE(w.RunUntil([&] { return !Statuses(last_uuid).empty(); }));
    return Statuses(last_uuid).empty() ? OperationStatus()
                                       : Statuses(last_uuid)[0];
  }

  std::vector<OperationStatus> Statuses(char uuid) const {
    std::vector<OperationStatus> statuses;
    for (const wire::AgentMessage& message : w.script.received) {
      const auto& update = message.operation_status_update();
      if (update.operation_uuid() == std::string(16, uuid))
        statuses.push_back(update.status());
    }
    return statuses;
  }

  OperationStatus Create(const std::string& source = "") {
    Apply(R"({"type":"RESERVE","reserve":{"resources":[)" + Disk(source) +
          "]}}");
    return Apply(R"({"type":"CREATE","create":{"volumes":[)" + Volume(source) +
                 "]}}");
  }

  OperationStatus Destroy() {
    return Apply(R"({"type":"DESTROY","destroy":{"volumes":[)" + Volume() +
                 "]}}");
  }

  // A task with the volume. `fields` are those of its TaskInfo.
  void Launch(const std::string& id, const std::string& fields,
              bool new_executor = true) {
    wire::AgentMessage message;
    wire::RunTask& run = *message.mutable_run_task();
    *run.mutable_term() = w.master().Term();
    *run.mutable_framework_info() = w.Framework();
    run.set_launch_executor(new_executor);
    *run.mutable_task() = Parse<mesos::v1::TaskInfo>(
        absl::StrCat(R"({"name":"t","task_id":{"value":")", id,
                     R"("},"agent_id":{"value":"a"},)", R"("resources":[)",
                     Volume(), "],", fields, "}"));
    w.master().Send(message);
  }

  void Run(const std::string& id, const std::string& script) {
    Launch(id, R"("command":{"value":")" + script + R"("})");
  }

  void Drain(const std::string& config) {
    wire::AgentMessage message;
    *message.mutable_drain_agent()->mutable_term() = w.master().Term();
    *message.mutable_drain_agent()->mutable_config() =
        Parse<mesos::v1::DrainConfig>(config);
    w.master().Send(message);
  }

  // The message with which the agent exits, or "registered".
  std::string Restart() {
    w.agent_process->Kill();
    w.StartAgent();
    EXPECT_TRUE(w.RunUntil([&] {
      return !w.agent_process->alive() ||
             (w.agent() != nullptr && w.agent()->registered());
    }));
    return w.agent_process->alive() ? "registered"
                                    : w.agent_process->ended()->message;
  }

  bool Exists(const std::string& path) {
    return w.agent_host.files().Find(path, true).ok();
  }

  const wire::AgentMessage& LastRegistration() const {
    return *std::find_if(w.script.received.rbegin(), w.script.received.rend(),
                         [](const auto& each) {
                           return each.has_register_agent() ||
                                  each.has_reregister_agent();
                         });
  }

  Remote remote;
  AgentWorld w{1};
  char last_uuid = 'a';
};

TEST_F(OperationsTest, AStatusIsResentUntilItIsAcknowledged) {
  w.Begin();
  EXPECT_EQ(Create().state(), mesos::v1::OPERATION_FINISHED);
  w.world.RunFor(seconds(11));
  EXPECT_EQ(Statuses(last_uuid).size(), 2);
  ASSERT_EQ(Restart(), "registered");
  EXPECT_EQ(LastRegistration().reregister_agent().operations_size(), 2);

  wire::AgentMessage message;
  auto& acknowledgement = *message.mutable_acknowledge_operation_status();
  *acknowledgement.mutable_term() = w.master().Term();
  acknowledgement.set_operation_uuid(std::string(16, last_uuid));
  w.master().Send(message);
  w.world.RunFor(seconds(5));
  ASSERT_EQ(Restart(), "registered");
  EXPECT_EQ(LastRegistration().reregister_agent().operations_size(), 1);
}

TEST_F(OperationsTest, AFailedOperationMakesTheAgentRegisterAgain) {
  w.Begin();
  const OperationStatus status = Destroy();
  EXPECT_EQ(status.state(), mesos::v1::OPERATION_FAILED);
  EXPECT_THAT(status.message(), HasSubstr("does not have"));
  EXPECT_EQ(LastRegistration().reregister_agent().operations_size(), 1);
}

TEST_F(OperationsTest, AMountDiskMustExistAndHoldNothingElse) {
  ASSERT_TRUE(w.agent_host.files().MakeDirectories("/used/data", {}).ok());
  for (const auto& [root, problem] :
       {std::pair("/missing", "/missing"), std::pair("/used", "is not empty"),
        std::pair("/", "contains the work directory")}) {
    SCOPED_TRACE(root);
    w.options.resources = absl::StrCat(
        R"([{"name":"disk","type":"SCALAR","scalar":{"value":2},"disk":{)",
        Mount(root), "}}]");
    w.options.work_dir = absl::StrCat("/work", last_uuid - 'a');
    w.agent_process == nullptr ? w.Begin() : static_cast<void>(Restart());
    const OperationStatus status = Create(Mount(root));
    EXPECT_EQ(status.state(), mesos::v1::OPERATION_FAILED);
    EXPECT_THAT(status.message(), HasSubstr(problem));
  }
}

TEST_F(OperationsTest, VolumesOutlastTheAgentsIdButNeedTheirResources) {
  w.Begin();
  Create();
  w.agent()->ShutDown();
  ASSERT_TRUE(w.RunUntil([&] { return !w.agent_process->alive(); }));
  const std::string resources =
      std::exchange(w.options.resources, "cpus:1;disk:1");
  EXPECT_THAT(Restart(), HasSubstr("reservations and persistent volumes use"));
  w.options.resources = resources;
  ASSERT_EQ(Restart(), "registered");
  EXPECT_THAT(LastRegistration().register_agent().DebugString(),
              HasSubstr("persistence"));
  EXPECT_TRUE(Exists(kDirectory));
}

TEST_F(OperationsTest, ADamagedCheckpointDeletesNoData) {
  w.Begin();
  Create();
  (*w.agent_host.files().Find("/work/meta/resources/reservations", true))
      ->content.back() ^= 1;
  EXPECT_THAT(Restart(), HasSubstr("reservations is damaged"));
  w.options.strict = false;
  ASSERT_EQ(Restart(), "registered");
  EXPECT_TRUE(w.agent()->total().Reserved().empty());
  EXPECT_TRUE(Exists(kDirectory));
}

TEST_F(OperationsTest, AVolumeInUseIsNeitherSharedNorDestroyed) {
  w.Begin();
  Run("early", "true");
  ASSERT_TRUE(w.AwaitState("early", mesos::v1::TASK_DROPPED));
  EXPECT_THAT(w.Last("early").message(), HasSubstr("does not exist"));
  Create();
  Run("first", "touch data/file; sleep 100");
  Run("second", "true");
  ASSERT_TRUE(w.AwaitState("second", mesos::v1::TASK_DROPPED));
  EXPECT_THAT(w.Last("second").message(), HasSubstr("is still held"));
  EXPECT_THAT(Destroy().message(), HasSubstr("is in use"));
  ASSERT_TRUE(w.AwaitState("first", mesos::v1::TASK_FINISHED, seconds(200)));
  EXPECT_TRUE(Exists(absl::StrCat(kDirectory, "/file")));
  EXPECT_EQ(Destroy().state(), mesos::v1::OPERATION_FINISHED);
  EXPECT_TRUE(w.RunUntil([&] { return !Exists(kDirectory); }));
}

TEST_F(OperationsTest, AVolumeHasItsOwnDiskQuota) {
  w.options.isolation.disk = w.options.isolation.enforce_disk_quota = true;
  w.Begin();
  Create();
  Run("task", "fill 3 data/file; sleep 100");
  ASSERT_TRUE(w.AwaitState("task", mesos::v1::TASK_FAILED, seconds(60)));
  EXPECT_EQ(w.Last("task").reason(),
            TaskStatus::REASON_CONTAINER_LIMITATION_DISK);
  EXPECT_THAT(w.Last("task").message(), HasSubstr("persistent volume 'v'"));
}

TEST_F(OperationsTest, ACustomExecutorHasAVolumeWhileItsTaskRuns) {
  w.agent_host.containers().on_command = [](const io::ContainerSpec&) {};
  w.agent_host.containers().Register(
      kThreadExecutor, [this](const io::ContainerSpec& spec) {
        return NewExecutorProgram(spec, w.executor_faults);
      });
  w.Begin();
  Create();
  const std::string link =
      "/work/slaves/master-S0/frameworks/framework-1/executors/e/runs/latest/"
      "data";
  for (const std::string id : {"first", "second"}) {
    Launch(
        id,
        absl::StrCat(
            R"("executor":{"executor_id":{"value":"e"},"command":{"shell":false,)",
            R"("value":")", kThreadExecutor, R"("}},"data":")",
            absl::Base64Escape("sleep 100"), "\""),
        id == "first");
    ASSERT_TRUE(w.AwaitState(id, mesos::v1::TASK_RUNNING))
        << w.Last(id).DebugString();
    EXPECT_TRUE(Exists(link));
    w.Kill(id);
    ASSERT_TRUE(w.AwaitState(id, mesos::v1::TASK_KILLED));
    EXPECT_TRUE(w.RunUntil([&] { return !Exists(link); }, seconds(1)));
  }
}

TEST_F(OperationsTest, ADrainSurvivesARestartAndThenEnds) {
  w.Begin();
  w.Launch("task", "trap '' TERM; sleep 1000");
  ASSERT_TRUE(w.AwaitState("task", mesos::v1::TASK_RUNNING));
  Drain(R"({"max_grace_period":{"nanoseconds":20000000000},"mark_gone":true})");
  ASSERT_TRUE(w.AwaitState("task", mesos::v1::TASK_KILLING));
  const io::Instant start = w.world.now();
  w.world.RunFor(seconds(10));
  ASSERT_EQ(Restart(), "registered");
  w.Launch("late", "true");
  ASSERT_TRUE(w.AwaitState("late", mesos::v1::TASK_DROPPED));
  EXPECT_EQ(w.Last("late").reason(), TaskStatus::REASON_AGENT_DRAINING);
  ASSERT_TRUE(w.AwaitState("task", mesos::v1::TASK_GONE_BY_OPERATOR));
  EXPECT_EQ(w.Last("task").reason(), TaskStatus::REASON_AGENT_DRAINING);
  EXPECT_EQ(std::chrono::round<seconds>(w.world.now() - start), seconds(20));

  w.Launch("next", "sleep 5");
  ASSERT_TRUE(w.AwaitState("next", mesos::v1::TASK_RUNNING));
  ASSERT_EQ(Restart(), "registered");
  EXPECT_TRUE(w.AwaitState("next", mesos::v1::TASK_FINISHED));
}

}  // namespace
}  // namespace quorate::sim
