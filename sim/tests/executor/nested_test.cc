// The agent's nested-container calls, and the clients of `mesos exec` and
// `mesos logs`.

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/cli/tasks/log_reader.h"
#include "core/protocol/api/json.h"
#include "core/protocol/exec/exec_client.h"
#include "sim/tests/executor/executor_world.h"

namespace quorate::sim {
namespace {

using std::chrono::minutes;
using std::chrono::seconds;

class NestedTest : public ::testing::Test {
 protected:
  NestedTest() {
    w.Begin();
    w.Run(MakeTask("t", "echo one; echo two; sleep 300; echo three; sleep 300",
                   R"("command":{"environment":{"variables":[
                       {"name":"COLOR","value":"blue"}]}})"));
    w.AwaitHistory("t", "STARTING RUNNING");
    parent_ = w.Last("t").container_status().container_id();
  }

  std::string Id(const std::string& name) const {
    return absl::StrCat(R"("container_id":{"value":")", name, R"(","parent":)",
                        api::MessageToJson(parent_), "}");
  }

  // The status and the body of the response.
  std::string Call(const std::string& type, const std::string& fields) {
    const http::Response response =
        w.Exchange({.method = "POST",
                    .target = "/api/v1",
                    .headers = {{"Content-Type", "application/json"}},
                    .body = absl::StrCat(R"({"type":")", type, R"(",")",
                                         absl::AsciiStrToLower(type), R"(":{)",
                                         fields, "}}")});
    return absl::StrCat(response.status, " ", response.body);
  }

  std::string Launch(const std::string& name, const std::string& script,
                     const std::string& type = "LAUNCH_NESTED_CONTAINER") {
    return Call(type, absl::StrCat(Id(name), R"(,"command":{"value":")", script,
                                   "\"}"));
  }

  void Exec(const std::string& script, bool interactive = false) {
    exec_ = std::make_unique<exec::ExecClient>(
        w.master().environment(),
        exec::ExecClient::Options{.agent = w.options.bind,
                                  .parent = parent_,
                                  .arguments = {"/bin/sh", "-c", script},
                                  .interactive = interactive},
        exec::ExecClient::Callbacks{
            .on_output = [this](auto, auto bytes) { Print(bytes); },
            .on_writable = [this] { writable_ = true; },
            .on_done = [this](const auto& status) { result_ = status; }});
  }

  void ReadLogs(cli::LogReader::Options options) {
    cli::FoundTask found{.agent = w.options.bind, .container = parent_};
    found.task.mutable_task_id()->set_value("t");
    *found.task.mutable_framework_id() = w.Framework().id();
    output_.clear();
    result_.reset();
    logs_ = std::make_unique<cli::LogReader>(
        w.master().environment(), found, options,
        cli::LogReader::Callbacks{
            .on_output = [this](auto, auto bytes) { Print(bytes); },
            .on_done =
                [this](const absl::Status& status) {
                  result_ = status.ok() ? absl::StatusOr<int>(0) : status;
                }});
  }

  void Print(absl::string_view bytes) { absl::StrAppend(&output_, bytes); }

  absl::StatusOr<int> AwaitResult() {
    w.RunUntil([&] { return result_.has_value(); }, minutes(15));
    return result_.value_or(absl::DeadlineExceededError("no result"));
  }

  size_t Containers() { return w.agent_host.containers().Running().size(); }

  ExecutorWorld w;
  mesos::v1::ContainerID parent_;
  std::unique_ptr<exec::ExecClient> exec_;
  std::unique_ptr<cli::LogReader> logs_;
  std::string output_;
  bool writable_ = false;
  std::optional<absl::StatusOr<int>> result_;
};

TEST_F(NestedTest, LaunchWaitKillRemove) {
  EXPECT_EQ(Launch("a", "sleep 1; exit 3"), "200 ");
  EXPECT_EQ(Launch("a", "sleep 1; exit 3"), "202 ");
  EXPECT_EQ(Call("WAIT_NESTED_CONTAINER", Id("a")),
            R"(200 {"type":"WAIT_NESTED_CONTAINER",)"
            R"("wait_nested_container":{"exit_status":768}})");
  EXPECT_EQ(Launch("b", "sleep 100", "LAUNCH_CONTAINER"), "200 ");
  EXPECT_TRUE(absl::StartsWith(Call("REMOVE_CONTAINER", Id("b")), "500"));
  EXPECT_EQ(Call("KILL_NESTED_CONTAINER", Id("b")), "200 ");
  EXPECT_TRUE(absl::StrContains(Call("WAIT_CONTAINER", Id("b")),
                                R"("exit_status":9})"));
  EXPECT_EQ(Call("REMOVE_NESTED_CONTAINER", Id("b")), "200 ");
  EXPECT_TRUE(absl::StartsWith(Call("WAIT_CONTAINER", Id("b")), "404"));
}

TEST_F(NestedTest, RefusesBadCalls) {
  const auto status = [](const std::string& text) { return text.substr(0, 3); };
  EXPECT_EQ(status(Launch("a.b", "true")), "400");
  EXPECT_EQ(status(Launch("_log", "true")), "400");
  EXPECT_EQ(status(Launch(std::string(300, 'a'), "true")), "400");
  EXPECT_EQ(status(Launch("a", "")), "400");
  EXPECT_EQ(
      status(Call("LAUNCH_CONTAINER",
                  Id("a") + R"(,"command":{"value":"true","user":"bin"})")),
      "403");
  EXPECT_EQ(status(Call("LAUNCH_CONTAINER", R"("container_id":{"value":"a"})")),
            "400");
  EXPECT_EQ(status(Call("KILL_CONTAINER", Id("a"))), "404");
  EXPECT_EQ(status(Call("KILL_CONTAINER", Id("a") + R"(,"signal":-1)")), "400");
  EXPECT_EQ(status(Call("ATTACH_CONTAINER_OUTPUT", Id("a"))), "404");
  EXPECT_EQ(status(Call("ATTACH_CONTAINER_INPUT", Id("a"))), "400");
  for (const char* type :
       {"LAUNCH_CONTAINER", "LAUNCH_NESTED_CONTAINER_SESSION"}) {
    EXPECT_EQ(status(Call(type, Id("a") + R"(,"command":{"value":"true"},
        "container":{"type":"MESOS","hostname":"other"})")),
              "403");
  }
  parent_.set_value("unknown");
  EXPECT_EQ(status(Launch("a", "true")), "404");
  EXPECT_EQ(Containers(), 2u);
}

TEST_F(NestedTest, ExecHasTheTasksVariablesAndAnExitStatus) {
  Exec("cat; printenv COLOR; exit 4");
  EXPECT_EQ(AwaitResult(), absl::StatusOr<int>(4 << 8));
  EXPECT_EQ(output_, "blue\n");
}

TEST_F(NestedTest, ExecPassesMoreInputThanAnyBufferHolds) {
  Exec("sleep 20; cat", /*interactive=*/true);
  std::string sent;
  int pauses = 0;
  for (char letter = 'a'; letter <= 'z'; ++letter) {
    pauses += !writable_;
    ASSERT_TRUE(w.RunUntil([&] { return writable_; }));
    const std::string piece(300 << 10, letter);
    sent += piece;
    writable_ = exec_->Write(piece);
  }
  exec_->Write("");
  EXPECT_EQ(AwaitResult(), absl::StatusOr<int>(0));
  EXPECT_TRUE(output_ == sent);
  EXPECT_GT(pauses, 1);
}

TEST_F(NestedTest, AQuietSessionLastsUntilItsClientLeaves) {
  Exec("sleep 1000");
  w.world.RunFor(minutes(8));
  EXPECT_FALSE(result_.has_value());
  EXPECT_EQ(Containers(), 3u);
  exec_.reset();
  EXPECT_TRUE(w.RunUntil([&] { return Containers() == 2; }));
}

TEST_F(NestedTest, ASessionEndsWithTheAgentAndTheTaskDoesNot) {
  Exec("sleep 1000");
  w.world.RunFor(seconds(1));
  w.agent_process->Kill();
  EXPECT_FALSE(AwaitResult().ok());
  w.StartAgent();
  EXPECT_TRUE(w.RunUntil([&] { return Containers() == 2; }));
  EXPECT_EQ(w.History("t"), "STARTING RUNNING");
}

TEST_F(NestedTest, AttachingToOutputStreamsWhatFollows) {
  EXPECT_EQ(Launch("a", "echo early; sleep 5; echo late"), "200 ");
  w.world.RunFor(seconds(1));
  // "late\n" in base64.
  EXPECT_EQ(Call("ATTACH_CONTAINER_OUTPUT", Id("a")),
            "200 58\n"
            R"({"type":"DATA","data":{"type":"STDOUT","data":"bGF0ZQo="}})");
}

TEST_F(NestedTest, LogsShowAllOrTheLastLines) {
  w.world.RunFor(seconds(1));
  for (const auto& [tail, text] :
       std::map<std::optional<uint64_t>, std::string>{
           {std::nullopt, "one\ntwo\n"},
           {0, ""},
           {1, "two\n"},
           {5, "one\ntwo\n"}}) {
    ReadLogs({.tail = tail});
    EXPECT_TRUE(AwaitResult().ok());
    EXPECT_EQ(output_, text);
  }
}

TEST_F(NestedTest, FollowingLogsSurvivesAnAgentRestartAndEndsWithTheTask) {
  ReadLogs({.follow = true});
  w.world.RunFor(seconds(290));
  w.agent_process->Kill();
  w.world.RunFor(seconds(20));
  w.StartAgent();
  EXPECT_TRUE(AwaitResult().ok());
  EXPECT_EQ(output_, "one\ntwo\nthree\n");
  ASSERT_HISTORY("t", "STARTING RUNNING FINISHED");
}

}  // namespace
}  // namespace quorate::sim
