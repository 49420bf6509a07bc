// A standby removes the znode of a leader that has crashed. The guess may be
// wrong, which must cost no data, and at most one election.

#include <list>
#include <memory>
#include <string>

#include "scenarios/scenario.h"
#include "scenarios/store/key_value_cluster.h"

namespace quorate::scenarios {
namespace {

using sim::FrameworkHostNode;

constexpr char kCandidates[] = "/keyvalue/candidates";

// Three instances that have been connected for a while.
struct Standbys : KeyValueCluster {
  explicit Standbys(sim::World& world)
      : KeyValueCluster(world, sim::StoreKind::kZooKeeper), world(world) {
    group.AwaitLeader();
    world.RunFor(1s);
  }

  void RestartWith(
      const std::function<void(framework_host::FrameworkHostOptions&)>& flags) {
    for (FrameworkHostNode* node : group.instances()) {
      node->Kill();
      node->ChangeFlags(flags);
      node->Restart();
    }
    world.RunFor(15s);
  }

  // Runs `fault` every half minute, and counts the elections of five minutes.
  uint64_t ElectionsDuring(const std::function<void()>& fault = [] {}) {
    const uint64_t before = group.AwaitLeader().epoch();
    for (int i = 0; i < 10; ++i) {
      fault();
      world.RunFor(30s);
    }
    return group.AwaitLeader().epoch() - before;
  }

  // Returns the time until another instance leads.
  io::Duration Replace(const std::function<void(FrameworkHostNode&)>& fault) {
    FrameworkHostNode& old = group.AwaitLeader();
    const io::Instant began = world.now();
    fault(old);
    group.AwaitLeaderOtherThan(old);
    return world.now() - began;
  }

  sim::World& world;
};

SCENARIO(Crash, AKilledLeaderIsReplacedAtOnce) {
  Standbys c(world);
  EXPECT_NOW(c.Put(c.group.AwaitLeader(), "a", "1") == 200);
  EXPECT_NOW(c.Replace(&FrameworkHostNode::Kill) < 200ms);
  EXPECT_NOW(c.Get(c.group.AwaitLeader(), "a").body == "1");
}

SCENARIO(Crash, ALeaderThatRestartsAtOnceIsReplacedToo) {
  Standbys c(world);
  EXPECT_NOW(c.Replace([](FrameworkHostNode& old) {
    old.Kill();
    old.Restart();
  }) < 500ms);
}

SCENARIO(Crash, ASilentHostKeepsItsSession) {
  Standbys c(world);
  EXPECT_NOW(c.Replace(&FrameworkHostNode::LosePower) > 6s);
}

SCENARIO(Crash, TheFlagLeavesTheZnodeToItsSession) {
  Standbys c(world);
  c.RestartWith([](auto& flags) { flags.store.zk_fast_failover = false; });
  EXPECT_NOW(c.Replace(&FrameworkHostNode::Kill) > 6s);
}

// Only the last in line has the flag.
SCENARIO(Crash, AnySurvivorActsForPeersWithoutFastFailover) {
  Standbys c(world);
  c.RestartWith([](auto& flags) { flags.store.zk_fast_failover = false; });
  FrameworkHostNode& upgraded = c.group.Other(c.group.AwaitLeader());
  upgraded.ChangeFlags(
      [](auto& flags) { flags.store.zk_fast_failover = true; });
  upgraded.Kill();
  upgraded.Restart();
  world.RunFor(15s);
  EXPECT_NOW(c.Replace(&FrameworkHostNode::Kill) < 200ms);
  EXPECT_NOW(c.group.Leader() != &upgraded);
  EXPECT_NOW(c.ElectionsDuring() == 0);
}

SCENARIO(Crash, ADeniedDeletionWaitsForTheSession) {
  Standbys c(world);
  c.cluster.zookeeper().Restrict(kCandidates, "other:secret");
  EXPECT_NOW(c.Replace(&FrameworkHostNode::Kill) > 6s);
  EXPECT_NOW(world.faults().of(sim::Fault::kAccessDenied) == 2);
  EXPECT_NOW(c.ElectionsDuring() == 0);
}

// Nothing listens at the advertised ports, and all instances may advertise the
// same one.
SCENARIO(Crash, NatStartsNoElection) {
  Standbys c(world);
  c.RestartWith([&](auto& flags) {
    flags.advertise.port = 18080;
    if (world.seed() % 2 == 0) flags.advertise.ip = "127.0.0.1";
  });
  EXPECT_NOW(c.ElectionsDuring([&] {
    FrameworkHostNode& standby = c.group.Other(c.group.AwaitLeader());
    standby.Kill();
    standby.Restart();
  }) == 0);
}

SCENARIO(Crash, ARejectingFirewallCostsOneElection) {
  Standbys c(world);
  EXPECT_NOW(c.ElectionsDuring([&] {
    for (const FrameworkHostNode* from : c.group.instances()) {
      for (const FrameworkHostNode* to : c.group.instances())
        c.cluster.network().Reject(from->ip(), to->ip());
    }
  }) == 1);
}

// The proxy accepts whether or not the instance lives, and closes connections
// at once or when they are idle.
SCENARIO(Crash, AProxyStartsNoElection) {
  Standbys c(world);
  sim::Process& proxy = c.client.process();
  std::list<std::unique_ptr<io::Connection>> connections;
  std::list<std::unique_ptr<io::Acceptor>> ports;
  c.RestartWith([&](auto& flags) {
    ports.push_back(*proxy.network().Listen(
        {proxy.host().ip(), 0}, [&](std::unique_ptr<io::Connection> accepted) {
          if (world.seed() % 2 == 0) connections.push_back(std::move(accepted));
        }));
    flags.advertise = ports.back()->local();
  });
  EXPECT_NOW(c.ElectionsDuring([&] { connections.clear(); }) == 0);
  EXPECT_NOW(c.Replace(&FrameworkHostNode::Kill) > 6s);
}

// The first znode goes after each number of events of a change, and once more
// after each number of events of the election that follows. CommitHistory
// checks every term and every commit.
SCENARIO(Crash, ALiveLeaderLosesItsZnodeAtEveryStep) {
  Standbys c(world);
  sim::Ensemble& ensemble = c.cluster.zookeeper();
  const auto remove_after = [&](int events) {
    world.RunUntil([&] { return events-- <= 0; }, 1min);
    ensemble.Remove(
        absl::StrCat(kCandidates, "/", ensemble.List(kCandidates).at(0)));
  };
  for (int step = 0; step < 120 && !world.failure(); ++step) {
    const std::string key = absl::StrCat("k", step);
    const auto status = std::make_shared<int>(-1);
    c.client.Send(c.group.AwaitLeader().address(), "POST", c.Target(key), "1",
                  [status](const auto& answer) { *status = answer.status; });
    remove_after(step % 40);
    remove_after(step);
    EXPECT_SOON(*status != -1, 1min);
    world.RunFor(2s);
    const int read = c.Get(c.group.AwaitLeader(), key).status;
    EXPECT_SAFE(*status != 200 || read == 200);
  }
}

}  // namespace
}  // namespace quorate::scenarios
