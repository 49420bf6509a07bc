#include "sim/swarms/leader_checks.h"

#include <chrono>
#include <vector>

#include "absl/strings/str_cat.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""s;

void CheckLeaderStays(World& world, Cluster& cluster) {
  // A session that ZooKeeper has forgotten is missed when it times out.
  if (world.faults().of(Fault::kEnsembleRolledBack) > 0) {
    world.RunFor(master::MasterOptions().zk_session_timeout);
    cluster.AwaitLeader(Cluster::kLeaderBound);
  }
  const auto latest = [&cluster] {
    MasterNode* leader = cluster.Leader();
    return leader == nullptr ? 0 : leader->epoch();
  };
  const uint64_t epoch = latest();
  world.RunFor(20s);
  if (epoch == 0 || latest() != epoch) {
    world.Fail(absl::StrCat("epoch ", epoch, " ended without need"));
  }
}

Cluster::Side MastersBut(Cluster& cluster, const MasterNode& excepted) {
  Cluster::Side side;
  for (MasterNode* master : cluster.masters()) {
    if (master != &excepted) side.emplace_back(*master);
  }
  return side;
}

void FailOverPastCutStandby(World& world, Cluster& cluster, MasterNode& leader,
                            io::Random& random) {
  const Cluster::Side standbys = MastersBut(cluster, leader);
  const Host& drawn = standbys[random.Below(standbys.size())];
  for (MasterNode* master : cluster.masters()) {
    if (master == &drawn) cluster.Cut({drawn}, MastersBut(cluster, *master));
  }
  world.RunFor(15s);
  leader.Kill();
  leader.Restart();
  // The leader's session has to expire first.
  if (!world.RunUntil([&] { return cluster.Leader() != nullptr; }, 25s))
    world.FailStuck("a standby that is cut off keeps the others from leading");
}

void MeetDeposedLeader(World& world, Cluster& cluster, MasterNode& old,
                       io::Random& random) {
  AgentNode& agent = *cluster.agents()[random.Below(cluster.agents().size())];
  const uint64_t epoch = old.epoch();
  // A leader steps down at once if it has slept for more than 10 s.
  old.Pause();
  cluster.Cut({old}, cluster.Others(old));
  agent.Kill();
  agent.Restart();
  const auto follows_next = [&] {
    return agent.role() != nullptr && agent.role()->registered() &&
           agent.role()->epoch() > epoch;
  };
  if (!world.RunUntil(follows_next, 8s))
    return world.Tolerate("an agent was too slow to meet a deposed leader");
  random.Below(2) == 0 ? agent.Kill() : agent.LosePower();
  cluster.Heal();
  cluster.Cut({old, agent}, cluster.Others({old, agent}));
  agent.Restart();
  old.Resume();
  world.RunFor(5s);
}

}  // namespace

void CheckLeaders(World& world, Cluster& cluster, const Plan& plan) {
  CheckLeaderStays(world, cluster);
  MasterNode* const leader = cluster.Leader();
  // Spares and wrong flags may have changed the members, and the services'
  // checker expects no further fault.
  if (plan.at("aimed-failover") == 0 || world.failure() || leader == nullptr ||
      plan.at("quorum") == 1 ||
      plan.at("spares") + plan.at("wrong-quorum") + plan.at("services") > 0)
    return;
  const auto random = world.NewRandom("aimed failover");
  if (leader->zookeeper_elects()) {
    FailOverPastCutStandby(world, cluster, *leader, *random);
  } else {
    MeetDeposedLeader(world, cluster, *leader, *random);
  }
}

}  // namespace quorate::sim
