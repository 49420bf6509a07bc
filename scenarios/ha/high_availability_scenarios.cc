// Masters, agents and schedulers lose their connections, and masters restart
// under a supervisor; see docs/mesos/high-availability.md.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "scenarios/support/http_probe.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::Cluster;
using sim::MasterNode;

// Returns the last state of `task` that its framework received.
std::string LastState(Cluster& c, const std::string& task) {
  const std::vector<std::string>& states = c.framework().States(task);
  return states.empty() ? "" : states.back();
}

bool Unreachable(Cluster& c, const std::string& task) {
  return LastState(c, task) == "TASK_UNREACHABLE";
}

}  // namespace

// Quorum sizes: 1, 3, 5 and 7 masters tolerate 0, 1, 2 and 3 failures, each of
// them the leader's. After one more failure nothing is launched but tasks keep
// running. The cluster recovers when that master returns.
SCENARIO(Tolerance, AsManyMastersFailAsTheGuideAllows) {
  auto random = world.NewRandom(kScenarioStream);
  const auto tolerated = static_cast<int>(random->Below(4));
  sim::ClusterOptions options = AnyElection(world);
  options.masters = 2 * tolerated + 1;
  options.quorum = tolerated + 1;
  Cluster c(world, options);
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 900");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  for (int i = 0; i < tolerated; ++i) c.AwaitLeader(60s).LosePower();
  c.AwaitService();
  MasterNode& last = c.AwaitLeader(60s);
  last.LosePower();
  // A master that is elected and finds no quorum eventually exits.
  for (MasterNode* master : c.masters()) {
    if (master->running()) master->Supervise(1s);
  }
  // The framework notices the loss after five missed heartbeats.
  world.RunFor(100s);
  c.framework().Launch("waits", "sleep 1");
  world.RunFor(30s);
  EXPECT_NOW(c.Leader() == nullptr);
  EXPECT_NOW(c.framework().States("waits").empty());
  last.Supervise(1s);
  last.Restart();
  c.AwaitTask("waits", "TASK_FINISHED", 300s);
  c.AwaitTask("long", "TASK_FINISHED", 1000s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// An agent that answers no ping of the leader for 75 seconds is unreachable,
// and no sooner. Its task keeps running and is reported as running when the
// agent returns.
SCENARIO(Partition, AnAgentIsUnreachableAfter75Seconds) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 400");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  AgentNode* agent = c.AgentWithId(c.framework().AgentOf("long"));
  EXPECT_NOW(agent != nullptr);
  c.Cut({*agent}, c.Others(*agent));
  world.RunFor(70s);
  EXPECT_NOW(!Unreachable(c, "long"));
  EXPECT_SOON(Unreachable(c, "long"), 60s);
  world.RunFor(random->Between(0s, 60s));
  c.Heal();
  c.AwaitRegistered(90s);
  EXPECT_SOON(LastState(c, "long") == "TASK_RUNNING", 90s);
  c.AwaitTask("long", "TASK_FINISHED", 500s);
}

// A shorter partition has no effect.
SCENARIO(Partition, AnAgentIsBackBefore75Seconds) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 120");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::string id = c.framework().AgentOf("long");
  AgentNode* agent = c.AgentWithId(id);
  REQUIRE_NOW(agent != nullptr);
  c.Cut({*agent}, c.Others(*agent));
  world.RunFor(random->Between(1s, 65s));
  c.Heal();
  c.AwaitRegistered(90s);
  EXPECT_SAFE(agent->id() == id);
  c.AwaitTask("long", "TASK_FINISHED", 240s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// A framework that was partitioned from the leader resumes, and receives the
// terminal update of a task that ended meanwhile.
SCENARIO(Partition, AFrameworkIsCutOffFromTheLeader) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  c.framework().Launch("brief", "sleep 10");
  c.AwaitTask("brief", "TASK_RUNNING", 30s);
  const std::string framework = c.framework().id();
  REQUIRE_NOW(!framework.empty());
  if (random->Below(2) == 0) {
    c.Cut({c.framework()}, {leader});
  } else {
    c.CutOneWay({leader}, {c.framework()});
  }
  world.RunFor(random->Between(10s, 120s));
  EXPECT_NOW(!c.framework().Ended("brief"));
  c.Heal();
  c.AwaitTask("brief", "TASK_FINISHED", 120s);
  EXPECT_SAFE(c.framework().id() == framework);
  c.framework().Launch("next", "sleep 1");
  c.AwaitTask("next", "TASK_FINISHED", 60s);
}

// After a failover, agents have ten minutes (--agent_reregister_timeout) to
// reregister. Only then are their tasks reported as unreachable.
SCENARIO(Failover, AnAgentThatDoesNotComeBackIsUnreachable) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  c.framework().Launch("lost", "sleep 3000");
  c.AwaitTask("lost", "TASK_RUNNING", 30s);
  AgentNode* agent = c.AgentWithId(c.framework().AgentOf("lost"));
  EXPECT_NOW(agent != nullptr);
  agent->LosePower();
  old.Kill();
  c.AwaitLeaderOtherThan(old, 60s);
  world.RunFor(580s);
  EXPECT_NOW(LastState(c, "lost") == "TASK_RUNNING");
  EXPECT_SOON(Unreachable(c, "lost"), 120s);
  // The agent finally returns after a reboot, so the task is gone.
  agent->Restart();
  EXPECT_SOON(c.framework().Ended("lost"), 120s);
}

// Rolling restart: the masters one by one, then the agents, then the framework.
// No task is disturbed.
SCENARIO(Operations, ARollingRestartDisturbsNoTask) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 200");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::vector<std::string> ids = c.AgentIds();
  REQUIRE_NOW(std::ranges::count(ids, "") == 0);
  for (MasterNode* master : c.masters()) {
    master->Kill();
    world.RunFor(random->Between(0s, 5s));
    master->Restart();
    c.AwaitRegistered(120s);
  }
  for (AgentNode* agent : c.agents()) {
    agent->Kill();
    world.RunFor(random->Between(0s, 5s));
    agent->Restart();
    c.AwaitRegistered(120s);
  }
  c.framework().Kill();
  c.framework().Restart();
  c.AwaitTask("long", "TASK_FINISHED", 400s);
  EXPECT_SAFE(c.AgentIds() == ids);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// S31 for a whole cluster: all machines lose power at once. Agents return with
// their ids, and the framework is notified that its task has ended.
SCENARIO(Operations, AllMachinesLosePower) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 1000");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::vector<std::string> ids = c.AgentIds();
  REQUIRE_NOW(std::ranges::count(ids, "") == 0);
  world.RunFor(random->Between(0s, 3s));
  for (sim::Host* server : c.zookeepers()) server->LosePower();
  for (MasterNode* master : c.masters()) master->LosePower();
  for (AgentNode* agent : c.agents()) agent->LosePower();
  c.framework().LosePower();
  world.RunFor(random->Between(0s, 60s));
  c.EndDisturbances();
  c.AwaitRegistered(180s);
  EXPECT_SAFE(c.AgentIds() == ids);
  EXPECT_SOON(c.framework().Ended("long"), 120s);
  c.framework().Launch("next", "sleep 1");
  c.AwaitTask("next", "TASK_FINISHED", 60s);
}

// S27. A suspended leader accepts launches when it wakes. The agent may know
// the new leader, not know it yet, or be restarting. Whatever the old leader
// sends, no task starts twice and every task ends as reported.
SCENARIO(SplitBrain, AZombieLeaderStartsNothingTwice) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  for (int i = 0; i < 4; ++i) {
    c.framework().Launch(absl::StrCat("task", i), "sleep 20");
  }
  world.RunFor(random->Between(0ms, 1500ms));
  old.Pause();
  AgentNode& agent = *c.agents()[random->Below(2)];
  const uint64_t state = random->Below(3);
  if (state == 1) c.Cut({agent}, ZooKeepers(c));
  if (state == 2) agent.Kill();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 90s);
  world.RunFor(random->Between(0s, 10s));
  if (state == 2) agent.Restart();
  old.Resume();
  c.AwaitExit(old, io::kExitLostLeadership, 30s);
  c.Heal();
  c.AwaitRegistered(next, 120s);
  for (int i = 0; i < 4; ++i) {
    EXPECT_SOON(c.framework().Ended(absl::StrCat("task", i)), 180s);
  }
}

// S28 for a whole cluster: clocks are wrong by days, drift, and jump by hours.
// No agent is marked unreachable because of that, and failover works.
SCENARIO(Operations, WrongClocksDisturbNothing) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  std::vector<sim::Host*> hosts(c.masters().begin(), c.masters().end());
  hosts.insert(hosts.end(), c.agents().begin(), c.agents().end());
  hosts.push_back(&c.framework());
  for (sim::Host* host : hosts) {
    host->clock().SetWallOffset(random->Between(-24h, 24h));
    host->clock().SetDrift(static_cast<int>(random->Below(100'001)) - 50'000);
  }
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  c.framework().Launch("long", "sleep 120");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  for (int turn = 0; turn < 5; ++turn) {
    sim::Host* host = hosts[random->Below(hosts.size())];
    host->clock().JumpWall(random->Between(-1h, 1h));
    world.RunFor(random->Between(1s, 10s));
  }
  EXPECT_NOW(c.Leader() == &old && c.Registered(old));
  old.Kill();
  c.AwaitRegistered(c.AwaitLeaderOtherThan(old, 60s), 90s);
  c.AwaitTask("long", "TASK_FINISHED", 240s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// A standby master answers requests about itself and redirects all others to
// the leader. It reports when there is no leader.
SCENARIO(Operations, StandbysSendClientsToTheLeader) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  HttpProbe probe(world, c.network());
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  world.RunFor(5s);  // The standbys learn the leader, too.
  for (MasterNode* master : c.masters()) {
    const HttpProbe::Answer answer = probe.Get(*master, "/state");
    EXPECT_NOW(answer.status == (master == &leader ? 200 : 307));
    if (master == &leader) continue;
    EXPECT_NOW(answer.location ==
               absl::StrCat("//", leader.ip(), ":5050/master/state"));
  }
  for (sim::Host* server : c.zookeepers()) server->LosePower();
  EXPECT_SOON(c.Leader() == nullptr, 60s);
  world.RunFor(30s);
  for (MasterNode* master : c.masters()) {
    if (master == &leader) continue;
    EXPECT_NOW(probe.Get(*master, "/state").status == 503);
    EXPECT_NOW(probe.Get(*master, "/health").status == 200);
  }
}

// Supervision: a running master is healthy, whether or not it leads. A stopped
// or hung master is unhealthy until it is restarted.
SCENARIO(Operations, AMonitorSeesWhetherAMasterIsHealthy) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  HttpProbe probe(world, c.network());
  const auto well = [&](const MasterNode& master) {
    return probe.Get(master, "/health").status == 200;
  };
  c.AwaitRegistered(60s);
  for (MasterNode* master : c.masters()) EXPECT_NOW(well(*master));
  MasterNode& stopped = *c.masters()[random->Below(3)];
  stopped.Kill();
  EXPECT_NOW(!well(stopped));
  stopped.Restart();
  EXPECT_NOW(well(stopped));
  MasterNode& hangs = *c.masters()[random->Below(3)];
  hangs.Pause();
  EXPECT_NOW(!well(hangs));
  // The supervisor restarts the hung master.
  hangs.Kill();
  hangs.Restart();
  EXPECT_NOW(well(hangs));
  c.AwaitRegistered(120s);
}

// A master that loses its leadership exits with a distinct code, so its
// supervisor knows that a restart is enough.
SCENARIO(Operations, TheExitCodeReportsLostLeadership) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  HttpProbe probe(world, c.network());
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  EXPECT_NOW(c.zookeeper().ExpireSessionsOf(old) > 0);
  c.AwaitExit(old, io::kExitLostLeadership, 30s);
  EXPECT_NOW(absl::StrContains(old.ended()->message, "lost leadership"));
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  old.Restart();
  c.AwaitRegistered(next, 90s);
  world.RunFor(5s);
  EXPECT_NOW(probe.Get(old, "/redirect").status == 307);
}

// Offers carry the agent's attributes, such as "nfs:true", also after a
// failover and after a restart of the agent.
SCENARIO(Offers, CarryAgentAttributes) {
  Cluster c(world, {.masters = 3,
                    .quorum = 2,
                    .agents = 3,
                    .framework = {.attributes = "nfs:true"},
                    .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  AgentNode& tagged = *c.agents()[random->Below(3)];
  tagged.Kill();
  tagged.ChangeFlags(
      [](agent::AgentOptions& options) { options.attributes = "nfs:true"; });
  tagged.Restart();
  c.AwaitRegistered(60s);
  for (const char* task : {"first", "second", "third"}) {
    c.framework().Launch(task, "sleep 1");
    c.AwaitTask(task, "TASK_FINISHED", 90s);
    EXPECT_NOW(c.AgentWithId(c.framework().AgentOf(task)) == &tagged);
    if (random->Below(2) == 0) {
      c.AwaitLeader(60s).Kill();
    } else {
      tagged.Kill();
    }
    for (MasterNode* master : c.masters()) master->Restart();
    tagged.Restart();
    c.AwaitRegistered(120s);
  }
}

}  // namespace quorate::scenarios
