// Where instances go, by default and under constraints.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

// The numbers of instances of /web on the agents that have any, ascending.
std::vector<int> InstancesPerAgent(MarathonCluster& c) {
  std::map<std::string, int> by_agent;
  for (const RunningCommand* command : c.Running("/web")) {
    ++by_agent[command->agent->name()];
  }
  std::vector<int> counts;
  for (const auto& [agent, count] : by_agent) counts.push_back(count);
  std::ranges::sort(counts);
  return counts;
}

// Scales, kills and upgrades one instance at a time. An app that fits nowhere
// makes Marathon decline every offer, so that freed resources arrive alone.
void ExpectOneOnEachAgent(sim::World& world, const std::string& constraints) {
  MarathonCluster c(world, 4);
  c.Put("/huge", "'cpus': 1000");
  for (int count = 1; count <= 4; ++count) {
    const std::string scale = c.Put(
        "/web",
        absl::StrCat("'instances': ", count, ", 'constraints': [", constraints,
                     "], 'upgradeStrategy': {'minimumHealthCapacity': 1, "
                     "'maximumOverCapacity': 0}"));
    REQUIRE_SOON(c.Succeeded(scale), 30s);
    EXPECT_NOW(InstancesPerAgent(c) == std::vector<int>(count, 1));
  }
  const json::Value tasks = c.Get("/v2/apps/web/tasks");
  for (const json::Value& task : tasks["tasks"].items()) {
    c.Call("DELETE",
           absl::StrCat("/v2/apps/web/tasks/", task["id"].AsString()));
    world.RunFor(300ms);
  }
  REQUIRE_SOON(c.Starts("/web").size() == 8 && c.WaitReason("/web").empty(),
               30s);
  EXPECT_NOW(InstancesPerAgent(c) == std::vector<int>(4, 1));
  const std::string upgrade = c.Put("/web", "'env': {'V': '2'}");
  REQUIRE_SOON(c.Succeeded(upgrade), 1min);
  EXPECT_NOW(InstancesPerAgent(c) == std::vector<int>(4, 1));
}

SCENARIO(Placement, InstancesSpreadHoweverTheyAreLaunched) {
  ExpectOneOnEachAgent(world, "");
}

SCENARIO(Placement, GroupByCountsTheValuesThatTheClusterHas) {
  ExpectOneOnEachAgent(world, world.seed() % 2 == 0 ? "['hostname', 'GROUP_BY']"
                                                    : "['rack', 'GROUP_BY']");
}

SCENARIO(Placement, AppsAndPodsSpanRacksAndPackAmongEquals) {
  MarathonCluster c(world, 6);
  const auto& agents = c.cluster.agents();
  std::set<int64_t> used;
  for (const std::string id : {"/a", "/b", "/c", "/pod"}) {
    if (id == "/pod") {
      c.Call(
          "POST", "/v2/pods",
          "{'id': '/pod', 'scaling': {'kind': 'fixed', 'instances': 2}, "
          "'containers': [{'name': 'c', 'resources': {'cpus': 0.1, 'mem': 16}, "
          "'exec': {'command': {'shell': 'sleep 1000000'}}}]}");
    } else {
      c.Put(id, "'instances': 2");
    }
    REQUIRE_SOON(c.Count(id) == 2, 30s);
    std::set<int64_t> racks;
    for (const RunningCommand* command : c.Running(id)) {
      const int64_t index =
          std::ranges::find(agents, command->agent) - agents.begin();
      used.insert(index);
      racks.insert(index % 2);
    }
    EXPECT_NOW(racks.size() == 2);
    world.RunFor(2s);
  }
  EXPECT_NOW(used.size() == 2);
}

SCENARIO(Placement, AnInstanceWaitsOnlyBrieflyForAnAgentThatHasLeft) {
  MarathonCluster c(world, 2);
  c.Put("/web", "'instances': 1");
  REQUIRE_SOON(c.Count("/web") == 1, 30s);
  for (sim::AgentNode* agent : c.cluster.agents()) {
    if (agent != c.Running("/web")[0]->agent) agent->Kill();
  }
  world.RunFor(1s);
  c.Put("/web", "'instances': 2");
  EXPECT_SOON(c.Count("/web") == 2, 4s);
}

SCENARIO(Placement, LaunchesAvoidAnAgentOnWhichTheyKeepFailing) {
  MarathonCluster c(world);
  c.cluster.agents()[world.seed() % 3]->containers().faults.fork_fails = 1;
  const std::string first = c.Put("/web", "'instances': 4");
  REQUIRE_SOON(c.Succeeded(first), 1min);
  EXPECT_NOW(InstancesPerAgent(c) == std::vector<int>(2, 2));
  EXPECT_NOW(c.workload("/web").total_failures <= 4);
}

SCENARIO(Placement, OneSickAgentFailsNoVerifiedDeployment) {
  MarathonCluster c(world);
  const auto deploy = [&](int version) {
    return c.Put("/web",
                 absl::StrCat("'instances': 6, 'env': {'V': '", version, "'}"),
                 "?verify=true");
  };
  c.cluster.agents()[world.seed() % 3]->containers().faults.fork_fails = 1;
  for (const int version : {1, 2}) {
    const std::string deployment = deploy(version);
    REQUIRE_SOON(c.Succeeded(deployment), 1min);
    EXPECT_NOW(InstancesPerAgent(c) == std::vector<int>(2, 3));
  }
  for (sim::AgentNode* agent : c.cluster.agents()) {
    agent->containers().faults.fork_fails = 1;
  }
  const std::string broken = deploy(3);
  REQUIRE_SOON(c.Ended(broken, marathon::DeploymentOutcome::Result::kFailed),
               10s);
  EXPECT_NOW(c.Count("/web", "2") == 6);
}

SCENARIO(Placement, AnAppThatFailedEverywhereSpreadsWhenItRecovers) {
  MarathonCluster c(world);
  for (sim::AgentNode* agent : c.cluster.agents()) {
    agent->containers().faults.fork_fails = 1;
  }
  const std::string first = c.Put("/web", "'instances': 2");
  REQUIRE_SOON(c.workload("/web").total_failures >= 8, 1min);
  for (sim::AgentNode* agent : c.cluster.agents()) {
    agent->containers().faults.fork_fails = 0;
  }
  REQUIRE_SOON(c.Succeeded(first), 1min);
  EXPECT_NOW(InstancesPerAgent(c) == std::vector<int>(2, 1));
}

// Two instances fill an agent. Those of one agent are the youngest, so the
// upgrade kills both before it frees any room elsewhere.
void UpgradeOnFullAgents(sim::World& world, const std::string& groups) {
  MarathonCluster c(world);
  const std::string first = c.Put(
      "/web", absl::StrCat("'cpus': 2, 'instances': 6, 'constraints': "
                           "[['hostname', 'GROUP_BY'",
                           groups,
                           "]], 'upgradeStrategy': {'minimumHealthCapacity': "
                           "0.8, 'maximumOverCapacity': 0}"));
  REQUIRE_SOON(c.Succeeded(first), 30s);
  EXPECT_NOW(
      c.Call("DELETE", "/v2/apps/web/tasks?host=" + c.cluster.agents()[0]->ip())
          .status == 200);
  REQUIRE_SOON(c.Starts("/web").size() == 8 && c.WaitReason("/web").empty(),
               30s);
  const std::string upgrade = c.Put("/web", "'cpus': 2, 'env': {'V': '2'}");
  EXPECT_SOON(c.Succeeded(upgrade), 2min);
  EXPECT_NOW(c.Count("/web", "2") == 6);
}

SCENARIO(Placement, AnUpgradeWithGroupByEndsOnFullAgents) {
  UpgradeOnFullAgents(world, world.seed() % 2 == 0 ? "" : ", '3'");
}

SCENARIO(Placement, AnUpgradeKeepsUniqueWhileAgentsAreFree) {
  MarathonCluster c(world, 4);
  const std::string first =
      c.Put("/web", "'instances': 2, 'constraints': [['hostname', 'UNIQUE']]");
  REQUIRE_SOON(c.Succeeded(first), 30s);
  c.on_change = [&] { EXPECT_NOW(InstancesPerAgent(c).back() == 1); };
  for (int version = 2; version <= 6; ++version) {
    const std::string upgrade =
        c.Put("/web", absl::StrCat("'env': {'V': '", version, "'}"));
    REQUIRE_SOON(c.Succeeded(upgrade), 30s);
  }
  c.on_change = nullptr;
}

SCENARIO(Placement, AnUpgradeSharesAgentsIfUniqueLeavesNoOther) {
  MarathonCluster c(world);
  const std::string first =
      c.Put("/web",
            "'instances': 3, 'constraints': [['hostname', 'UNIQUE']], "
            "'upgradeStrategy': {'minimumHealthCapacity': 1, "
            "'maximumOverCapacity': 0}");
  REQUIRE_SOON(c.Succeeded(first), 30s);
  const std::string upgrade = c.Put("/web", "'env': {'V': '2'}");
  EXPECT_SOON(c.Succeeded(upgrade), 20s);
  EXPECT_NOW(c.Count("/web", "2") == 3 && InstancesPerAgent(c).size() == 3);
}

// Two instances are replaced on another agent while theirs is unreachable.
SCENARIO(Placement, AClusterThatWasSplitComesTogetherAgain) {
  MarathonCluster c(world, 2);
  const std::string first =
      c.Put("/web",
            "'instances': 2, 'constraints': [['hostname', 'CLUSTER']], "
            "'unreachableStrategy': {'inactiveAfterSeconds': 1, "
            "'expungeAfterSeconds': 3600}");
  REQUIRE_SOON(c.Succeeded(first), 30s);
  sim::AgentNode& lost = *c.Running("/web")[0]->agent;
  c.cluster.Cut({lost}, c.cluster.Others(lost));
  REQUIRE_SOON(c.Count("/web") == 4, 3min);
  c.cluster.Heal();
  REQUIRE_SOON(c.Count("/web") == 2 && c.WaitReason("/web").empty(), 3min);
  EXPECT_NOW(InstancesPerAgent(c) == std::vector<int>{2});
}

}  // namespace
}  // namespace quorate::scenarios
