// What a cluster sees by itself in every run.

#include "sim/cluster.h"

#include <chrono>
#include <functional>
#include <string>

#include "gtest/gtest.h"
#include "io/environment.h"
#include "sim/world/file_system.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""s;

// What a cluster with a running task says after `mishap`, in which no fault has
// a part.
std::string After(const std::function<void(Cluster&)>& mishap) {
  World world(1);
  Cluster cluster(world, {.masters = 3, .quorum = 2, .agents = 1});
  cluster.AwaitRegistered(60s);
  cluster.framework().Launch("t", "sleep 1000");
  cluster.AwaitTask("t", "TASK_RUNNING", 60s);
  mishap(cluster);
  world.RunFor(60s);
  return world.failure().value_or("");
}

TEST(ClusterTest, AcceptsCorrectBehavior) {
  EXPECT_EQ(After([](Cluster&) {}), "");
}

TEST(ClusterTest, FlagsThatPrecedeTheFirstStartAreNoFault) {
  World world(1);
  Cluster cluster(world, {.starts_programs = false});
  AgentNode& agent = *cluster.agents()[0];
  EXPECT_FALSE(agent.running());
  agent.ChangeFlags([](auto&) {});
  agent.Restart();
  agent.Kill();
  agent.Restart();
  EXPECT_EQ(world.faults().of(Fault::kOtherFlags), 0);
}

TEST(ClusterTest, TheLastEventsHaveTheReasonOfAnExit) {
  World world(1);
  Cluster cluster(world, {});
  Process& agent = *cluster.agents()[0]->process();
  agent.Run([&] { agent.Exit(0, "tired\nof it"); });
  EXPECT_PRED_FORMAT2(::testing::IsSubstring, "exits with 0 (tired)",
                      ::testing::PrintToString(world.LastNotes()));
}

TEST(ClusterTest, AProgramThatEndsWithoutAReason) {
  EXPECT_EQ(After([](Cluster& cluster) {
              cluster.agents()[0]->process()->Exit(1, "tired");
            }),
            "agent0 exits with 1: tired");
  std::string leader;
  const std::string failure = After([&leader](Cluster& cluster) {
    leader = cluster.Leader()->name();
    cluster.Leader()->process()->Exit(io::kExitLostLeadership, "bored");
  });
  EXPECT_EQ(failure, leader + " exits with 3: bored");
}

TEST(ClusterTest, ASandboxThatIsGone) {
  EXPECT_EQ(After([](Cluster& cluster) {
              cluster.agents()[0]->files().Replace(FileSystem().root());
            }),
            "agent0 runs executor t, whose sandbox is gone");
}

}  // namespace
}  // namespace quorate::sim
