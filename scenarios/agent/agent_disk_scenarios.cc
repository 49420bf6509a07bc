// Agents whose disks are not what they were: emptied, restored from a backup,
// copied to another machine; and disks that are all full at once.

#include <string>

#include "absl/strings/str_cat.h"
#include "core/registry/registrar.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"
#include "sim/cluster/agent_disks.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::Cluster;
using sim::Fault;

// Down with its machine, or alone.
void Stop(AgentNode& agent, bool with_its_machine) {
  if (with_its_machine) {
    agent.LosePower();
  } else {
    agent.Kill();
  }
}

void LaunchForEver(Cluster& c, const std::string& task) {
  c.framework().Launch(task, "sleep 1000000");
  c.AwaitTask(task, "TASK_RUNNING", 60s);
}

// Every agent is called alike, as copies of one machine are. Nothing has
// happened yet.
void CallAlike(Cluster& c) {
  for (AgentNode* agent : c.agents()) {
    agent->process()->Terminate();
    agent->ChangeFlags(
        [](agent::AgentOptions& flags) { flags.hostname = "machine"; });
    agent->Restart();
  }
}

}  // namespace

// An agent that finds its --work_dir empty is a new one. What the old one ran
// is over, and its framework hears so at once, whoever leads by then.
SCENARIO(AgentDisk, AnEmptyOneMakesANewAgent) {
  auto random = world.NewRandom("story");
  Cluster c(world, AnyElection(world));
  c.Supervise();
  c.AwaitRegistered(60s);
  LaunchForEver(c, "old");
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

// An agent whose disk is restored from a backup keeps its id, and the task that
// still runs. Of what was launched since it knows nothing: that ends, and its
// framework hears so. What had ended it may report once more.
SCENARIO(AgentDisk, AnOlderCopyForgetsWhatWasLaunchedSince) {
  auto random = world.NewRandom("story");
  Cluster c(world, AnyElection(world));
  c.AwaitRegistered(60s);
  LaunchForEver(c, "kept");
  c.framework().Launch("ended", "sleep 5");
  c.AwaitTask("ended", "TASK_RUNNING", 60s);
  AgentNode& agent = *c.agents().front();
  const std::string id = agent.id();
  REQUIRE_NOW(!id.empty());
  const auto backup = sim::FileSystem::Copy(*agent.files().root());
  c.AwaitTask("ended", "TASK_FINISHED", 60s);
  LaunchForEver(c, "later");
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

// A machine is copied, and the copy started beside it, perhaps when a new
// leader has yet to hear of the original. The copy is an agent of its own, and
// the original's task goes on.
SCENARIO(AgentDisk, ACopyOfAMachineHarmsNobody) {
  auto random = world.NewRandom("story");
  sim::ClusterOptions options = AnyElection(world);
  options.agents = 2;
  Cluster c(world, options);
  CallAlike(c);
  c.AwaitRegistered(60s);
  LaunchForEver(c, "steady");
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
      // It may have led before, and ended when another one was elected.
      master->Restart();
    }
    sim::MasterNode& leader = c.AwaitLeader(60s);
    leader.Kill();
    c.AwaitLeaderOtherThan(leader, 60s);
  }
  copy.Restart();
  // Perhaps before anybody has heard of it.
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

// All disks are full in the same minute. When there is space again everything
// serves, and what was acknowledged before is there.
SCENARIO(FullDisk, OfEverybodyAtOnce) {
  auto random = world.NewRandom("story");
  Cluster c(world, AnyElection(world));
  c.Supervise();
  c.AwaitRegistered(60s);
  LaunchForEver(c, "steady");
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
  EXPECT_NOW(world.faults().of(Fault::kDiskFull) > 1);
  EXPECT_NOW(Undisturbed(c.framework().States("steady")));
  EXPECT_NOW(c.Leader() != nullptr);
  EXPECT_NOW(c.Leader()->role()->registry().quotas().count("eng") == 1);
}

}  // namespace quorate::scenarios
