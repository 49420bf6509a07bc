// Marathon under faults. Even seeds use the log store, odd ones ZooKeeper.

#include <string>

#include "scenarios/marathon/faults/setup.h"
#include "scenarios/scenario.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

using sim::FrameworkHostNode;
TestApp Service() {
  return {.instances = 8,
          .minimum_health = 0.75,
          .over_capacity = 0.25,
          .health_check = true};
}

SCENARIO(MarathonFaults, AnUpgradeSurvivesTheDeathOfTwoLeaders) {
  MarathonSetup s(world);
  TestApp app = Service();
  s.Deploy(app);
  s.Require(app, 6, 10);
  ++app.revision;
  s.Put(app);
  for (int i = 0; i < 2; ++i) {
    FrameworkHostNode& old = s.group.AwaitLeader();
    world.RunFor(s.random->Between(0s, 5s));
    old.Kill();
    s.group.AwaitLeaderOtherThan(old);
    old.Restart();
  }
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Runs(app));
  EXPECT_NOW(s.marathon.started() == 16);
}

// The old leader can still reach the Mesos masters, but not its store.
SCENARIO(MarathonFaults, ADeposedLeaderDoesNotDisturbAnUpgrade) {
  MarathonSetup s(world);
  TestApp app = Service();
  s.Deploy(app);
  s.Require(app, 6, 10);
  ++app.revision;
  s.Put(app);
  FrameworkHostNode& old = s.group.AwaitLeader();
  world.RunFor(s.random->Between(0s, 5s));
  old.Pause();
  s.group.AwaitLeaderOtherThan(old);
  world.RunFor(s.random->Between(0s, 5s));
  for (const FrameworkHostNode* other : s.group.instances()) {
    if (other != &old) s.cluster.Cut({old}, {*other});
  }
  for (const sim::Host* server : s.cluster.zookeepers()) {
    s.cluster.Cut({old}, {*server});
  }
  old.Resume();
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Runs(app));
}

// The old leader is idle, and has not noticed that it was deposed.
SCENARIO(MarathonFaults, ReadsAreCurrentWithoutAWrite) {
  MarathonSetup s(world);
  s.Deploy({.id = "/old"});
  FrameworkHostNode& old = s.group.AwaitLeader();
  const auto records = [&] {
    return old.shell()->metrics().at("store/records_written");
  };
  world.RunFor(10s);
  REQUIRE_NOW(old.leader() != nullptr);
  const double written = records();
  EXPECT_NOW(s.client.Call(old.address(), "GET", "/v2/apps/old").status == 200);
  EXPECT_NOW(old.leader() != nullptr && records() == written);
  old.Pause();
  s.cluster.Cut({old}, s.cluster.Others(old));
  const auto outcome =
      s.marathon.Put(s.group.AwaitLeaderOtherThan(old), {.id = "/new"});
  REQUIRE_SOON(*outcome == 201, 60s);
  old.Resume();
  const int read = s.client.Call(old.address(), "GET", "/v2/apps/new").status;
  EXPECT_SAFE(read != 404);
  s.cluster.Heal();
  s.marathon.AwaitSettled(3min);
}

SCENARIO(MarathonFaults, AnUpgradeSurvivesAFailoverOfTheMesosMaster) {
  MarathonSetup s(world);
  TestApp app = Service();
  s.Deploy(app);
  s.Require(app, 6, 10);
  ++app.revision;
  s.Put(app);
  world.RunFor(s.random->Between(0s, 10s));
  s.cluster.AwaitLeader(60s).LosePower();
  s.marathon.AwaitSettled(5min);
  EXPECT_NOW(s.Runs(app));
}

// A slow disk widens the window between a request and its durability.
SCENARIO(MarathonFaults, AnAcknowledgedChangeSurvivesAPowerLoss) {
  MarathonSetup s(world, /*instances=*/1);
  FrameworkHostNode& only = s.group.AwaitLeader();
  TestApp app{.instances = 2};
  for (; app.revision <= 3; ++app.revision) {
    only.SetDiskStall(50ms, world.elapsed() + 1s);
    s.Put(app);
    only.LosePower();
    only.Restart();
    s.group.AwaitLeader();
    s.marathon.AwaitSettled(2min);
    EXPECT_NOW(s.Runs(app));
  }
}

SCENARIO(MarathonFaults, TasksOfAReturningAgentAreKilledAsOrphans) {
  MarathonSetup s(world);
  const TestApp app{.instances = 3, .constraint = R"("MAX_PER","2")"};
  s.Deploy(app);
  sim::AgentNode* absent = nullptr;
  for (sim::AgentNode* agent : s.cluster.agents()) {
    if (!agent->containers().Running().empty()) absent = agent;
  }
  EXPECT_NOW(absent != nullptr);
  s.cluster.Cut({*absent}, s.cluster.Others(*absent));
  EXPECT_SOON(s.tasks.Running(app.id).size() > 3, 5min);
  // Marathon forgets an instance once its replacement works, so the next leader
  // has never known the tasks that come back.
  world.RunFor(1min);
  FrameworkHostNode& old = s.group.AwaitLeader();
  old.Kill();
  s.group.AwaitLeaderOtherThan(old);
  s.cluster.Heal();
  s.marathon.AwaitSettled(5min);
}

SCENARIO(MarathonFaults, ConstraintsHoldAcrossAFailover) {
  MarathonSetup s(world);
  TestApp app{.instances = 2, .constraint = R"("UNIQUE")"};
  s.Deploy(app);
  FrameworkHostNode& old = s.group.AwaitLeader();
  old.Kill();
  s.group.AwaitLeaderOtherThan(old);
  app.instances = 4;
  s.Put(app);
  EXPECT_SOON(s.tasks.Running(app.id).size() == 3, 2min);
  world.RunFor(5min);
  EXPECT_NOW(s.marathon.started() == 3);
}

SCENARIO(MarathonFaults, TheNextLeaderRollsBackAFailedDeployment) {
  MarathonSetup s(world);
  const TestApp good{.instances = 3, .health_check = true};
  s.Deploy(good);
  s.Require(good, 3, 6);
  s.Put({.revision = 2, .instances = 3, .crashes = true});
  world.RunFor(s.random->Between(0s, 25s));
  s.group.AwaitLeader().Kill();
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Runs(good));
}

}  // namespace
}  // namespace quorate::scenarios
