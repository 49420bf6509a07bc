// Task groups on the default executor, and secrets.

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/tests/executor/executor_world.h"

namespace quorate::sim {
namespace {

using mesos::v1::TaskStatus;
using std::chrono::seconds;

std::string SecretVariable(const std::string& secret) {
  return absl::StrCat(R"("command":{"environment":{"variables":[
      {"name":"KEY","type":"SECRET","secret":)",
                      secret, "}]}}");
}

std::string Reference(const std::string& name) {
  return SecretVariable(absl::StrCat(
      R"({"type":"REFERENCE","reference":{"name":")", name, "\"}}"));
}

class PodsTest : public ::testing::Test {
 protected:
  PodsTest() {
    w.options.secrets_dir = "/etc/secrets";
    w.Begin();
  }

  bool AwaitNoContainers() {
    return w.RunUntil(
        [&] { return w.agent_host.containers().Running().empty(); });
  }
  std::string Read(const std::string& executor, const std::string& file) {
    return w
        .Exchange(
            {.target = absl::StrCat(
                 "/files/download?path=/frameworks/framework-1/executors/",
                 executor, "/runs/latest/", file)})
        .body;
  }

  ExecutorWorld w;
};

TEST_F(PodsTest, EachTaskHasItsOwnContainerAndSandbox) {
  w.RunGroup({MakeTask("a", "echo from a"),
              MakeTask("b", "sleep 5; printenv MESOS_CONTAINER_IP")});
  ASSERT_HISTORY("a", "STARTING RUNNING FINISHED");
  ASSERT_HISTORY("b", "STARTING RUNNING FINISHED");
  const auto a = w.Last("a").container_status().container_id();
  const auto b = w.Last("b").container_status().container_id();
  EXPECT_NE(a.value(), b.value());
  EXPECT_EQ(a.parent().value(), b.parent().value());
  EXPECT_EQ(Read("pod", "tasks/a/stdout"), "from a\n");
  EXPECT_EQ(Read("pod", "tasks/b/stdout"), "10.0.0.2\n");
  EXPECT_TRUE(AwaitNoContainers());
}

TEST_F(PodsTest, AFailureKillsOnlyItsOwnGroup) {
  w.RunGroup({MakeTask("a", "sleep 5; exit 3"), MakeTask("b", "sleep 1000")});
  w.RunGroup({MakeTask("c", "sleep 60")});
  ASSERT_HISTORY("b", "STARTING RUNNING KILLING KILLED");
  EXPECT_EQ(w.Last("a").message(), "Command exited with status 3");
  EXPECT_TRUE(absl::StartsWith(w.Last("b").message(),
                               "Task 'a' of the same group is TASK_FAILED"));
  ASSERT_HISTORY("c", "STARTING RUNNING FINISHED");
}

TEST_F(PodsTest, AKillEscalatesAfterTheGracePeriod) {
  w.RunGroup(
      {MakeTask(
           "a", "trap '' TERM; sleep 1000",
           R"("kill_policy":{"grace_period":{"nanoseconds":20000000000}})"),
       MakeTask("b", "sleep 1000")});
  ASSERT_HISTORY("a", "STARTING RUNNING");
  w.Kill("a");
  w.world.RunFor(seconds(19));
  EXPECT_EQ(w.History("a"), "STARTING RUNNING KILLING");
  w.world.RunFor(seconds(2));
  EXPECT_EQ(w.Last("a").message(), "Command terminated with signal Killed");
  ASSERT_HISTORY("b", "STARTING RUNNING KILLING KILLED");
}

TEST_F(PodsTest, AKillBeforeDeliveryTakesTheWholeGroup) {
  w.RunGroup({MakeTask("a", "sleep 1000"), MakeTask("b", "sleep 1000")});
  w.Kill("b");
  ASSERT_HISTORY("a", "KILLED");
  ASSERT_HISTORY("b", "KILLED");
  EXPECT_TRUE(AwaitNoContainers());
  EXPECT_TRUE(w.commands.empty());
}

TEST_F(PodsTest, ARefusedTaskTakesTheWholeGroup) {
  for (const bool checkpoint : {false, true}) {
    ExecutorWorld w;
    w.checkpoint = checkpoint;
    w.Begin();
    w.RunGroup(
        {MakeTask("a", "true"), MakeTask("b", ""), MakeTask("c", "true")});
    ASSERT_HISTORY("a", "KILLED");
    ASSERT_HISTORY("b", "FAILED");
    ASSERT_HISTORY("c", "KILLED");
    EXPECT_EQ(w.Last("c").message(),
              "Task 'b' of the same group cannot be launched");
    w.world.RunFor(seconds(10));
    EXPECT_TRUE(w.commands.empty());
    EXPECT_TRUE(w.agent_host.containers().Running().empty());
  }
}

TEST_F(PodsTest, APartOfAGroupNeverStarts) {
  w.RunGroup({MakeTask("a", "true"), MakeTask("b", "true")}, 1);
  w.world.RunFor(seconds(10));
  EXPECT_TRUE(w.agent_host.containers().Running().empty());
  EXPECT_TRUE(w.agent()->view().tasks.empty());
}

TEST_F(PodsTest, AnExitStatusSurvivesAnAgentRestart) {
  w.RunGroup({MakeTask("a", "sleep 5"), MakeTask("b", "sleep 60; exit 7")});
  ASSERT_HISTORY("b", "STARTING RUNNING");
  w.agent_process->Kill();
  w.world.RunFor(seconds(20));
  w.StartAgent();
  ASSERT_HISTORY("a", "STARTING RUNNING FINISHED");
  ASSERT_HISTORY("b", "STARTING RUNNING FAILED");
  EXPECT_EQ(w.Last("b").message(), "Command exited with status 7");
  EXPECT_EQ(w.commands.size(), 2u);
}

TEST_F(PodsTest, CommandChecksPauseWhileTheAgentIsDown) {
  w.RunGroup(
      {MakeTask("a", "touch ok; sleep 100; rm ok; sleep 1000",
                R"("health_check":{"delay_seconds":1,"interval_seconds":1,
      "consecutive_failures":1,"command":{"value":"test -e ok"}})")});
  ASSERT_HISTORY("a", "STARTING RUNNING RUNNING+");
  w.agent_process->Kill();
  w.world.RunFor(seconds(30));
  w.StartAgent();
  w.world.RunFor(seconds(30));
  EXPECT_EQ(w.History("a"), "STARTING RUNNING RUNNING+");
  ASSERT_HISTORY("a", "STARTING RUNNING RUNNING+ RUNNING- KILLING- KILLED-");
}

TEST_F(PodsTest, SecretsReachTheTaskAndItsChecksButNoDiskOrMaster) {
  w.WriteFile("/etc/secrets/db/password", "swordfish");
  w.Run(MakeTask("t", "printenv KEY; sleep 10",
                 Reference("db/password") + R"(,"health_check":{
      "delay_seconds":1,"command":{"value":"printenv KEY"}})"));
  w.Run(MakeTask(
      "v", "printenv KEY",
      SecretVariable(R"({"type":"VALUE","value":{"data":"b3Blbg=="}})")));
  ASSERT_HISTORY("t", "STARTING RUNNING RUNNING+");
  EXPECT_EQ(Read("t", "stdout"), "swordfish\n");
  EXPECT_EQ(Read("v", "stdout"), "open\n");
  const std::string stored = w.ReadTree("/work/meta");
  EXPECT_TRUE(absl::StrContains(stored, "db/password"));
  EXPECT_FALSE(absl::StrContains(stored, "swordfish"));
  EXPECT_TRUE(std::ranges::none_of(w.script.received, [](const auto& message) {
    return absl::StrContains(message.SerializeAsString(), "swordfish");
  }));
}

TEST_F(PodsTest, AReferenceThatCannotBeResolvedFailsTheTask) {
  w.WriteFile("/etc/other", "x");
  w.WriteFile("/etc/secrets/dir/binary", std::string("a\0b", 3));
  w.WriteFile("/etc/secrets/large", std::string((1 << 20) + 1, 'x'));
  int n = 0;
  for (const char* name :
       {"missing", "../other", "dir", "dir/binary", "large"}) {
    const std::string id = absl::StrCat("t", ++n);
    w.Run(MakeTask(id, "true", Reference(name)));
    ASSERT_HISTORY(id, "STARTING FAILED");
    EXPECT_EQ(w.Last(id).reason(), TaskStatus::REASON_CONTAINER_LAUNCH_FAILED);
    EXPECT_TRUE(absl::StrContains(w.Last(id).message(),
                                  absl::StrCat("secret '", name, "'")))
        << w.Last(id).message();
  }
  EXPECT_TRUE(w.commands.empty());
}

}  // namespace
}  // namespace quorate::sim
