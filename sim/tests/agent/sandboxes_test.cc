// What is left of runs that are over, and how it goes.

#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/agent/sandboxes/sandbox_queue.h"
#include "core/security/auth/config.h"
#include "sim/tests/agent/agent_world.h"

namespace quorate::sim {
namespace {

using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;

constexpr char kFrameworks[] = "/work/slaves/master-S0/frameworks";
constexpr char kRecords[] = "/work/meta/slaves/master-S0/frameworks";
// The simulated disk is half full: 0.4 of a week.
constexpr io::Duration kKept = minutes(4 * 7 * 24 * 6);

std::string ExecutorOf(const std::string& task_id) {
  return absl::StrCat(kFrameworks, "/framework-1/executors/", task_id);
}

class SandboxesTest : public ::testing::Test {
 protected:
  SandboxesTest() : w(1) {}

  bool Exists(const std::string& path) {
    return w.agent_host.files().Find(path, false).ok();
  }
  // Accesses the disk as another process on the agent's machine.
  void Do(const std::function<void(io::Disk&)>& what) {
    class Other final : public Program {};
    w.agent_host.Start("other", [&](io::Environment& environment) {
      what(environment.disk());
      return std::make_unique<Other>();
    });
    w.world.RunFor(seconds(1));
  }
  // Runs a command until its end is acknowledged.
  void Run(const std::string& task_id) {
    w.Launch(task_id, "true");
    ASSERT_TRUE(w.AwaitState(task_id, mesos::v1::TASK_FINISHED));
    ASSERT_TRUE(w.RunUntil([&] { return w.agent()->view().tasks.empty(); }));
    w.world.RunFor(seconds(1));
    ASSERT_TRUE(Exists(ExecutorOf(task_id) + "/runs/latest"));
  }

  AgentWorld w;
};

TEST_F(SandboxesTest, AreDeletedSomeTimeAfterTheRun) {
  w.Begin();
  Run("t");
  w.world.RunFor(kKept - minutes(2));
  EXPECT_TRUE(Exists(ExecutorOf("t")));
  w.world.RunFor(minutes(4));
  EXPECT_FALSE(Exists(absl::StrCat(kFrameworks, "/framework-1")));
}

TEST_F(SandboxesTest, TheQueueKeepsItsOrderInFiles) {
  Do([this](io::Disk& disk) {
    agent::SandboxQueue queue(disk, "/gc", /*entries_per_file=*/4);
    const auto at = [](int second) { return io::Instant(seconds(second)); };
    for (int i = 0; i < 100; ++i) {
      w.agent_host.files().SetFull(i / 10 == 5);
      const int second = i * 37 % 100;
      queue.Add({{at(second), absl::StrCat("/a b\n", second)}});
    }
    EXPECT_EQ(queue.size(), 100u);
    EXPECT_EQ(disk.List("/gc")->size(), 23u);
    for (int i = 0; i < 100; ++i) {
      EXPECT_EQ(queue.TakeOldest(at(i)), absl::StrCat("/a b\n", i));
      EXPECT_EQ(queue.TakeOldest(at(i)), std::nullopt);
    }
    EXPECT_TRUE(disk.List("/gc")->empty());
  });
}

TEST_F(SandboxesTest, TheQueueReturnsNoPathOfADamagedFile) {
  Do([](io::Disk& disk) {
    agent::SandboxQueue queue(disk, "/gc", /*entries_per_file=*/1);
    const io::Instant time;
    queue.Add({{time, "/a"}, {time, "/b"}, {time, "/c"}});
    ASSERT_TRUE(disk.WriteFileDurably("/gc/0", "0 /").ok());
    EXPECT_EQ(queue.TakeOldest(time), "/a");
    EXPECT_EQ(queue.TakeOldest(time), "/b");
    EXPECT_EQ(queue.TakeOldest(time), std::nullopt);
  });
}

// It does not matter which agent process created the sandboxes.
TEST_F(SandboxesTest, OfEarlierProcessesAreFound) {
  w.Begin();
  Run("t");
  w.agent_process->Kill();
  Do([](io::Disk& disk) {
    EXPECT_TRUE(disk.Remove("/work/meta/slaves/latest").ok());
  });
  w.script.agent_id = "master-S1";
  w.StartAgent();
  ASSERT_TRUE(w.AwaitRegistered());
  w.world.RunFor(kKept - minutes(2));
  EXPECT_TRUE(Exists(ExecutorOf("t")));
  w.world.RunFor(minutes(4));
  EXPECT_FALSE(Exists(absl::StrCat(kFrameworks, "/framework-1")));
}

TEST_F(SandboxesTest, OfAQuietRunAgeFromItsEndAfterARestart) {
  w.Begin();
  w.Launch("t", "sleep 36000");
  w.world.RunFor(minutes(601));
  ASSERT_TRUE(w.agent()->view().tasks.empty());
  w.agent_process->Kill();
  w.StartAgent();
  ASSERT_TRUE(w.AwaitRegistered());
  w.world.RunFor(kKept - minutes(4));
  EXPECT_TRUE(Exists(ExecutorOf("t")));
  w.world.RunFor(minutes(6));
  EXPECT_FALSE(Exists(ExecutorOf("t")));
}

TEST_F(SandboxesTest, OnAFullDiskOnlyThoseOfLiveRunsAreKept) {
  w.Begin();
  Run("t");
  Run("again");
  w.Launch("long", "sleep 1000");
  w.Launch("again", "sleep 1000");
  ASSERT_TRUE(w.RunUntil([&] { return w.agent()->view().tasks.size() == 2; }));
  w.world.RunFor(seconds(5));
  const auto runs = [&] {
    return (*w.agent_host.files().Find(ExecutorOf("again") + "/runs", false))
        ->children.size();
  };
  EXPECT_EQ(runs(), 3u);
  w.agent_host.files().SetFull(true);
  w.world.RunFor(minutes(2));
  EXPECT_FALSE(Exists(ExecutorOf("t")));
  EXPECT_EQ(runs(), 2u);
  for (const char* id : {"long", "again"}) {
    EXPECT_TRUE(w.agent_host.files()
                    .Find(ExecutorOf(id) + "/runs/latest/stdout", true)
                    .ok());
  }
}

// Otherwise it could not make room on a disk that is full.
TEST_F(SandboxesTest, AreDeletedBeforeTheAgentNeedsSpace) {
  w.Begin();
  Run("t");
  w.agent_process->Kill();
  Do([](io::Disk& disk) {
    auto file = disk.Open(ExecutorOf("t") + "/runs/latest/big",
                          io::Disk::Mode::kCreate);
    ASSERT_TRUE(file.ok());
    EXPECT_TRUE((*file)->Append(std::string(1 << 20, 'x')).ok());
  });
  w.agent_host.files().capacity = w.agent_host.files().used();
  w.StartAgent();
  EXPECT_TRUE(w.AwaitRegistered()) << w.agent_process->ended()->message;
  EXPECT_FALSE(Exists(ExecutorOf("t")));
}

TEST_F(SandboxesTest, NothingElsewhereIsDeleted) {
  w.Begin();
  Run("t");
  w.agent_process->Kill();
  const std::string elsewhere = "/elsewhere/runs/precious";
  Do([&](io::Disk& disk) {
    EXPECT_TRUE(disk.MakeDirectories(elsewhere).ok());
    EXPECT_TRUE(disk.Symlink("/elsewhere", ExecutorOf("link")).ok());
  });
  w.StartAgent();
  ASSERT_TRUE(w.AwaitRegistered());
  w.world.RunFor(2 * kKept);
  EXPECT_FALSE(Exists(ExecutorOf("t")));
  EXPECT_TRUE(Exists(elsewhere));
}

// Beyond those that the agent still shows.
TEST_F(SandboxesTest, FrameworksThatAreForgottenLeaveNoRecords) {
  w.Begin();
  for (int i = 0; i < 60; ++i) {
    wire::AgentMessage message;
    wire::RunTask& run = *message.mutable_run_task();
    *run.mutable_term() = w.master().Term();
    *run.mutable_framework_info() = w.Framework();
    run.mutable_framework_info()->mutable_id()->set_value(absl::StrCat("f", i));
    run.mutable_task()->set_name("t");
    run.mutable_task()->mutable_task_id()->set_value(absl::StrCat("t", i));
    run.mutable_task()->mutable_agent_id()->set_value("master-S0");
    run.mutable_task()->mutable_command()->set_value("true");
    w.master().Send(message);
    ASSERT_TRUE(w.AwaitState(absl::StrCat("t", i), mesos::v1::TASK_FINISHED));
  }
  w.world.RunFor(minutes(1));
  EXPECT_FALSE(Exists(absl::StrCat(kRecords, "/f9")));
  EXPECT_TRUE(Exists(absl::StrCat(kRecords, "/f10")));
}

TEST_F(SandboxesTest, AreServedAfterARestartToThoseWhoMayReadAll) {
  const auto read = [&](const std::string& path) {
    return w
        .Exchange({.target = "/files/read?offset=0&path=/frameworks/"
                             "framework-1/executors/" +
                             path})
        .status;
  };
  const auto restart = [&] {
    w.agent_process->Kill();
    w.StartAgent();
    ASSERT_TRUE(w.AwaitRegistered());
  };
  w.Begin();
  Run("t");
  restart();
  EXPECT_EQ(read("t/runs/latest/stdout"), 200);
  EXPECT_EQ(read("other/runs/latest/stdout"), 404);
  EXPECT_EQ(read("t/runs/../runs/latest/stdout"), 404);
  w.options.security = std::make_shared<auth::Config>(auth::Config{
      .acls =
          auth::Source{R"({"access_sandboxes": [{"principals": {"type": "NONE"},
                              "users": {"values": ["root"]}}]})"}});
  restart();
  EXPECT_EQ(read("t/runs/latest/stdout"), 403);
}

}  // namespace
}  // namespace quorate::sim
