// The built-in election, and deposed leaders that become standbys.

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/coordination/election/election.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::Cluster;
using sim::ClusterOptions;
using sim::MasterNode;

ClusterOptions WithoutZooKeeper(sim::World& world, bool standby = false) {
  sim::NetworkOptions network = DrawNetwork(world);
  // A silence of 600 ms starts an election.
  network.spike = std::min<io::Duration>(network.spike, 100ms);
  return {.masters = 3,
          .quorum = 2,
          .agents = 2,
          .zookeepers = 0,
          .builtin_election = true,
          .standby = standby,
          .network = network};
}

// Keeps the IP address of the last leader that it has detected in `leader`.
class LeaderWatcher final : public sim::Program {
 public:
  LeaderWatcher(io::Environment& environment,
                const election::MasterLocation& location, std::string* leader)
      : detector_(election::NewDetector(environment, location,
                                        /*cluster_id=*/"",
                                        [leader](const auto& info) {
                                          if (info)
                                            *leader = info->address().ip();
                                        })) {}

 private:
  std::unique_ptr<election::Detector> detector_;
};

// Launches a task that the scenario's faults must not disturb.
void BeginTask(Cluster& c) {
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 120");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
}

void AwaitUndisturbedTask(sim::World& world, Cluster& c) {
  c.AwaitTask("long", "TASK_FINISHED", 300s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// Restarts the masters one at a time with changed flags, and runs a task after
// each restart.
void RestartMasters(sim::World& world, Cluster& c,
                    const std::function<void(master::MasterOptions&)>& change) {
  static constexpr io::Duration kApart = 20s;
  for (MasterNode* master : c.masters()) {
    master->ChangeFlags(change);
    master->Kill();
    world.RunFor(1s);
    master->Restart();
    world.RunFor(kApart);
    c.AwaitService();
  }
}

// Restarts the agents and the framework with another master location.
void RestartOthers(sim::World& world, Cluster& c,
                   const election::MasterLocation& location) {
  for (AgentNode* agent : c.agents()) {
    agent->ChangeFlags(
        [&](agent::AgentOptions& flags) { flags.master = location; });
    agent->Kill();
    world.RunFor(1s);
    agent->Restart();
    c.AwaitService();
  }
  c.framework().LookFor(location);
  c.framework().Kill();
  c.framework().Restart();
  c.AwaitService();
}

void LoseLeader(sim::World& world, Cluster& c) {
  // On a slow network a master may have lost its leadership and exited.
  for (MasterNode* master : c.masters()) master->Restart();
  MasterNode& old = c.AwaitLeader(60s);
  old.Kill();
  c.AwaitLeaderOtherThan(old, 60s);
  old.Restart();
  world.RunFor(5s);
  c.AwaitService();
}

}  // namespace

// The masters run without ZooKeeper. When the leader dies, the others elect a
// new one within two seconds.
SCENARIO(Builtin, ATaskSurvivesTheDeathOfTheLeadingMaster) {
  Cluster c(world, WithoutZooKeeper(world));
  auto random = world.NewRandom(kScenarioStream);
  BeginTask(c);
  const std::vector<std::string> ids = c.AgentIds();
  REQUIRE_NOW(std::ranges::count(ids, "") == 0);
  MasterNode& old = c.AwaitLeader(5s);
  world.RunFor(random->Between(0s, 5s));
  old.Kill();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 5s);
  c.AwaitRegistered(next, 90s);
  EXPECT_SAFE(c.AgentIds() == ids);
  AwaitUndisturbedTask(world, c);
}

// A leader that loses power closes no connection, so a timeout detects the
// loss.
SCENARIO(Builtin, TheLeadersHostLosesPower) {
  Cluster c(world, WithoutZooKeeper(world));
  BeginTask(c);
  MasterNode& old = c.AwaitLeader(5s);
  old.LosePower();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 10s);
  c.AwaitRegistered(next, 90s);
  old.Restart();
  AwaitUndisturbedTask(world, c);
  EXPECT_NOW(next.leads());
}

// A leader that is partitioned from the other masters exits, and another one is
// elected. After a restart it follows without disturbing the new leader.
SCENARIO(Builtin, TheLeaderIsCutOffFromTheOthers) {
  Cluster c(world, WithoutZooKeeper(world));
  BeginTask(c);
  MasterNode& old = c.AwaitLeader(5s);
  c.Cut({old}, OtherMasters(c, old));
  c.AwaitExit(old, io::kExitLostLeadership, 10s);
  MasterNode& next = c.AwaitLeaderOtherThan(old, 10s);
  c.AwaitRegistered(next, 90s);
  old.Restart();
  world.RunFor(20s);
  EXPECT_NOW(!old.leads());
  c.Heal();
  world.RunFor(20s);
  EXPECT_NOW(next.leads());
  AwaitUndisturbedTask(world, c);
}

// With one-way links, a leader that receives no replies steps down, and a
// follower that receives no heartbeats does not depose the leader.
SCENARIO(Builtin, AOneWayCutAtTheLeaderOrAtAFollower) {
  Cluster c(world, WithoutZooKeeper(world));
  auto random = world.NewRandom(kScenarioStream);
  BeginTask(c);
  MasterNode& old = c.AwaitLeader(5s);
  const bool deaf = random->Below(2) == 0;
  if (deaf) {
    c.CutOneWay(OtherMasters(c, old), {old});
    c.AwaitExit(old, io::kExitLostLeadership, 10s);
    c.AwaitRegistered(c.AwaitLeaderOtherThan(old, 20s), 90s);
  } else {
    const sim::Host& follower = OtherMasters(c, old).front();
    c.CutOneWay({old}, {follower});
    world.RunFor(60s);
    EXPECT_NOW(old.leads());
  }
  c.Heal();
  AwaitUndisturbedTask(world, c);
}

// Fencing: a leader resumes after a pause longer than any timeout. The checkers
// verify that no agent accepts its commands, and it exits as soon as it learns
// of its successor.
SCENARIO(Builtin, APausedLeaderIsFenced) {
  Cluster c(world, WithoutZooKeeper(world));
  auto random = world.NewRandom(kScenarioStream);
  BeginTask(c);
  MasterNode& old = c.AwaitLeader(5s);
  old.PauseFor(random->Between(10s, 100s));
  MasterNode& next = c.AwaitLeaderOtherThan(old, 10s);
  c.AwaitRegistered(next, 90s);
  c.AwaitExit(old, io::kExitLostLeadership, 120s);
  AwaitUndisturbedTask(world, c);
}

// Pauses of 200 ms, as a busy disk or a virtual machine causes, start no
// election.
SCENARIO(Builtin, ShortPausesStartNoElection) {
  Cluster c(world, WithoutZooKeeper(world));
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  MasterNode& leader = c.AwaitLeader(5s);
  for (int i = 0; i < 50; ++i) {
    MasterNode* paused = c.masters()[random->Below(3)];
    paused->PauseFor(200ms);
    world.RunFor(random->Between(300ms, 2s));
    EXPECT_NOW(leader.leads());
  }
}

// A leader can step down without exiting. It becomes a warm standby and may
// lead again.
SCENARIO(Builtin, AFormerLeaderStandsByAndLeadsAgain) {
  Cluster c(world, WithoutZooKeeper(world, /*standby=*/true));
  BeginTask(c);
  MasterNode& old = c.AwaitLeader(5s);
  EXPECT_NOW(old.leads());
  const std::string id = old.role()->id();
  c.Cut({old}, OtherMasters(c, old));
  MasterNode& next = c.AwaitLeaderOtherThan(old, 10s);
  c.AwaitRegistered(next, 90s);
  EXPECT_SOON(!old.leads(), 5s);
  EXPECT_NOW(old.running());
  EXPECT_SOON(!old.running() || old.role()->view().agents.empty(), 1s);
  c.Heal();
  world.RunFor(5s);
  for (MasterNode* master : c.masters()) {
    if (master != &old) master->Kill();
    if (master != &old && master != &next) master->Restart();
  }
  c.AwaitRegistered(c.AwaitLeaderOtherThan(next, 60s), 90s);
  EXPECT_NOW(!old.leads() || old.role()->id() != id);
  AwaitUndisturbedTask(world, c);
}

// With ZooKeeper, a leader that loses its session also becomes a standby.
SCENARIO(ZooKeeper, AFormerLeaderStandsBy) {
  Cluster c(world, {.masters = 3,
                    .quorum = 2,
                    .agents = 2,
                    .standby = true,
                    .network = DrawNetwork(world)});
  BeginTask(c);
  for (int i = 0; i < 3; ++i) {
    MasterNode& old = c.AwaitLeader(60s);
    c.zookeeper().ExpireSessionsOf(old);
    EXPECT_SOON(!old.leads(), 30s);
    c.AwaitRegistered(90s);
    EXPECT_NOW(old.running());
  }
  AwaitUndisturbedTask(world, c);
}

// Each master has more detectors than it tells at once. None of them has to
// wait for a timeout or a repeated announcement.
SCENARIO(Builtin, ManyClientsLearnOfTheNewLeaderSoon) {
  ClusterOptions options = WithoutZooKeeper(world);
  options.network = {};
  Cluster c(world, options);
  c.AwaitRegistered(60s);
  std::vector<std::string> known(300);
  sim::Host clients(world, c.network(), "clients", "10.0.9.9");
  for (std::string& leader : known) {
    clients.Start("watcher", [&](io::Environment& environment) {
      return std::make_unique<LeaderWatcher>(environment, c.master_location(),
                                             &leader);
    });
  }
  const auto all_know = [&](MasterNode& master) {
    return std::ranges::count(known, master.ip()) == std::ssize(known);
  };
  world.RunFor(10s);
  MasterNode& old = c.AwaitLeader(60s);
  EXPECT_NOW(all_know(old));
  old.Kill();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  world.RunFor(800ms);
  EXPECT_NOW(all_know(next));
}

// A cluster under load moves from ZooKeeper to the built-in election, one
// process at a time, runs without ZooKeeper for a while, and moves back.
// docs/mesos/masters.md describes the same steps.
SCENARIO(Builtin, AClusterMovesAwayFromZooKeeperAndBack) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 900");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  RestartMasters(world, c,
                 [&](auto& flags) { flags.masters = c.master_endpoints(); });
  RestartOthers(world, c, {.masters = c.master_endpoints()});
  RestartMasters(world, c, [](auto& flags) { flags.zk.reset(); });
  for (sim::Host* server : c.zookeepers()) server->LosePower();
  LoseLeader(world, c);
  for (sim::Host* server : c.zookeepers()) server->Boot();
  RestartMasters(world, c, [&](auto& flags) { flags.zk = c.zookeeper_url(); });
  RestartOthers(world, c, {.zookeeper = c.zookeeper_url()});
  RestartMasters(world, c, [](auto& flags) { flags.masters.clear(); });
  LoseLeader(world, c);
  c.AwaitTask("long", "TASK_FINISHED", 1000s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

}  // namespace quorate::scenarios
