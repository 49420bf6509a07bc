// One app behind HAProxy and DNS, on three agents with three masters and three
// Marathons.

#ifndef QUORATE_SCENARIOS_MARATHON_FAULTS_SERVED_APP_H_
#define QUORATE_SCENARIOS_MARATHON_FAULTS_SERVED_APP_H_

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "scenarios/marathon/faults/setup.h"
#include "sim/cluster/network/dns_node.h"

namespace quorate::scenarios {

struct ServedApp : MarathonSetup {
  using Endpoints = std::set<io::Endpoint>;

  ServedApp(sim::World& world, TestApp definition, bool replace_on_suspicion,
            sim::StoreKind store)
      : MarathonSetup(world, /*instances=*/3,
                      CheckedMarathon::Factory(replace_on_suspicion), store,
                      /*builtin_election=*/store == sim::StoreKind::kLog),
        app(std::move(definition)),
        haproxy(marathon.AddHaproxy()),
        dns(cluster.Add<sim::DnsNode>("dns", Marathons())) {
    app.balanced = true;
    Deploy(app);
    world.RunFor(random->Between(40s, 55s));
    original = Running();
    EXPECT_NOW(IsRestored());
  }
  ServedApp(sim::World& world, TestApp definition, bool replace_on_suspicion)
      : ServedApp(world, std::move(definition), replace_on_suspicion,
                  sim::AnyStore(world)) {}

  std::vector<io::Endpoint> Marathons() const {
    std::vector<io::Endpoint> addresses;
    for (const auto* node : group.instances())
      addresses.push_back(node->address());
    return addresses;
  }

  Endpoints Running() {
    Endpoints endpoints;
    for (const auto& task : tasks.Running(app.id))
      endpoints.insert(task->address);
    return endpoints;
  }
  Endpoints Named() { return dns.Endpoints("_web._tcp.marathon"); }
  Endpoints Balanced() {
    const auto servers = haproxy.Servers();
    return servers.empty() ? Endpoints() : servers.begin()->second;
  }

  // All instances run, and HAProxy and DNS have exactly those.
  bool IsRestored() {
    return Runs(app) && (TestApp::IsPod(app.id) ||
                         (Named() == Running() && Balanced() == Running()));
  }

  // Runs the world. False if one of the first instances ends meanwhile, or if
  // HAProxy or DNS has no instance.
  bool KeepsServingFor(io::Duration time) {
    const auto fails = [&] {
      const Endpoints running = Running();
      return Named().empty() || Balanced().empty() ||
             !std::includes(running.begin(), running.end(), original.begin(),
                            original.end());
    };
    for (const io::Instant end = world.now() + time; world.now() < end;
         world.RunFor(50ms)) {
      if (world.failure() || fails()) return false;
    }
    return true;
  }

  // Runs the world until IsRestored, and returns how long that took, or
  // `at_most`.
  io::Duration TimeToRestore(io::Duration at_most) {
    const io::Instant start = world.now();
    do {
      world.RunFor(100ms);
    } while (!world.failure() && !IsRestored() &&
             world.now() < start + at_most);
    return world.now() - start;
  }

  void LoseLeaders() {
    cluster.AwaitLeader(60s).LosePower();
    group.AwaitLeader().LosePower();
  }

  void CutFromAgents(const sim::Host& host) {
    for (const sim::AgentNode* agent : cluster.agents())
      cluster.Cut({host}, {*agent});
  }

  TestApp app;
  sim::HaproxyNode& haproxy;
  sim::DnsNode& dns;
  Endpoints original;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_MARATHON_FAULTS_SERVED_APP_H_
