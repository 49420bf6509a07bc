// Deployments beside an agent that is silent, in the cluster of `mesos init`.

#include <algorithm>

#include "absl/strings/match.h"
#include "glog/logging.h"
#include "scenarios/scenario.h"
#include "sim/cluster/stack/stack.h"
#include "sim/swarms/stack/stack_swarm.h"

namespace quorate::scenarios {
namespace {

using sim::stack::kDb;
using sim::stack::kWeb;

// The shop runs on three master hosts and one further agent.
struct FoundedShop {
  explicit FoundedShop(sim::World& world) : stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
    CHECK(stack.mesos
              .Run("secret set shop/password", {.user = "admin", .input = "1"})
              .status.ok());
    stack.shop.file.at(kWeb).instances = 4;
    CHECK(Deploy(""));
  }

  bool Deploy(const char* flags) {
    return stack.mesos
        .Deploy("shop", sim::stack::GroupJson(stack.shop.file), flags)
        .status.ok();
  }
  // The number of servers that each load balancer has for the app.
  bool Routes(const char* id, size_t servers) {
    return std::ranges::all_of(stack.product.balancers, [&](const auto* each) {
      return each->Servers()[stack.shop.file.at(id).service_port].size() ==
             servers;
    });
  }

  const sim::Plan plan = sim::stack::CalmStackPlan(4, /*master_hosts=*/3);
  sim::stack::Stack stack;
};

SCENARIO(SilentAgent, TheLastInstanceServesUntilItCanBeStopped) {
  FoundedShop s(world);
  const sim::stack::Instance& db = *s.stack.instances.Running(kDb).at(0);
  auto& agent = static_cast<sim::Node&>(*db.host);
  agent.Pause();
  ++s.stack.shop.file.at(kDb).revision;
  REQUIRE_NOW(s.Deploy("--detach"));
  REQUIRE_SOON(s.Routes(kDb, 0), 2s);
  EXPECT_SOON(s.Routes(kDb, 1) && !db.ended, 12s);
  // An app that the user has stopped gets no requests.
  REQUIRE_NOW(
      s.stack.mesos.Run("scale /shop/db 0 --force --detach").status.ok());
  EXPECT_SOON(s.Routes(kDb, 0), 2s);
  agent.Resume();
  EXPECT_SOON(db.ended.has_value(), 10s);
}

// The restart begins before the agent is suspected, or once it is unreachable.
SCENARIO(SilentAgent, TheLastInstanceAlsoServesWhileItIsUnreachable) {
  FoundedShop s(world);
  for (const io::Duration silence : {io::Duration(0s), io::Duration(100s)}) {
    const sim::stack::Instance& db = *s.stack.instances.Running(kDb).at(0);
    auto& agent = static_cast<sim::Node&>(*db.host);
    agent.Pause();
    world.RunFor(silence);
    REQUIRE_NOW(s.stack.mesos.Run("restart /shop/db --detach").status.ok());
    world.RunFor(100s);
    EXPECT_NOW(s.Routes(kDb, 1) && !db.ended);
    agent.Resume();
    REQUIRE_SOON(db.ended && s.stack.instances.Healthy(kDb).size() == 1, 30s);
    world.RunFor(15s);
    REQUIRE_NOW(s.stack.IsSound());
  }
}

// A master that has never seen the agent's tasks reports them at its return.
SCENARIO(SilentAgent, ItsSurplusEndsWhenItReturnsToALaterMaster) {
  FoundedShop s(world);
  sim::Cluster& cluster = s.stack.product.cluster;
  sim::AgentNode& agent = *cluster.agents().back();
  for (sim::MasterNode* master : cluster.masters()) {
    master->ChangeFlags([](master::MasterOptions& flags) {
      flags.agent_reregister_timeout = 20s;
    });
    master->Kill();
  }
  agent.Pause();
  for (sim::MasterNode* master : cluster.masters()) master->Restart();
  // Marathon has then asked for all tasks twice, and waits for ten minutes.
  world.RunFor(100s);
  REQUIRE_NOW(s.stack.instances.Running(kWeb).size() == 5);
  agent.Resume();
  EXPECT_SOON(s.stack.instances.Running(kWeb).size() == 4, 30s);
}

// The command's first request is the change, and its profile names that host
// first.
SCENARIO(SilentAgent, AChangePassesOverTheMarathonOfItsHost) {
  FoundedShop s(world);
  s.stack.faults.PowerOff(*s.stack.product.marathon.instances().front(), 1h);
  world.RunFor(30s);
  const sim::stack::Exit exit = s.stack.mesos.Run(
      "volume restore /shop/none --backup=latest", {.user = "admin"});
  EXPECT_NOW(exit.code == 1 && !absl::StrContains(exit.output, "no answer"));
}

}  // namespace
}  // namespace quorate::scenarios
