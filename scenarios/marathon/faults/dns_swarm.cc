// Swarm.Dns: apps change while Marathon, the masters and the name server have
// faults. An app that nobody changes keeps its name throughout, and after
// healing the records are exactly those of the running instances.

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "scenarios/marathon/faults/setup.h"
#include "scenarios/scenario.h"
#include "sim/cluster/network/dns_node.h"
#include "sim/swarms/node_faults.h"

namespace quorate::scenarios {
namespace {

constexpr int kChangingApps = 3;

sim::Plan DrawDnsPlan(uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const auto random = io::SeededRandom(seed).Split("dns plan");
  sim::Plan plan = sim::NodeFaults::Draw(*random);
  plan.Add({"deploy", Kind::kWork, 30 + random->Below(200), 0, 10000});
  plan.Add({"delete-app", Kind::kWork, random->Below(150), 0, 10000});
  plan.Add({"load-fails", Kind::kStrength, random->Below(400), 0, 500});
  return plan;
}

class DnsSwarm : private MarathonSetup {
 public:
  DnsSwarm(sim::World& world, const sim::Plan& plan)
      : MarathonSetup(world),
        dns_(cluster.Add<sim::DnsNode>("dns", Marathons())),
        faults_(world, cluster, plan) {
    dns_.failure_chance = static_cast<double>(plan.at("load-fails")) / 1000;
  }

  void Run() {
    Deploy({.id = "/steady", .instances = 2, .balanced = true});
    AwaitExact("steady");
    faults_.Add(cluster.masters());
    faults_.Add(cluster.added_nodes());
    faults_.Recur("deploy", [this](io::Random& random) { PutAny(random); });
    faults_.Recur("delete-app",
                  [this](io::Random& random) { DeleteAny(random); });
    LookUp();
    faults_.Run();
    AwaitAllExact();

    // A later change repairs a missed one, so the last falls into an outage.
    cluster.Cut({dns_}, cluster.Others(dns_));
    world.RunFor(random->Between(0s, 10s));
    random->Below(2) == 0 ? PutAny(*random) : DeleteAny(*random);
    world.RunFor(random->Between(0s, 60s));
    cluster.Heal();
    AwaitAllExact();
  }

 private:
  void PutAny(io::Random& random) {
    TestApp app{
        .id = AnyApp(random), .revision = ++revisions_, .balanced = true};
    app.instances = static_cast<int>(random.Below(3));
    marathon.Put(group.Any(random), app, /*force=*/true);
  }

  void DeleteAny(io::Random& random) {
    const std::string id = AnyApp(random);
    marathon.Delete(group.Any(random), id, /*force=*/true);
  }

  void AwaitAllExact() {
    EXPECT_SOON(client.in_flight() == 0, 2 * sim::ApiClient::kTimeout);
    cluster.AwaitSettled();
    AwaitExact("steady");
    for (int i = 0; i < kChangingApps; ++i) AwaitExact(absl::StrCat("app", i));
  }

  static std::string AnyApp(io::Random& random) {
    return absl::StrCat("/app", random.Below(kChangingApps));
  }

  std::vector<io::Endpoint> Marathons() {
    std::vector<io::Endpoint> addresses;
    for (const sim::FrameworkHostNode* node : group.instances()) {
      addresses.push_back(node->address());
    }
    return addresses;
  }

  void LookUp() {
    if (dns_.Addresses("steady.marathon").empty()) {
      return world.Fail(
          "the name of an app that nobody has changed is missing");
    }
    world.After(100ms, "lookup", [this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired()) LookUp();
    });
  }

  void AwaitExact(const std::string& app) {
    const std::string name = absl::StrCat("_", app, "._tcp.marathon");
    const auto is_exact = [&] {
      std::set<io::Endpoint> running;
      for (const auto& task : tasks.Running("/" + app))
        running.insert(task->address);
      return dns_.Endpoints(name) == running;
    };
    if (world.RunUntil(is_exact, 2min)) return;
    world.FailStuck(absl::StrCat("the records of ", name,
                                 " are not those of the running instances"));
  }

  sim::DnsNode& dns_;
  sim::NodeFaults faults_;
  int revisions_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

const Registration dns_swarm({"Swarm.Dns", nullptr, DrawDnsPlan,
                              [](sim::World& world, const sim::Plan& plan) {
                                DnsSwarm(world, plan).Run();
                              }});

}  // namespace
}  // namespace quorate::scenarios
