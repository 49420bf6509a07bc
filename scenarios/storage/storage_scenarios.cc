// Reservations, persistent volumes and draining. The checkers of
// sim/checkers/storage run in all of these.

#include "core/resources/resources.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/swarms/storage/storage_cluster.h"
#include "sim/swarms/storage/storage_swarm.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

using mesos::v1::TaskStatus;
using sim::AgentNode;
using sim::StorageCluster;
using Disk = sim::StatefulNode::Disk;
using Volume = sim::StatefulNode::Volume;

const Registration storage_swarm({"Swarm.Storage", nullptr,
                                  sim::DrawStoragePlan, sim::RunStorageSwarm});

Disk AnyDisk(sim::World& world) {
  return static_cast<Disk>(world.NewRandom("disk")->Below(3));
}

// Negative while the agent does not run.
double Reserved(AgentNode& agent, const std::string& role, const char* name) {
  if (agent.role() == nullptr) return -1;
  return agent.role()->total().Reserved()[role].Scalar(name);
}

// A later task finds the data after the agent and all masters have restarted.
SCENARIO(Volumes, SurviveRestartsOfAgentAndMasters) {
  StorageCluster s(world, AnyElection(world));
  Volume& volume = s.db().Want("v", s.agent(0), AnyDisk(world));
  volume.job = "touch data/file";
  EXPECT_SOON(volume.finished_jobs > 0, 120s);
  s.agent(0).Kill();
  for (sim::MasterNode* master : s.cluster().masters()) master->Kill();
  s.cluster().EndDisturbances();
  volume.job = "test -e data/file";
  EXPECT_SOON(volume.job.empty(), 300s);
  s.AwaitSettled();
}

// A volume that is reported as created survives a power loss at that instant.
SCENARIO(Volumes, AreDurableWhenReported) {
  StorageCluster s(world, AnyElection(world));
  const Volume& volume = s.db().Want("v", s.agent(0), AnyDisk(world));
  EXPECT_SOON(volume.created.has_value(), 120s);
  s.agent(0).LosePower();
  s.cluster().EndDisturbances();
  s.AwaitSettled();
}

// The agent loses power at any disk call of RESERVE and CREATE, and again of
// DESTROY. Master and agent agree afterwards, and the old data is gone.
SCENARIO(Volumes, AnAgentCrashesDuringOperations) {
  StorageCluster s(world, AnyElection(world));
  s.cluster().Supervise();
  auto random = world.NewRandom(kScenarioStream);
  const Disk disk = AnyDisk(world);
  s.agent(0).DieAtDiskCall(1 + random->Below(30), /*power=*/true);
  Volume& first = s.db().Want("first", s.agent(0), disk);
  EXPECT_SOON(first.created.has_value(), 300s);
  s.agent(0).DieAtDiskCall(1 + random->Below(20), /*power=*/true);
  first.wanted = false;
  const Volume& second = s.logs().Want("second", s.agent(0), disk);
  EXPECT_SOON(second.created.has_value(), 300s);
  s.AwaitSettled();
  EXPECT_NOW(Reserved(s.agent(0), "db", "disk") <= 0);
}

// The link breaks while operations are in flight. The agent's checkpoint
// decides which of them took effect.
SCENARIO(Volumes, APartitionDuringOperationsHeals) {
  StorageCluster s(world, AnyElection(world));
  const Volume& volume = s.db().Want("v", s.agent(0), AnyDisk(world));
  EXPECT_SOON(volume.last_attempt.has_value(), 120s);
  auto random = world.NewRandom(kScenarioStream);
  world.RunFor(random->Between(0ms, 20ms));
  s.cluster().Cut({s.agent(0)}, s.cluster().Others(s.agent(0)));
  world.RunFor(random->Between(1s, 200s));
  s.cluster().Heal();
  s.AwaitSettled();
}

// Of two tasks that name one volume, the master refuses the second.
SCENARIO(Volumes, GoToOneTaskAtATime) {
  StorageCluster s(world, AnyElection(world));
  Volume& volume = s.db().Want("v", s.agent(0), AnyDisk(world));
  volume.job = "sleep 10";
  volume.greedy = true;
  EXPECT_SOON(volume.finished_jobs > 0, 120s);
  EXPECT_NOW(volume.Find(mesos::v1::TASK_ERROR) != nullptr);
  s.AwaitSettled();
}

// Growing and shrinking keep the data and return the freed space.
SCENARIO(Volumes, KeepTheirDataWhenResized) {
  StorageCluster s(world, AnyElection(world));
  Volume& volume = s.db().Want("v", s.agent(0), Disk::kPath);
  EXPECT_SOON(volume.created.has_value(), 120s);
  for (const double megabytes : {250.0, 40.0}) {
    volume.megabytes = megabytes;
    EXPECT_SOON(Reserved(s.agent(0), "db", "disk") == megabytes, 120s);
  }
  s.AwaitSettled();
}

// A new leader learns an operator's reservation from the agent.
SCENARIO(Volumes, AReservationOutlivesItsLeader) {
  StorageCluster s(world, AnyElection(world));
  s.operator_client().ReserveCpus(s.agent(0), 1);
  EXPECT_SOON(Reserved(s.agent(0), "ops", "cpus") >= 1, 60s);
  s.cluster().AwaitLeader(60s).Kill();
  s.cluster().EndDisturbances();
  s.cluster().AwaitRegistered(180s);
  s.AwaitSettled();
  EXPECT_NOW(Reserved(s.agent(0), "ops", "cpus") >= 1);
}

// A reservation that is reported as made survives a power loss at that instant.
SCENARIO(Operations, AReservationIsDurableWhenReported) {
  StorageCluster s(world, AnyElection(world));
  const auto answer = s.operator_client().ReserveCpus(s.agent(0), 1);
  EXPECT_SOON(*answer == 202, 60s);
  s.agent(0).LosePower();
  s.cluster().EndDisturbances();
  s.AwaitSettled();
}

// The framework is away when its operations finish, and then the leader dies.
// It gets their statuses without asking.
SCENARIO(Operations, FeedbackWaitsForTheFramework) {
  StorageCluster s(world, AnyElection(world));
  s.db().Want("v", s.agent(0), AnyDisk(world));
  EXPECT_SOON(Reserved(s.agent(0), "db", "disk") > 0, 120s);
  s.db().Kill();
  world.RunFor(30s);
  s.cluster().AwaitLeader(60s).Kill();
  s.cluster().EndDisturbances();
  s.AwaitSettled();
}

// The leader dies with the operations on their way. Reconciliation gives each
// of them an outcome that is true.
SCENARIO(Operations, AreReconciledAfterAFailover) {
  StorageCluster s(world, AnyElection(world));
  s.db().reconciles = true;
  const Volume& volume = s.db().Want("v", s.agent(0), AnyDisk(world));
  EXPECT_SOON(volume.last_attempt.has_value(), 120s);
  world.RunFor(world.NewRandom(kScenarioStream)->Between(0ms, 5ms));
  s.cluster().AwaitLeader(60s).LosePower();
  s.cluster().EndDisturbances();
  s.AwaitSettled();
}

// A task that ignores SIGTERM and asks for an hour of grace.
Volume& StubbornService(StorageCluster& s) {
  Volume& volume = s.db().Want("v", s.agent(0));
  volume.job = "trap '' TERM; sleep 100000";
  volume.grace_period = 1h;
  return volume;
}

// max_grace_period overrides the kill policy. The agent gets no task until it
// is reactivated, and keeps its volume.
SCENARIO(Draining, KillsTasksAndStopsOffers) {
  StorageCluster s(world, AnyElection(world));
  Volume& volume = StubbornService(s);
  EXPECT_SOON(volume.Find(mesos::v1::TASK_RUNNING) != nullptr, 120s);
  s.operator_client().Drain(s.agent(0), 20s);
  world.RunFor(15s);
  EXPECT_NOW(volume.Find(mesos::v1::TASK_KILLED) == nullptr);
  EXPECT_SOON(s.DrainState(s.agent(0)) == mesos::v1::DRAINED, 120s);
  const TaskStatus* killed = volume.Find(mesos::v1::TASK_KILLED);
  REQUIRE_NOW(killed != nullptr);
  EXPECT_NOW(killed->reason() == TaskStatus::REASON_AGENT_DRAINING);
  volume.job = "test -e data";
  world.RunFor(60s);
  EXPECT_NOW(volume.finished_jobs == 0);
  s.operator_client().Reactivate(s.agent(0));
  EXPECT_SOON(volume.finished_jobs > 0, 120s);
  s.AwaitSettled();
}

void UseExecutorProcesses(AgentNode& agent) {
  agent.ChangeFlags([](auto& flags) { flags.executor_processes = true; });
  agent.Kill();
  agent.Restart();
}

// The executor is the newest process on the agent's host.
void FreezeExecutor(AgentNode& agent) { agent.processes().back()->Pause(); }

// The agent destroys an executor that does not act on the drain's kill.
SCENARIO(Draining, EndsDespiteAFrozenExecutor) {
  StorageCluster s(world, AnyElection(world));
  UseExecutorProcesses(s.agent(0));
  const Volume& volume = StubbornService(s);
  EXPECT_SOON(volume.Find(mesos::v1::TASK_RUNNING) != nullptr, 120s);
  FreezeExecutor(s.agent(0));
  s.operator_client().Drain(s.agent(0), 2s);
  EXPECT_SOON(s.DrainState(s.agent(0)) == mesos::v1::DRAINED, 12s);
  const TaskStatus* killed = volume.Find(mesos::v1::TASK_KILLED);
  REQUIRE_NOW(killed != nullptr);
  EXPECT_NOW(killed->reason() == TaskStatus::REASON_AGENT_DRAINING);
  EXPECT_NOW(killed->source() == TaskStatus::SOURCE_AGENT);
  EXPECT_NOW(s.agent(0).containers().Running().empty());
}

// The same holds for a framework's kill.
SCENARIO(Killing, EndsDespiteAFrozenExecutor) {
  sim::Cluster c(world, AnyElection(world));
  for (AgentNode* agent : c.agents()) UseExecutorProcesses(*agent);
  c.AwaitRegistered(60s);
  c.framework().Launch("t", "sleep 9999");
  c.AwaitTask("t", "TASK_RUNNING", 60s);
  FreezeExecutor(*c.agents()[0]);
  c.framework().KillTask("t");
  c.AwaitTask("t", "TASK_KILLED", 15s);
  EXPECT_NOW(c.agents()[0]->containers().Running().empty());
}

// A drain continues after the agent and the leader have restarted.
SCENARIO(Draining, SurvivesRestartsOfAgentAndLeader) {
  StorageCluster s(world, AnyElection(world));
  const Volume& volume = StubbornService(s);
  EXPECT_SOON(volume.Find(mesos::v1::TASK_RUNNING) != nullptr, 120s);
  s.operator_client().Drain(s.agent(0), 30s);
  EXPECT_SOON(s.DrainState(s.agent(0)) == mesos::v1::DRAINING, 60s);
  world.RunFor(world.NewRandom(kScenarioStream)->Between(0ms, 20ms));
  s.agent(0).Kill();
  s.cluster().AwaitLeader(60s).Kill();
  s.cluster().EndDisturbances();
  EXPECT_SOON(s.DrainState(s.agent(0)) == mesos::v1::DRAINED, 300s);
  s.AwaitSettled();
}

}  // namespace
}  // namespace quorate::scenarios
