// ZooKeeper proposes a leader and the replicated log confirms it. These
// scenarios cover the cases where one of them is down, late, or disagrees.

#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"
#include "sim/world/file_system.h"

namespace quorate::scenarios {
namespace {

using sim::Cluster;
using sim::MasterNode;

// The session timeout, and the time that an election may take after it.
constexpr io::Duration kSession = 10s;
constexpr io::Duration kFailOver = 8s;

}  // namespace

// A leader that is partitioned only from ZooKeeper exits when its session
// expires, and another master leads.
SCENARIO(ZooKeeper, ALeaderThatCannotReachItStepsDown) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  c.framework().Launch("long", "sleep 60");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  c.Cut({old}, ZooKeepers(c));
  c.AwaitExit(old, io::kExitLostLeadership, 30s);
  MasterNode& next = c.AwaitLeaderOtherThan(old, 60s);
  c.AwaitRegistered(next, 90s);
  c.AwaitTask("long", "TASK_FINISHED", 120s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// A leader that was stalled has not asked its peers, so their silence says
// nothing. Only a stall that outlasts its session ends its term.
SCENARIO(ZooKeeper, AStallWithinTheSessionKeepsTheLeader) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 1});
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  const uint64_t epoch = leader.epoch();
  for (const io::Duration stall : {2s, 3s, 5s}) {
    leader.PauseFor(stall);
    world.RunFor(stall + 10s);
    EXPECT_NOW(leader.leads() && leader.epoch() == epoch);
  }
  c.AwaitService();
  // Without a peer to ask, it still gives up as soon as it wakes.
  leader.Pause();
  c.Cut({leader}, c.Others(leader));
  world.RunFor(2 * kSession);
  leader.Resume();
  c.AwaitExit(leader, io::kExitLostLeadership, 1ms);
}

// The machine that holds all masters is stalled. None takes the others for
// dead.
SCENARIO(Quorum, AStallOfAllMastersKeepsTheLeader) {
  Cluster c(world, AnyElection(world));
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  world.RunFor(10s);
  const uint64_t epoch = leader.epoch();
  for (MasterNode* master : c.masters()) master->PauseFor(4s);
  world.RunFor(15s);
  EXPECT_NOW(leader.leads() && leader.epoch() == epoch);
  c.AwaitService();
}

// S24. The session of a healthy, connected leader expires. It exits at once,
// and its successor completes its work.
SCENARIO(ZooKeeper, TheLeadersSessionExpires) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  c.Supervise();
  auto random = world.NewRandom(kScenarioStream);
  for (int turn = 0; turn < 3 && !world.failure(); ++turn) {
    MasterNode& old = c.AwaitLeader(60s);
    c.AwaitRegistered(old, 90s);
    const std::string task = absl::StrCat("task", turn);
    c.framework().Launch(task, "sleep 5");
    world.RunFor(random->Between(0s, 3s));
    const uint64_t epoch = old.epoch();
    EXPECT_NOW(c.zookeeper().ExpireSessionsOf(old) > 0);
    EXPECT_SOON(!old.leads() || old.epoch() > epoch, 15s);
    c.AwaitRegistered(90s);
    // The task may be lost if the launch was in flight.
    EXPECT_SOON(c.framework().Ended(task), 120s);
  }
}

// Sessions of an agent and of a framework expire: each finds the same leader
// again, and nothing else changes.
SCENARIO(ZooKeeper, AgentAndFrameworkSessionsExpire) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  c.framework().Launch("long", "sleep 30");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  for (sim::AgentNode* agent : c.agents()) {
    EXPECT_NOW(c.zookeeper().ExpireSessionsOf(*agent) > 0);
    world.RunFor(random->Between(0s, 5s));
  }
  EXPECT_NOW(c.zookeeper().ExpireSessionsOf(c.framework()) > 0);
  c.AwaitTask("long", "TASK_FINISHED", 120s);
  c.AwaitRegistered(leader, 90s);
  EXPECT_SOON(c.framework().subscribed(), 60s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// S25. ZooKeeper has no quorum for an hour. No master leads, tasks run to their
// end, and all updates are delivered afterwards.
SCENARIO(ZooKeeper, AnOutageOfAnHour) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 2, .network = DrawNetwork(world)});
  c.Supervise();
  c.AwaitRegistered(60s);
  c.framework().Launch("brief", "sleep 600");
  c.framework().Launch("long", "sleep 3700");
  c.AwaitTask("brief", "TASK_RUNNING", 30s);
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  c.zookeepers()[0]->LosePower();
  c.zookeepers()[1]->LosePower();
  EXPECT_SOON(c.Leader() == nullptr, 60s);
  world.RunFor(1h);
  EXPECT_NOW(c.Leader() == nullptr);
  EXPECT_NOW(!c.framework().Ended("brief"));
  c.zookeepers()[1]->Boot();
  c.AwaitRegistered(180s);
  c.AwaitTask("brief", "TASK_FINISHED", 120s);
  c.AwaitTask("long", "TASK_FINISHED", 300s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// S26. A master that ZooKeeper elects but that reaches no quorum of the log
// never acts. It gives up, and a master that reaches a quorum leads.
SCENARIO(ZooKeeper, ElectsAMasterThatTheLogDoesNot) {
  Cluster c(
      world,
      {.masters = 5, .quorum = 3, .agents = 2, .network = DrawNetwork(world)});
  c.Supervise();
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  // Two masters are partitioned from the other three.
  std::vector<MasterNode*> alone;
  for (MasterNode* master : c.masters()) {
    if (master == &old || alone.size() == 2) continue;
    alone.push_back(master);
    c.Cut({*master}, OtherMasters(c, *master));
  }
  const auto acts = [&] { return alone[0]->leads() || alone[1]->leads(); };
  old.Kill();
  EXPECT_SOON(acts() || (c.Leader() != nullptr && c.Registered(*c.Leader())),
              600s);
  EXPECT_NOW(!acts());
  c.framework().Launch("after", "sleep 1");
  c.AwaitTask("after", "TASK_FINISHED", 120s);
}

// Each standby in turn is cut off from the other masters, but not from
// ZooKeeper. It gives up its place in line, so a failover is as fast as usual.
SCENARIO(ZooKeeper, AStandbyWithoutAMajorityIsPassedOver) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 1});
  for (MasterNode* cut : c.masters()) {
    MasterNode& leader = c.AwaitLeader(60s);
    if (cut == &leader) continue;
    c.Cut({*cut}, OtherMasters(c, *cut));
    world.RunFor(15s);
    leader.Kill();
    leader.Restart();
    c.AwaitLeader(kSession + kFailOver);
    c.Heal();
    world.RunFor(15s);
  }
  c.AwaitService();
}

// ZooKeeper is repeatedly restored from a backup, so sequence numbers are
// reused by other candidates. Exactly one master leads in the end.
SCENARIO(ZooKeeper, IsRestoredFromABackup) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  c.Supervise();
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(c.AwaitLeader(60s), 60s);
  for (int turn = 0; turn < 4 && !world.failure(); ++turn) {
    const sim::Ensemble::Backup backup = c.zookeeper().BackUp();
    for (int i = 0; i < 3; ++i) {
      MasterNode& gone = *c.masters()[random->Below(3)];
      gone.Kill();
      world.RunFor(random->Between(0s, 15s));
    }
    c.zookeeper().RollBack(backup);
    world.RunFor(random->Between(0s, 15s));
    c.AwaitRegistered(180s);
  }
  c.AwaitService();
}

// The candidates' sequence numbers overflow and become negative. The leader
// notices that another candidate has a lower one, and the cluster recovers.
SCENARIO(ZooKeeper, SequenceNumbersOverflow) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  c.Supervise();
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(c.AwaitLeader(60s), 60s);
  c.zookeeper().SetSequence(c.zookeeper_path(), 2147483646);
  for (int turn = 0; turn < 4 && !world.failure(); ++turn) {
    c.masters()[random->Below(3)]->Kill();
    world.RunFor(random->Between(5s, 30s));
  }
  EXPECT_NOW(world.faults().of(sim::Fault::kSequenceOverflow) > 0);
  c.AwaitRegistered(180s);
  c.AwaitService();
}

// ZooKeeper denies writes to the election path. A master that has a znode keeps
// leading, and the others retry until writes are allowed.
SCENARIO(ZooKeeper, DeniesWriting) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  c.Supervise();
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  c.zookeeper().Restrict(c.zookeeper_path(), "other:secret");
  world.RunFor(60s);
  EXPECT_NOW(leader.leads());
  for (MasterNode* master : c.masters()) master->Kill();
  EXPECT_SOON(world.faults().of(sim::Fault::kAccessDenied) > 0, 30s);
  world.RunFor(120s);
  EXPECT_NOW(c.Leader() == nullptr);
  c.zookeeper().Restrict(c.zookeeper_path(), "");
  c.AwaitRegistered(180s);
  c.AwaitService();
}

// An extra master, which has no vote in the log, is first in line when the
// leader dies. It cannot lead and does not block the masters that can.
SCENARIO(ZooKeeper, AMasterWithoutAVoteIsPassedOver) {
  Cluster c(world, {.masters = 5,
                    .spares = 1,
                    .quorum = 3,
                    .agents = 1,
                    .network = DrawNetwork(world)});
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  REQUIRE_NOW(old.leads());
  std::vector<MasterNode*> others;
  for (MasterNode* master : c.masters()) {
    if (master != &old) others.push_back(master);
  }
  MasterNode& extra = c.AddMaster(3);
  for (MasterNode* master : others) {
    master->Kill();
    world.RunFor(1s);
    master->Restart();
    world.RunFor(15s);
  }
  EXPECT_NOW(old.leads());
  old.Kill();
  MasterNode& next = c.AwaitLeaderOtherThan(old, kSession + kFailOver);
  EXPECT_SAFE(!extra.leads());
  EXPECT_NOW(extra.running());
  c.AwaitRegistered(next, 90s);
  c.AwaitService();
}

// A leader that is shut down withdraws from ZooKeeper, so its successor leads
// before the session would have expired.
SCENARIO(ZooKeeper, ALeaderThatStopsIsSucceededAtOnce) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  MasterNode& old = c.AwaitLeader(60s);
  c.AwaitRegistered(old, 60s);
  world.RunFor(10s);
  old.process()->Run([&] { old.process()->Exit(io::kExitOk, "shut down"); });
  c.AwaitLeaderOtherThan(old, kFailOver);
  c.AwaitService();
}

// A standby removes the znode of a killed leader, unless its flag forbids that.
SCENARIO(ZooKeeper, AKilledLeaderIsSucceededAtOnce) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 1});
  c.AwaitRegistered(60s);
  world.RunFor(1s);
  MasterNode& first = c.AwaitLeader(60s);
  first.Kill();
  c.AwaitLeaderOtherThan(first, 300ms);
  for (MasterNode* master : c.masters()) {
    master->Kill();
    master->ChangeFlags([](auto& flags) { flags.zk_fast_failover = false; });
    master->Restart();
  }
  MasterNode& second = c.AwaitLeader(kSession + kFailOver);
  world.RunFor(kSession);
  second.Kill();
  world.RunFor(5s);
  EXPECT_NOW(c.Leader() == nullptr);
  c.AwaitService();
}

// A standby takes the leader for dead when a firewall begins to reject it. That
// happens once, because it never connects again.
SCENARIO(ZooKeeper, ARejectingFirewallCostsOneElection) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 1});
  c.Supervise();
  c.AwaitRegistered(60s);
  world.RunFor(1s);
  MasterNode& old = c.AwaitLeader(60s);
  const sim::Host& standby = OtherMasters(c, old)[world.seed() % 2];
  c.network().Reject(standby.ip(), old.ip());
  // The checkers accept a deposed leader only after such trouble.
  c.zookeeper().BreakConnectionsOf(old);
  const uint64_t epoch = c.AwaitLeaderOtherThan(old, 5s).epoch();
  world.RunFor(5min);
  EXPECT_NOW(c.AwaitLeader(1s).epoch() == epoch);
  c.AwaitService();
}

// The first znode goes after each number of events of a launch, and once more
// during the election that follows. The checkers of the log, the registry and
// the tasks watch every step.
SCENARIO(ZooKeeper, ALiveLeaderLosesItsZnodeAtEveryStep) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 1, .standby = true});
  c.Supervise();
  const auto remove_after = [&](int events) {
    world.RunUntil([&] { return events-- <= 0; }, 1min);
    const std::string path = c.zookeeper_path();
    c.zookeeper().Remove(path + "/" + c.zookeeper().List(path).at(0));
  };
  for (int step = 0; step < 150 && !world.failure(); ++step) {
    c.AwaitRegistered(90s);
    c.framework().Launch(absl::StrCat("task", step), "sleep 1");
    remove_after(step % 50);
    remove_after(step);
    world.RunFor(2s);
  }
  c.AwaitService();
}

// An agent that reaches the leader but not ZooKeeper detects no leader once its
// session expires. It stays with its current master: tasks keep running and new
// ones start.
SCENARIO(ZooKeeper, AnAgentThatCannotReachItKeepsItsTasks) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  c.framework().Launch("long", "sleep 60");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const uint64_t expired = c.zookeeper().expired_sessions();
  c.Cut({*c.agents().front()}, ZooKeepers(c));
  EXPECT_SOON(c.zookeeper().expired_sessions() > expired, 2 * kSession);
  world.RunFor(random->Between(1s, 30s));
  EXPECT_NOW(c.Registered(leader));
  c.framework().Launch("meanwhile", "sleep 1");
  c.AwaitTask("meanwhile", "TASK_FINISHED", 30s);
  EXPECT_NOW(c.Registered(leader));
  c.Heal();
  c.AwaitTask("long", "TASK_FINISHED", 120s);
  c.AwaitRegistered(leader, 90s);
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// The only other master restarts without ZooKeeper, and so knows no peer. The
// leader keeps its link to that master when the old session expires.
SCENARIO(ZooKeeper, AFollowerWithoutItKeepsTheLeadersMajority) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 1});
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  std::vector<MasterNode*> standbys = c.masters();
  std::erase(standbys, &leader);
  c.Cut({*standbys[0]}, ZooKeepers(c));
  standbys[0]->Kill();
  standbys[0]->Restart();
  world.RunFor(3 * kSession);
  standbys[1]->PowerOff();
  EXPECT_THROUGHOUT(leader.leads(), 1min);
}

// A standby loses its session and campaigns again without any other effect. It
// leads when its turn comes.
SCENARIO(ZooKeeper, AStandbyThatLosesItsSessionCampaignsAgain) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  const uint64_t epoch = leader.epoch();
  std::vector<MasterNode*> standbys;
  for (MasterNode* master : c.masters()) {
    if (master != &leader) standbys.push_back(master);
  }
  const sim::Process* process = standbys[0]->process();
  EXPECT_NOW(c.zookeeper().ExpireSessionsOf(*standbys[0]) > 0);
  world.RunFor(30s);
  EXPECT_NOW(leader.leads() && leader.epoch() == epoch);
  EXPECT_NOW(standbys[0]->running() && standbys[0]->process() == process);
  EXPECT_NOW(c.Registered(leader));
  // The other standby is now behind it in line.
  standbys[1]->Kill();
  world.RunFor(1s);
  standbys[1]->Restart();
  world.RunFor(15s);
  leader.Kill();
  EXPECT_NOW(&c.AwaitLeaderOtherThan(leader, kSession + kFailOver) ==
             standbys[0]);
  c.AwaitService();
}

}  // namespace quorate::scenarios
