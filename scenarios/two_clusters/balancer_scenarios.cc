// marathon-haproxy between an original Marathon and Quorate's.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "core/marathon/marathon.h"
#include "scenarios/scenario.h"
#include "scenarios/two_clusters/original_marathon.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"
#include "sim/cluster/network/haproxy_node.h"

namespace quorate::scenarios {
namespace {

constexpr char kOldAgentIp[] = "192.0.2.1";

// /web has two instances in the old cluster, and none in the new one.
struct TwoMarathons {
  explicit TwoMarathons(sim::World& world)
      : world(world),
        cluster(world, {.masters = 1, .quorum = 1, .frameworks = 0}),
        group(
            world, cluster,
            {.name = "Marathon", .store = sim::AnyStore(world), .instances = 1},
            marathon::NewFactory({})),
        current(*group.instances().front()),
        client(world, cluster.network()),
        old(cluster.Add<OriginalMarathon>("original")),
        haproxy(cluster.Add<sim::HaproxyNode>(
            "haproxy", std::vector<io::Endpoint>{current.address()})) {
    cluster.network().SetName("old-agent", kOldAgentIp);
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
    ScaleOld(2);
    ScaleNew(0);
    haproxy.old_marathons = {old.address()};
    haproxy.Kill();
    haproxy.Restart();
    Await(2, 0);
  }

  void ScaleOld(uint16_t count) {
    std::set<io::Endpoint> tasks;
    for (uint16_t port = 1; port <= count; ++port) {
      tasks.insert({"old-agent", port});
    }
    old.SetTasks(tasks);
  }

  void ScaleNew(int count) {
    const std::string app =
        absl::StrCat(R"({"cmd":"sleep 1000000","cpus":0.01,"mem":32,)"
                     R"("portDefinitions":[{"port":10000}],)"
                     R"("labels":{"HAPROXY_GROUP":"external"},"instances":)",
                     count, "}");
    const int status = client
                           .Call(group.AwaitLeader().address(), "PUT",
                                 "/v2/apps/web?force=true", app)
                           .status;
    EXPECT_NOW(status == 200 || status == 201);
  }

  bool Serves(size_t old_count, size_t new_count) const {
    const std::set<io::Endpoint> servers = haproxy.Servers()[10000];
    const size_t in_old =
        std::ranges::count(servers, kOldAgentIp, &io::Endpoint::ip);
    return in_old == old_count && servers.size() == old_count + new_count;
  }

  void Await(size_t old_count, size_t new_count) {
    EXPECT_SOON(Serves(old_count, new_count), 3min);
  }

  // Takes down one Marathon, the load balancer, or both, for up to a minute.
  void Disturb(io::Random& random) {
    sim::Node& marathon =
        random.Below(2) == 0 ? static_cast<sim::Node&>(old) : current;
    const uint64_t fault = random.Below(4);
    if (fault == 0) marathon.Kill();
    if (fault == 1) marathon.LosePower();
    if (fault == 2) cluster.Cut({marathon}, {haproxy});
    world.RunFor(random.Between(3s, 30s));
    if (random.Below(2) == 0) {
      random.Below(2) == 0 ? haproxy.Kill() : haproxy.LosePower();
      haproxy.Restart();
    }
    world.RunFor(random.Between(1s, 30s));
    cluster.EndDisturbances();
  }

  sim::World& world;
  sim::Cluster cluster;
  sim::FrameworkHostGroup group;
  sim::FrameworkHostNode& current;
  sim::ApiClient client;
  OriginalMarathon& old;
  sim::HaproxyNode& haproxy;
};

// A service moves to Quorate and back, one instance at a time, with faults
// between the steps. HAProxy never has fewer than two servers for it.
SCENARIO(TwoClusters, AServiceKeepsItsServersWhileItMoves) {
  TwoMarathons s(world);
  const std::unique_ptr<io::Random> random = world.NewRandom(kScenarioStream);
  s.haproxy.failure_chance = 0.05;
  s.haproxy.on_change = [&] {
    EXPECT_NOW(s.haproxy.Servers()[10000].size() >= 2);
  };
  const std::pair<int, int> kSteps[] = {{2, 1}, {1, 1}, {1, 2}, {0, 2},
                                        {1, 2}, {1, 1}, {2, 1}, {2, 0}};
  for (const auto& [in_old, in_new] : kSteps) {
    s.ScaleOld(in_old);
    s.ScaleNew(in_new);
    s.Await(in_old, in_new);
    // A change reaches the disk within Updater::kSaveDelay, or with the next
    // attempt at a reload.
    world.RunFor(12s);
    s.Disturb(*random);
    s.Await(in_old, in_new);
  }
  s.haproxy.on_change = nullptr;
}

// The load balancer loses power while one cluster is down. It keeps that
// cluster's servers, and still follows the other one.
SCENARIO(TwoClusters, ASilentClusterKeepsItsServersThroughARestart) {
  TwoMarathons s(world);
  s.ScaleNew(1);
  s.Await(2, 1);
  const auto lose = [&](sim::Node& marathon) {
    world.RunFor(3s);
    marathon.LosePower();
    s.haproxy.LosePower();
    s.haproxy.Restart();
  };
  lose(s.old);
  s.ScaleNew(3);
  s.Await(2, 3);
  s.old.Restart();
  lose(s.current);
  s.ScaleOld(1);
  s.Await(1, 3);
  s.cluster.EndDisturbances();
}

// The name service fails while the load balancer restarts, so it cannot find
// the old agents. It keeps their servers.
SCENARIO(TwoClusters, TheOldServersOutlastTheNameService) {
  TwoMarathons s(world);
  world.RunFor(3s);
  s.cluster.network().SetName("old-agent", "");
  s.haproxy.Kill();
  s.haproxy.Restart();
  s.ScaleNew(1);
  s.Await(2, 1);
  EXPECT_NOW(!world.RunUntil([&] { return !s.Serves(2, 1); }, 1min));
  s.cluster.network().SetName("old-agent", kOldAgentIp);
  s.ScaleOld(1);
  s.Await(1, 1);
}

}  // namespace
}  // namespace quorate::scenarios
