// marathon-haproxy. sim::Backends checks each change of the load balancer.

#include <algorithm>
#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "scenarios/marathon/faults/setup.h"
#include "sim/cluster/network/https_model.h"

namespace quorate::scenarios {
namespace {

struct HaproxySetup : MarathonSetup {
  HaproxySetup(sim::World& world, int instances)
      : MarathonSetup(world), haproxy(marathon.AddHaproxy()) {
    app.instances = instances;
    Deploy(app);
    world.RunUntil([&] { return std::cmp_equal(servers(), instances); }, 30s);
  }

  size_t servers() const { return haproxy.Servers()[10000].size(); }

  // Whether a request succeeds now, whichever server HAProxy picks, and even
  // one that it may not repeat.
  bool AnyRequestSucceeds() {
    const auto picks = haproxy.Servers()[10000];
    const auto running = tasks.Running(app.id);
    return !picks.empty() &&
           std::ranges::all_of(picks, [&](const io::Endpoint& server) {
             return std::ranges::count(running, server, &Task::address) > 0;
           });
  }

  // Pauses `node` at any moment up to the withdrawal of the first instance.
  void UpgradeWithAPauseOf(sim::FrameworkHostNode& node) {
    ++app.revision;
    Put(app);
    const auto fails = [this] { return !AnyRequestSucceeds(); };
    const auto has_withdrawn = [this] {
      return marathon.state() != nullptr &&
             std::ranges::any_of(
                 marathon.state()->FindWorkload(app.id)->instances.all(),
                 [](const auto& entry) { return entry.second.decommissioned; });
    };
    world.RunUntil([&] { return fails() || has_withdrawn(); },
                   random->Between(1s, 6s));
    node.PauseFor(random->Between(2s, 20s));
    EXPECT_NOW(!fails() && !world.RunUntil(fails, 90s));
    marathon.AwaitSettled(1min);
    EXPECT_NOW(Runs(app));
  }

  sim::HaproxyNode& haproxy;
  TestApp app{.health_check = true, .balanced = true};
};

SCENARIO(MarathonHaproxy, AnUpgradeNeverLeavesADeadServerOrNone) {
  HaproxySetup s(world, 1 + static_cast<int>(world.seed() % 3));
  const int reloads = s.haproxy.reloads();
  ++s.app.revision;
  s.Put(s.app);
  EXPECT_NOW(!world.RunUntil(
      [&] {
        return !s.AnyRequestSucceeds() ||
               std::cmp_less(s.servers(), s.app.instances);
      },
      1min));
  s.marathon.AwaitSettled(1min);
  EXPECT_NOW(s.Runs(s.app) && s.haproxy.reloads() == reloads);
}

SCENARIO(MarathonHaproxy, NoRequestFailsInAnUpgradeWhileAStandbyIsPaused) {
  HaproxySetup s(world, 2);
  // One of them is the instance that the load balancer follows, unless that is
  // the leader.
  for (sim::FrameworkHostNode* node : s.group.instances()) {
    if (node != &s.group.AwaitLeader()) s.UpgradeWithAPauseOf(*node);
  }
}

SCENARIO(MarathonHaproxy, NoRequestFailsInAnUpgradeWhileTheLeaderIsPaused) {
  HaproxySetup s(world, 2);
  s.UpgradeWithAPauseOf(s.group.AwaitLeader());
}

SCENARIO(MarathonHaproxy, AnUnhealthyInstanceIsWithdrawnWithinASecond) {
  HaproxySetup s(world, 2);
  sim::AgentNode* agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  const Task& task = *s.tasks.Running(s.app.id).front();
  const auto ready = agent->files().Locate(task.spec.directory + "/ready");
  REQUIRE_NOW(ready.ok());
  agent->files().Link(*ready->directory, ready->name, nullptr);
  const auto is_unhealthy = [&] {
    const marathon::State* state = s.marathon.state();
    const marathon::Instance* instance =
        state ? state->FindByTask(task.task_id()) : nullptr;
    return instance != nullptr && instance->healthy() == false;
  };
  EXPECT_SOON(is_unhealthy(), 30s);
  s.marathon.AwaitSettled(1s);
  EXPECT_NOW(s.servers() == 1);
}

SCENARIO(MarathonHaproxy, TheServersStayWhileMarathonIsAway) {
  HaproxySetup s(world, 3);
  const auto servers = s.haproxy.Servers();
  world.RunFor(2s);
  for (sim::FrameworkHostNode* node : s.group.instances()) node->LosePower();
  s.haproxy.LosePower();
  s.haproxy.Restart();
  const auto has_changed = [&] { return s.haproxy.Servers() != servers; };
  EXPECT_NOW(!world.RunUntil(has_changed, 5min));
  s.cluster.EndDisturbances();
  EXPECT_NOW(!world.RunUntil(has_changed, 2min));
  s.app.instances = 4;
  s.Deploy(s.app);
  EXPECT_SOON(s.servers() == 4, 10s);
}

SCENARIO(MarathonHaproxy, OnlyASiteThatWasPlainIsServedWithoutItsCertificate) {
  MarathonSetup s(world);
  sim::HaproxyNode& haproxy = s.marathon.AddHaproxy();
  const auto https = haproxy.https = std::make_shared<sim::HttpsModel>();
  const auto put = [&](const std::string& name, const char* is_secure) {
    const http::Response answer = s.client.Call(
        s.group.AwaitLeader().address(), "PUT", "/v2/apps/" + name,
        absl::StrCat(R"({"cmd": "true", "instances": 0, "ports": [0], "labels":
            {"HAPROXY_GROUP": "external", "HAPROXY_0_VHOST": ")",
                     name, R"(.test", "HAPROXY_0_ACME": ")", is_secure,
                     R"(", "HAPROXY_0_REDIRECT_TO_HTTPS": ")", is_secure,
                     "\"}}"));
    EXPECT_NOW(answer.status / 100 == 2);
    world.RunFor(10s);
  };
  put("old", "false");
  put("old", "true");
  put("new", "true");
  for (int boot = 0; boot < 2; ++boot) {
    EXPECT_NOW(https->plain == std::set<std::string>{"old.test"});
    EXPECT_NOW(https->refused == std::set<std::string>{"new.test"});
    const int reloads = haproxy.reloads();
    haproxy.LosePower();
    haproxy.Restart();
    EXPECT_SOON(haproxy.reloads() > reloads, 30s);
  }
}

SCENARIO(MarathonHaproxy, ItTurnsToAnotherInstanceWhenOneFallsSilent) {
  HaproxySetup s(world, 1);
  sim::FrameworkHostNode& followed = *s.group.instances().front();
  followed.LosePower();
  const io::Instant lost_at = world.now();
  s.group.AwaitLeaderOtherThan(followed);
  world.RunFor(lost_at + 10s - world.now());
  s.marathon.Delete(s.group.AwaitLeader(), s.app.id, /*force=*/false);
  EXPECT_SOON(s.haproxy.Servers().empty(), 10s);
}

}  // namespace
}  // namespace quorate::scenarios
