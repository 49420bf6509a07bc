// Agent disks that are wiped, restored from a backup or cloned, and all disks
// of a cluster being full at once.

#include <string>

#include "absl/strings/str_cat.h"
#include "core/coordination/registry/registrar.h"
#include "core/master/state/cluster.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"
#include "sim/cluster/agent_disks.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::Cluster;
using sim::Fault;

// Kills the agent, or cuts the power of its machine.
void Stop(AgentNode& agent, bool with_its_machine) {
  if (with_its_machine) {
    agent.LosePower();
  } else {
    agent.Kill();
  }
}

void LaunchEndlessTask(Cluster& c, const std::string& task) {
  c.framework().Launch(task, "sleep 1000000");
  c.AwaitTask(task, "TASK_RUNNING", 60s);
}

// Gives all agents the same host name, as clones of a machine have. Call it at
// the start of the scenario.
void UseOneHostname(Cluster& c) {
  for (AgentNode* agent : c.agents()) {
    agent->process()->Terminate();
    agent->ChangeFlags(
        [](agent::AgentOptions& flags) { flags.hostname = "machine"; });
    agent->Restart();
  }
}

}  // namespace

// An agent with an empty --work_dir registers as a new agent. The old agent's
// tasks are reported as ended at once, whichever master leads by then.
SCENARIO(AgentDisk, AWipedDiskMakesANewAgent) {
  auto random = world.NewRandom(kScenarioStream);
  Cluster c(world, AnyElection(world));
  c.Supervise();
  c.AwaitRegistered(60s);
  LaunchEndlessTask(c, "old");
  AgentNode& agent = *c.agents().front();
  const std::string id = agent.id();
  Stop(agent, random->Below(2) == 0);
  WipeDisk(c, agent);
  if (random->Below(2) == 0) c.AwaitLeader(60s).Kill();
  agent.Restart();
  EXPECT_SOON(agent.id() != id, 120s);
  EXPECT_SOON(c.framework().Ended("old"), 60s);
  c.AwaitService();
  c.AwaitSettled();
}

// An agent whose disk is restored from a backup keeps its id and the task that
// still runs. Tasks launched after the backup end, and their framework is
// notified. Tasks that had ended may be reported again.
SCENARIO(AgentDisk, ARestoredBackupLosesLaterTasks) {
  auto random = world.NewRandom(kScenarioStream);
  Cluster c(world, AnyElection(world));
  c.AwaitRegistered(60s);
  LaunchEndlessTask(c, "kept");
  c.framework().Launch("ended", "sleep 5");
  c.AwaitTask("ended", "TASK_RUNNING", 60s);
  AgentNode& agent = *c.agents().front();
  const std::string id = agent.id();
  REQUIRE_NOW(!id.empty());
  const auto backup = sim::FileSystem::Copy(*agent.files().root());
  c.AwaitTask("ended", "TASK_FINISHED", 60s);
  LaunchEndlessTask(c, "later");
  const bool power = random->Below(2) == 0;
  Stop(agent, power);
  RestoreDisk(c, agent, backup);
  agent.Restart();
  EXPECT_SOON(c.framework().Ended("later"), 120s);
  c.AwaitService();
  c.AwaitSettled();
  EXPECT_SAFE(agent.id() == id);
  EXPECT_NOW(c.framework().Ended("kept") == power);
  EXPECT_NOW(c.framework().Ended("ended"));
}

// A clone of an agent's machine starts beside the original, perhaps before the
// original has reregistered with a new leader. The clone becomes a separate
// agent, and the original's task keeps running.
SCENARIO(AgentDisk, ACloneDoesNotDisturbTheOriginal) {
  auto random = world.NewRandom(kScenarioStream);
  sim::ClusterOptions options = AnyElection(world);
  options.agents = 2;
  Cluster c(world, options);
  UseOneHostname(c);
  c.AwaitRegistered(60s);
  LaunchEndlessTask(c, "steady");
  AgentNode* const found = c.AgentWithId(c.framework().AgentOf("steady"));
  EXPECT_NOW(found != nullptr);
  AgentNode& original = *found;
  const bool first = &original == c.agents().front();
  AgentNode& copy = first ? *c.agents().back() : *c.agents().front();
  const std::string id = original.id();
  copy.LosePower();
  CloneDisk(c, original, copy);
  if (random->Below(2) == 0) {
    for (sim::MasterNode* master : c.masters()) {
      c.Cut({original}, {*master});
      // This master may have led before, and exited when another was elected.
      master->Restart();
    }
    sim::MasterNode& leader = c.AwaitLeader(60s);
    leader.Kill();
    c.AwaitLeaderOtherThan(leader, 60s);
  }
  copy.Restart();
  // The clone may start before the original has reregistered.
  world.RunFor(random->Between(0s, 3s));
  copy.Kill();
  copy.Restart();
  EXPECT_SOON(copy.role() != nullptr && copy.role()->registered(), 120s);
  c.Heal();
  c.AwaitRegistered(180s);
  EXPECT_NOW(original.id() == id && copy.id() != id);
  EXPECT_NOW(Undisturbed(c.framework().States("steady")));
  c.AwaitSettled();
}

// A task fills its agent's disk. The agent stays in service through a failover
// and its own restart, is not offered, names the task, and obeys its kill.
SCENARIO(FullDisk, AnAgentNamesTheTaskAndObeysKills) {
  Cluster c(world, AnyElection(world));
  c.AwaitRegistered(60s);
  AgentNode& agent = *c.agents().front();
  LaunchEndlessTask(c, "steady");
  LaunchEndlessTask(c, "other");
  agent.files().capacity = 4 << 20;
  c.framework().Launch("hog", "fill 5 big; sleep 1000000");
  const auto is_named = [&] {
    if (c.Leader() == nullptr) return false;
    const master::Agent* known =
        c.Leader()->role()->cluster().FindAgent(agent.id());
    return known != nullptr && known->full_disk &&
           known->full_disk->task_id() == "hog";
  };
  EXPECT_SOON(is_named(), 30s);
  world.RunFor(1s);
  c.framework().Launch("waiting", "true");
  world.RunFor(30s);
  EXPECT_NOW(c.framework().States("waiting").empty());
  sim::MasterNode& old = c.AwaitLeader(60s);
  old.Kill();
  c.AwaitLeaderOtherThan(old, 60s);
  EXPECT_SOON(is_named(), 60s);
  agent.Kill();
  agent.Restart();
  c.framework().KillTask("other");
  c.AwaitTask("other", "TASK_KILLED", 120s);
  c.framework().KillTask("hog");
  c.AwaitTask("hog", "TASK_KILLED", 60s);
  EXPECT_SOON(!is_named(), 15s);
  c.AwaitService();
  EXPECT_NOW(Undisturbed(c.framework().States("steady")));
}

SCENARIO(FullDisk, TheOutputOfAnEndedTaskOutlastsItsFiles) {
  Cluster c(world, AnyElection(world));
  c.AwaitRegistered(60s);
  AgentNode& agent = *c.agents().front();
  agent.ChangeFlags([](agent::AgentOptions& flags) { flags.gc_delay = 24h; });
  agent.Kill();
  agent.Restart();
  c.AwaitService();
  std::string sandbox;
  auto& on_command = agent.containers().on_command;
  const auto next = on_command;
  on_command = [&](const io::ContainerSpec& spec) {
    if (next) next(spec);
    sandbox = spec.directory;
  };
  agent.files().capacity = 4 << 20;
  c.framework().Launch("hog", "echo why; fill 5 big; sleep 30");
  world.RunFor(2min);
  on_command = next;
  EXPECT_NOW(!agent.files().Find(sandbox + "/big", true).ok());
  const auto output = agent.files().Find(sandbox + "/stdout", true);
  EXPECT_NOW(output.ok() &&
             (*output)->content.find("why") != std::string::npos);
}

// All disks fill up within one minute. Once there is space again, the cluster
// recovers and has lost nothing that was acknowledged.
SCENARIO(FullDisk, TheClusterRecoversAfterAllDisksWereFull) {
  auto random = world.NewRandom(kScenarioStream);
  Cluster c(world, AnyElection(world));
  c.Supervise();
  c.AwaitRegistered(60s);
  LaunchEndlessTask(c, "steady");
  const auto set = c.console().SetQuota("eng", {.limit = 2});
  EXPECT_SOON(set->status == 200, 30s);
  const auto set_full = [&c](bool full) {
    for (const auto& [ip, host] : c.network().hosts()) {
      host->files().SetFull(full);
    }
  };
  set_full(true);
  for (int i = 0; i < 10; ++i) {
    c.framework().Launch(absl::StrCat("during", i), "sleep 1");
    world.RunFor(random->Between(1s, 10s));
  }
  set_full(false);
  c.AwaitService();
  c.AwaitSettled();
  // An agent that sees the shortage refuses the launch before a write fails.
  EXPECT_NOW(world.faults().of(Fault::kDiskFull) > 1 ||
             c.framework().Reached("during0", "TASK_DROPPED"));
  EXPECT_NOW(Undisturbed(c.framework().States("steady")));
  EXPECT_NOW(c.Leader() != nullptr);
  EXPECT_NOW(c.Leader()->role()->registry().quotas().count("eng") == 1);
}

}  // namespace quorate::scenarios
