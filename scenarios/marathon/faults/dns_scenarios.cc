// marathon-dns.

#include <algorithm>
#include <set>
#include <vector>

#include "scenarios/marathon/faults/setup.h"
#include "sim/cluster/network/dns_node.h"

namespace quorate::scenarios {
namespace {

struct DnsSetup : MarathonSetup {
  static constexpr char kName[] = "web.marathon";

  explicit DnsSetup(sim::World& world)
      : MarathonSetup(world),
        dns(cluster.Add<sim::DnsNode>("dns", Marathons())) {
    Deploy(app);
    EXPECT_SOON(IsExact(), 30s);
  }

  std::vector<io::Endpoint> Marathons() {
    std::vector<io::Endpoint> addresses;
    for (const sim::FrameworkHostNode* node : group.instances()) {
      addresses.push_back(node->address());
    }
    return addresses;
  }

  std::set<io::Endpoint> Published() {
    return dns.Endpoints("_web._tcp.marathon");
  }

  std::set<io::Endpoint> Running() {
    std::set<io::Endpoint> endpoints;
    for (const auto& task : tasks.Running(app.id))
      endpoints.insert(task->address);
    return endpoints;
  }

  bool IsExact() { return Published() == Running(); }
  bool IsMissing() { return dns.Addresses(kName).empty(); }

  sim::DnsNode& dns;
  TestApp app{.instances = 2, .health_check = true, .balanced = true};
};

SCENARIO(MarathonDns, AnUpgradeNeverLeavesADeadInstanceOrNone) {
  DnsSetup s(world);
  ++s.app.revision;
  s.Put(s.app);
  EXPECT_NOW(!world.RunUntil(
      [&] {
        return s.IsMissing() ||
               !std::ranges::includes(
                   s.Running(), s.Published(),
                   [](const io::Endpoint& a, const io::Endpoint& b) {
                     return a < b;
                   });
      },
      1min));
  EXPECT_NOW(s.Runs(s.app) && s.IsExact());
  s.marathon.Delete(s.group.AwaitLeader(), s.app.id, /*force=*/false);
  EXPECT_SOON(s.IsMissing(), 10s);
}

SCENARIO(MarathonDns, ANameStaysThroughFailoversAndFailedLoads) {
  DnsSetup s(world);
  s.dns.failure_chance = 0.3;
  const auto is_missing = [&] { return s.IsMissing(); };
  for (int round = 0; round < 3; ++round) {
    ++s.app.revision;
    s.Put(s.app);
    EXPECT_NOW(!world.RunUntil(is_missing, s.random->Between(0s, 8s)));
    sim::FrameworkHostNode& leader = s.group.AwaitLeader();
    leader.LosePower();
    EXPECT_NOW(!world.RunUntil(is_missing, s.random->Between(0s, 20s)));
    s.dns.LosePower();
    s.dns.Restart();
    s.cluster.EndDisturbances();
    EXPECT_NOW(!world.RunUntil(is_missing, 90s));
    s.marathon.AwaitSettled(1min);
    EXPECT_SOON(s.IsExact(), 1min);
  }
}

SCENARIO(MarathonDns, TheNamesStayWhileMarathonIsAway) {
  DnsSetup s(world);
  for (sim::FrameworkHostNode* node : s.group.instances()) node->LosePower();
  s.dns.LosePower();
  s.dns.Restart();
  const auto has_changed = [&] { return !s.IsExact(); };
  EXPECT_NOW(!world.RunUntil(has_changed, 5min));
  s.cluster.EndDisturbances();
  EXPECT_NOW(!world.RunUntil(has_changed, 2min));
  s.app.instances = 3;
  s.Deploy(s.app);
  EXPECT_SOON(s.Published().size() == 3, 10s);
  EXPECT_NOW(s.dns.Addresses("leader").size() == 1);
}

SCENARIO(MarathonDns, ADependentWaitsForTheNameOfItsDependency) {
  DnsSetup s(world);
  const TestApp db{.id = "/shop/db"};
  const TestApp api{.id = "/shop/api", .dependency = db.id};
  s.dns.PauseFor(s.random->Between(2s, 6s));
  s.marathon.PutGroup(s.group.AwaitLeader(), "/shop", {db, api},
                      /*force=*/false);
  EXPECT_SOON(!s.tasks.Running(api.id).empty(), 9s);
  EXPECT_NOW(!s.dns.Addresses("db-shop.marathon").empty());
}

SCENARIO(MarathonDns, ABrokenNameServerOnlyDelaysADependent) {
  DnsSetup s(world);
  s.dns.failure_chance = 1;
  const TestApp db{.id = "/shop/db"};
  const TestApp api{.id = "/shop/api", .dependency = db.id};
  s.marathon.PutGroup(s.group.AwaitLeader(), "/shop", {db, api},
                      /*force=*/false);
  EXPECT_NOW(!world.RunUntil([&] { return s.Runs(api); }, 9s));
  EXPECT_SOON(s.Runs(api), 20s);
}

}  // namespace
}  // namespace quorate::scenarios
