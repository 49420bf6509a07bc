// Input from frameworks and executors that an agent rejects or cannot forward.

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/message.h"
#include "sim/tests/agent/agent_world.h"

namespace quorate::sim {
namespace {

// A task with a command, to be changed and sent.
wire::AgentMessage MakeTask(const AgentWorld& w, const std::string& id) {
  wire::AgentMessage message;
  wire::RunTask& run = *message.mutable_run_task();
  *run.mutable_framework_info() = w.Framework();
  run.mutable_task()->set_name(id);
  run.mutable_task()->mutable_task_id()->set_value(id);
  run.mutable_task()->mutable_agent_id()->set_value("master-S0");
  run.mutable_task()->mutable_command()->set_value("true");
  return message;
}

void Send(AgentWorld& w, wire::AgentMessage message) {
  *message.mutable_run_task()->mutable_term() = w.master().Term();
  w.master().Send(std::move(message));
}

// Executors that never subscribe.
void MuteExecutors(AgentWorld& w) {
  w.options.executor_processes = true;
  class Mute final : public Program {};
  w.agent_host.containers().Register("mesos-executor", [](const auto&) {
    return [](io::Environment&) { return std::make_unique<Mute>(); };
  });
}

// The complete tasks would not fit into one message.
TEST(AgentInputTest, LargeTasksAreReportedToTheNextMaster) {
  AgentWorld w(1);
  MuteExecutors(w);
  w.checkpoint = false;
  w.Begin();
  for (const char* id : {"a", "b", "c"}) {
    wire::AgentMessage message = MakeTask(w, id);
    message.mutable_run_task()->mutable_task()->set_data(
        std::string(wire::kMaxFrameBytes / 3, 'x'));
    Send(w, std::move(message));
  }
  ASSERT_TRUE(w.RunUntil([&] { return w.agent()->view().tasks.size() == 3; }));
  w.master_process->Kill();
  w.script.epoch = 2;
  w.StartMaster();
  ASSERT_TRUE(w.RunUntil([&] { return w.agent()->view().epoch == 2; }));
  const auto listing = std::find_if(
      w.script.received.begin(), w.script.received.end(),
      [](const auto& message) { return message.has_reregister_agent(); });
  ASSERT_NE(listing, w.script.received.end());
  EXPECT_EQ(listing->reregister_agent().tasks_size(), 3);
}

// It would run as the agent itself.
TEST(AgentInputTest, ATaskWithoutAUserIsNotRun) {
  AgentWorld w(1);
  w.Begin();
  wire::AgentMessage message = MakeTask(w, "t");
  message.mutable_run_task()->mutable_framework_info()->set_user("");
  Send(w, std::move(message));
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_FAILED));
  EXPECT_EQ(w.Last("t").message(), "Neither task nor framework names a user");
  EXPECT_TRUE(w.commands.empty());
}

TEST(AgentInputTest, AnEmptyUserOfATaskIsThatOfItsFramework) {
  AgentWorld w(1);
  std::string user;
  w.agent_host.containers().on_command =
      [&user](const io::ContainerSpec& spec) { user = spec.user; };
  w.Begin();
  wire::AgentMessage message = MakeTask(w, "t");
  message.mutable_run_task()->mutable_task()->mutable_command()->set_user("");
  Send(w, std::move(message));
  ASSERT_TRUE(w.AwaitState("t", mesos::v1::TASK_FINISHED));
  EXPECT_EQ(user, w.Framework().user());
}

TEST(AgentInputTest, AStatusThatIsTooLargeIsRefused) {
  AgentWorld w(1);
  MuteExecutors(w);
  w.Begin();
  w.Launch("t", "true");
  ASSERT_TRUE(w.RunUntil([&] { return !w.agent()->view().tasks.empty(); }));
  http::Request request;
  request.method = "POST";
  request.target = "/api/v1/executor";
  request.headers.Set("Content-Type", "application/json");
  request.body = absl::StrCat(
      R"({"type":"UPDATE","executor_id":{"value":"t"},"framework_id":)"
      R"({"value":"framework-1"},"update":{"status":{"task_id":)"
      R"({"value":"t"},"state":"TASK_RUNNING","source":"SOURCE_EXECUTOR",)"
      R"("uuid":"AAAAAAAAAAAAAAAAAAAAAA==","message":")",
      std::string(8 << 20, 'x'), R"("}}})");
  const http::Response response = w.Exchange(std::move(request));
  EXPECT_EQ(response.status, 400);
  EXPECT_EQ(response.body,
            "Failed to validate executor::Call: 'status' is larger than 8 MiB");
}

}  // namespace
}  // namespace quorate::sim
