// What operators of Mesos expect of a cluster whose masters fail.

#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::Cluster;
using sim::MasterNode;

}  // namespace

// When the leading master fails, another is elected and takes over; agents and
// frameworks register with it again, under their ids, and tasks keep running
// meanwhile.
SCENARIO(Failover, ATaskSurvivesTheDeathOfTheLeadingMaster) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  const std::vector<std::string> ids = c.AgentIds();
  REQUIRE_NOW(std::ranges::count(ids, "") == 0);
  c.framework().Launch("long", "sleep 60");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::string framework = c.framework().id();
  REQUIRE_NOW(!framework.empty());

  world.RunFor(random->Between(0s, 5s));
  old.Kill();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  c.AwaitRegistered(next, 90s);
  EXPECT_SAFE(c.AgentIds() == ids);
  c.AwaitTask("long", "TASK_FINISHED", 120s);
  EXPECT_SAFE(c.framework().id() == framework);
  EXPECT_NOW(c.framework().subscriptions() >= 2);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// A framework dies together with the leader and resubscribes with its id at the
// next leader. It receives its task's terminal update.
SCENARIO(Failover, AResubscribedFrameworkGetsItsUpdates) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  c.framework().Launch("long", "sleep 20");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::string framework = c.framework().id();
  REQUIRE_NOW(!framework.empty());

  c.framework().Kill();
  world.RunFor(random->Between(0s, 3s));
  old.Kill();
  c.AwaitLeaderOtherThan(old, 60s);
  world.RunFor(random->Between(0s, 60s));
  c.framework().Restart();
  c.AwaitTask("long", "TASK_FINISHED", 120s);
  EXPECT_SAFE(c.framework().id() == framework);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// Leaders die one after another. A killed one is restarted by its supervisor,
// and one without power returns only after another has taken over.
SCENARIO(Failover, EveryMasterMayDieInTurn) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.Supervise();
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 120");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  for (int death = 0; death < 4; ++death) {
    MasterNode& old = c.AwaitLeader(60s);
    world.RunFor(random->Between(0s, 10s));
    if (random->Below(2) == 0) {
      old.Kill();
    } else {
      old.PowerOff();
    }
    c.AwaitRegistered(90s);
    old.Restart();
  }
  c.AwaitTask("long", "TASK_FINISHED", 240s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// Agent recovery: a restarted agent reconnects to the executors of its previous
// run, and their tasks continue.
SCENARIO(AgentRecovery, ATaskSurvivesTheRestartOfItsAgent) {
  Cluster c(
      world,
      {.masters = 1, .quorum = 1, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  c.framework().Launch("steady", "sleep 30");
  c.AwaitTask("steady", "TASK_RUNNING", 30s);
  const std::string id = c.framework().AgentOf("steady");
  AgentNode* agent = c.AgentWithId(id);
  REQUIRE_NOW(agent != nullptr);

  agent->Kill();
  world.RunFor(random->Between(0s, 10s));
  agent->Restart();
  c.AwaitRegistered(90s);
  EXPECT_SAFE(agent->id() == id);
  c.AwaitTask("steady", "TASK_FINISHED", 120s);
  EXPECT_NOW(Undisturbed(c.framework().States("steady")));
}

// Executors wait for their agent for its --recovery_timeout, 15 minutes. Then
// they end their tasks, which the agent reports when it returns.
SCENARIO(AgentRecovery, TasksEndWhenTheirAgentStaysAway) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 1});
  c.AwaitRegistered(60s);
  c.framework().Launch("steady", "sleep 100000");
  c.AwaitTask("steady", "TASK_RUNNING", 30s);
  AgentNode& agent = *c.agents()[0];
  const sim::TaskTruth& tasks = c.checks().task_truth();

  agent.Kill();
  world.RunFor(14min);
  agent.Restart();
  world.RunFor(3min);
  EXPECT_NOW(c.framework().States("steady").back() == "TASK_RUNNING");

  agent.Kill();
  world.RunFor(15min - 5s);
  EXPECT_NOW(tasks.running() == 1);
  EXPECT_SOON(tasks.running() == 0, 30s);
  agent.Restart();
  EXPECT_SOON(c.framework().Ended("steady"), 3min);
  c.AwaitSettled();
}

// A task that ends while its agent is down is reported when the agent returns.
SCENARIO(AgentRecovery, ATaskEndsWhileItsAgentIsDown) {
  Cluster c(
      world,
      {.masters = 1, .quorum = 1, .agents = 1, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  c.framework().Launch("brief", "sleep 5");
  c.AwaitTask("brief", "TASK_RUNNING", 30s);
  AgentNode& agent = *c.agents().front();
  agent.Kill();
  world.RunFor(random->Between(5s, 30s));
  agent.Restart();
  c.AwaitTask("brief", "TASK_FINISHED", 60s);
  EXPECT_NOW(Undisturbed(c.framework().States("brief")));
}

// The agent dies at a random disk call during a launch. Either the task runs or
// its framework is notified that it does not; it never starts twice.
SCENARIO(AgentRecovery, AnAgentDiesWhileItLaunchesATask) {
  Cluster c(
      world,
      {.masters = 1, .quorum = 1, .agents = 1, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  AgentNode& agent = *c.agents().front();
  agent.Supervise(random->Between(100ms, 5s));
  const bool power = random->Below(2) == 0;
  agent.DieAtDiskCall(1 + random->Below(60), power);
  c.framework().Launch("unlucky", "sleep 10");
  EXPECT_SOON(c.framework().Ended("unlucky"), 300s);
  agent.DieAtDiskCall(0, false);
  c.AwaitService();
}

// An agent that is shut down leaves the cluster at once, however long its tasks
// take to end. New tasks wait for another agent.
SCENARIO(AgentRecovery, AnAgentThatIsShutDownStaysAway) {
  Cluster c(
      world,
      {.masters = 1, .quorum = 1, .agents = 1, .network = DrawNetwork(world)});
  c.AwaitRegistered(60s);
  c.framework().Launch("stubborn", "trap '' TERM; sleep 1000");
  c.AwaitTask("stubborn", "TASK_RUNNING", 30s);
  AgentNode& agent = *c.agents().front();
  c.checks().task_truth().AgentGone(agent.name());
  agent.process()->Run([&agent] { agent.role()->ShutDown(); });
  world.RunFor(2s);
  c.framework().Launch("next", "sleep 1");
  c.AwaitExit(agent, io::kExitOk, 30s);
  agent.Restart();
  c.AwaitTask("next", "TASK_FINISHED", 60s);
}

// A framework can kill its tasks, even during a failover.
SCENARIO(Tasks, AreKilledOnRequestDuringAFailover) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(60s);
  c.framework().Launch("polite", "sleep 1000");
  c.framework().Launch("stubborn", "trap '' TERM; sleep 1000");
  c.AwaitTask("polite", "TASK_RUNNING", 30s);
  c.AwaitTask("stubborn", "TASK_RUNNING", 30s);
  if (random->Below(2) == 0) old.Kill();
  world.RunFor(random->Between(0s, 5s));
  c.framework().KillTask("polite");
  c.framework().KillTask("stubborn");
  c.AwaitTask("polite", "TASK_KILLED", 120s);
  c.AwaitTask("stubborn", "TASK_KILLED", 120s);
}

// A partitioned leader must not act: the majority side elects a new one, and
// the old one ends itself.
SCENARIO(SplitBrain, MinorityLeaderStepsDown) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  c.framework().Launch("long", "sleep 60");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  c.Cut({old}, c.Others(old));
  c.AwaitExit(old, io::kExitLostLeadership, 30s);
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  c.AwaitRegistered(next, 90s);
  c.AwaitTask("long", "TASK_FINISHED", 120s);

  old.Restart();
  world.RunFor(30s);
  EXPECT_NOW(!old.leads());
  c.Heal();
  world.RunFor(30s);
  EXPECT_NOW(c.Leader() == &next);
}

// An agent that has accepted an epoch rejects older ones, even if it dies while
// it checkpoints the epoch and its machine then loses power.
SCENARIO(SplitBrain, AnAgentKeepsItsEpochAcrossCrashes) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.Supervise();
  c.AwaitRegistered(60s);
  AgentNode& agent = *c.agents().front();
  for (int turn = 0; turn < 4; ++turn) {
    agent.DieAtDiskCall(1 + random->Below(8), false);
    c.AwaitLeader(60s).Kill();
    c.AwaitRegistered(120s);
    agent.DieAtDiskCall(0, false);
    agent.LosePower();
    world.RunFor(random->Between(0s, 5s));
  }
  c.AwaitRegistered(60s);
}

// A leader is suspended and partitioned from the other masters. ZooKeeper is
// restored from a backup that names it as the leader, which it still believes
// it is. An agent that has accepted its successor rejects it.
SCENARIO(SplitBrain, AnAgentRejectsAStaleEpoch) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 1});
  auto random = world.NewRandom(kScenarioStream);
  c.Supervise();
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  const sim::Ensemble::Backup backup = c.zookeeper().BackUp();
  old.Suspend();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  c.AwaitRegistered(next, 90s);
  c.zookeeper().RollBack(backup);
  c.Cut({old}, OtherMasters(c, old));
  world.RunFor(random->Between(0ms, 100ms));
  old.Wake();
  world.RunFor(random->Between(0s, 30s));
  c.Heal();
  c.AwaitRegistered(180s);
}

// A leader that reaches ZooKeeper but not the other masters cannot write the
// registry, so it steps down.
SCENARIO(SplitBrain, ALeaderWithoutAQuorumOfTheLogStepsDown) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  c.Cut({old}, OtherMasters(c, old));
  c.AwaitExit(old, io::kExitLostLeadership, 30s);
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  c.AwaitRegistered(next, 90s);
}

// A suspended leader that wakes after a failover exits before it does harm.
SCENARIO(SplitBrain, ASuspendedLeaderExitsWhenItWakes) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  old.Pause();
  MasterNode& next = c.AwaitLeaderOtherThan(old, 90s);
  c.AwaitRegistered(next, 90s);
  old.Resume();
  c.AwaitExit(old, io::kExitLostLeadership, 30s);
  EXPECT_NOW(c.Leader() == &next);
}

// No master leads during a ZooKeeper outage. Tasks keep running, and the
// cluster recovers when ZooKeeper returns.
SCENARIO(ZooKeeper, AnOutageEndsTheTermButNoTask) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  c.Supervise();
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  c.framework().Launch("long", "sleep 60");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  c.zookeepers()[0]->LosePower();
  c.zookeepers()[1]->LosePower();
  EXPECT_SOON(c.Leader() == nullptr, 60s);
  world.RunFor(20s);
  EXPECT_NOW(c.Leader() == nullptr);
  c.zookeepers()[0]->Boot();
  c.AwaitRegistered(120s);
  c.AwaitTask("long", "TASK_FINISHED", 120s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

namespace {

void DieAtDiskCall(sim::Node& node, io::Random& random) {
  const bool power = random.Below(2) == 0;
  node.DieAtDiskCall(1 + random.Below(40), power);
}

// Injects or heals one random fault.
void Disturb(Cluster& c, io::Random& random) {
  MasterNode& master = *c.masters()[random.Below(c.masters().size())];
  AgentNode& agent = *c.agents()[random.Below(c.agents().size())];
  sim::Host& server = *c.zookeepers()[random.Below(c.zookeepers().size())];
  switch (random.Below(14)) {
    case 0:
      return master.Kill();
    case 1:
      return master.LosePower();
    case 2:
      return DieAtDiskCall(master, random);
    case 3:
      return master.PauseFor(random.Between(100ms, 30s));
    case 4:
      return agent.Kill();
    case 5:
      return agent.LosePower();
    case 6:
      return DieAtDiskCall(agent, random);
    case 7:
      return agent.PauseFor(random.Between(100ms, 30s));
    case 8:
      return c.Cut({master}, c.Others(master));
    case 9:
      return c.Cut({agent}, c.Others(agent));
    case 10:
      return c.CutOneWay({master}, c.Others(master));
    case 11:
      if (!c.zookeepers().front()->up()) return;
      return server.LosePower();
    case 12:
      return c.framework().Kill();
    default:
      return c.EndDisturbances();
  }
}

}  // namespace

// All components are repeatedly killed, suspended, restarted and partitioned.
// Afterwards the cluster serves normally, and no checker has seen a task start
// twice or a wrong status update.
SCENARIO(RandomFaults, TheClusterRecovers) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 3, .network = DrawNetwork(world)});
  c.Supervise();
  auto random = world.NewRandom(kFaultPhaseStream);
  c.AwaitRegistered(60s);
  for (int step = 0; step < 30 && !world.failure(); ++step) {
    c.framework().Launch(absl::StrCat("task", step),
                         absl::StrCat("sleep ", random->Below(30)));
    Disturb(c, *random);
    world.RunFor(random->Between(100ms, 8s));
  }
  c.EndDisturbances();
  c.AwaitRegistered(180s);
  // Messages that were in flight when the last fault ended may still reset a
  // link.
  world.RunFor(60s);
  c.framework().Launch("last", "sleep 1");
  c.AwaitTask("last", "TASK_FINISHED", 120s);
}

}  // namespace quorate::scenarios
