// How constraints behave while instances are replaced.

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"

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
