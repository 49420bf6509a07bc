// Operators change the flags of agents, the whitelist and DNS records while the
// cluster runs.

#include <memory>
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

constexpr char kWhitelist[] = "/whitelist";

class WhitelistEditor final : public sim::Program {
 public:
  WhitelistEditor(io::Environment& environment, const std::string& text) {
    const absl::Status written =
        environment.disk().WriteFileDurably(kWhitelist, text);
    environment.Exit(written.ok() ? io::kExitOk : io::kExitFailure,
                     written.message());
  }
};

void WriteWhitelist(Cluster& c, const std::string& text) {
  for (MasterNode* master : c.masters()) {
    if (!master->up()) continue;
    master->Start("editor", [text](io::Environment& environment) {
      return std::make_unique<WhitelistEditor>(environment, text);
    });
  }
}

// Restarts the masters and the agents with names for the masters, none of which
// has resolved at the start.
void UseNames(Cluster& c) {
  std::vector<election::NamedMaster> names;
  for (const MasterNode* master : c.masters()) {
    names.push_back({master->name(), sim::kMasterPort});
  }
  for (MasterNode* master : c.masters()) {
    master->Kill();
    master->ChangeFlags([&](master::MasterOptions& flags) {
      flags.masters = {master->address()};
      flags.master_names = names;
    });
    master->Restart();
  }
  for (AgentNode* agent : c.agents()) {
    agent->Kill();
    agent->ChangeFlags([&](agent::AgentOptions& flags) {
      flags.master.masters.clear();
      flags.master.names = names;
    });
    agent->Restart();
  }
}

}  // namespace

// The agent may die at any disk call while it stores its new description, and
// the leader may change meanwhile.
SCENARIO(Configuration, AnAgentThatGrowsKeepsItsTask) {
  auto random = world.NewRandom(kScenarioStream);
  Cluster c(world, AnyElection(world));
  c.Supervise();
  c.AwaitRegistered(60s);
  c.framework().Launch("kept", "sleep 1000000");
  c.AwaitTask("kept", "TASK_RUNNING", 60s);
  AgentNode& agent = *c.agents().front();
  const std::string id = agent.id();
  agent.Kill();
  agent.ChangeFlags([](agent::AgentOptions& flags) {
    flags.additive_reconfiguration = true;
    flags.resources += ";cpus:1;licenses:2";
    flags.attributes += ";added:yes";
  });
  agent.Restart();
  const uint64_t disk_call = 1 + random->Below(60);
  if (random->Below(2) == 0) agent.DieAtDiskCall(disk_call, false);
  if (random->Below(2) == 0) c.AwaitLeader(60s).Kill();
  c.AwaitService();

  // From now on the larger agent is the one that must not change.
  agent.Kill();
  agent.ChangeFlags([](agent::AgentOptions& flags) {
    flags.additive_reconfiguration = false;
  });
  agent.Restart();
  c.AwaitService();
  c.AwaitSettled();
  EXPECT_NOW(agent.id() == id);
  EXPECT_NOW(!c.framework().Ended("kept"));
}

// Records appear one by one, and the first has a wrong address for a while.
SCENARIO(Configuration, MastersAreFoundWhenTheirNamesResolve) {
  Cluster c(
      world,
      {.agents = 1, .builtin_election = true, .network = DrawNetwork(world)});
  UseNames(c);
  c.Supervise();
  const std::vector<MasterNode*>& masters = c.masters();
  for (const MasterNode* master : masters) {
    c.network().SetName(master->name(), "10.99.0.1");
    world.RunFor(10s);
  }
  EXPECT_NOW(c.Leader() == nullptr);
  for (const MasterNode* master : masters) {
    c.network().SetName(master->name(), master->ip());
  }
  c.AwaitService();

  // A master is retired with its record, and the others restart without it.
  MasterNode& retired = c.AwaitLeader(60s);
  c.network().SetName(retired.name(), "");
  c.Cut({retired}, c.Others(retired));
  UseNames(c);
  c.AwaitRegistered(c.AwaitLeaderOtherThan(retired, 60s), 180s);
  c.Heal();
  c.AwaitService();
  c.AwaitSettled();
}

// A leader that cannot read the whitelist offers nothing, and so does its
// successor while the agent is not listed.
SCENARIO(Configuration, OnlyWhitelistedAgentsAreOffered) {
  Cluster c(world, AnyElection(world));
  for (MasterNode* master : c.masters()) {
    master->Kill();
    master->ChangeFlags(
        [](master::MasterOptions& flags) { flags.whitelist = kWhitelist; });
    master->Restart();
  }
  AgentNode& agent = *c.agents().front();
  agent.Kill();
  agent.ChangeFlags([](agent::AgentOptions& flags) { flags.hostname = "a1"; });
  agent.Restart();
  c.Supervise();
  c.AwaitRegistered(120s);
  c.framework().Launch("t", "sleep 1000000");
  world.RunFor(15s);
  WriteWhitelist(c, "a2\n");
  c.AwaitLeader(60s).Kill();
  c.AwaitRegistered(180s);
  world.RunFor(15s);
  EXPECT_NOW(c.framework().States("t").empty());
  WriteWhitelist(c, "a2\r\nA1 # back in service\r\n");
  c.AwaitTask("t", "TASK_RUNNING", 60s);
  c.AwaitSettled();
}

}  // namespace quorate::scenarios
