// Authentication of the links among masters and agents.

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/security/auth/config.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

using auth::Config;
using auth::Source;
using sim::AgentNode;
using sim::Cluster;
using sim::MasterNode;

constexpr char kAgentCredential[] = "agent first-secret";
constexpr char kReplicaCredential[] = "replica second-secret";

Config MasterConfig(bool required) {
  return {.credentials = Source{kAgentCredential},
          .replica_credential = Source{kReplicaCredential},
          .agents = required,
          .replicas = required};
}

template <typename Node>
void RestartWith(Node& node, Config config) {
  node.ChangeFlags([&config](auto& options) {
    options.security = std::make_shared<const Config>(config);
  });
  node.Kill();
  node.Restart();
}

void Secure(Cluster& c) {
  for (MasterNode* master : c.masters()) {
    RestartWith(*master, MasterConfig(/*required=*/true));
  }
  for (AgentNode* agent : c.agents()) {
    RestartWith(*agent, {.credential = Source{kAgentCredential}});
  }
}

sim::ClusterOptions DrawOptions(sim::World& world, io::Random& random,
                                int spares = 0) {
  return {.spares = spares,
          .builtin_election = random.Below(2) == 0,
          .network = DrawNetwork(world)};
}

void FailOver(Cluster& c) {
  MasterNode& old = c.AwaitLeader(Cluster::kLeaderBound);
  old.Kill();
  c.AwaitLeaderOtherThan(old, Cluster::kLeaderBound);
  old.Restart();
  c.AwaitRegistered(Cluster::kAgentsBound);
}

// Agents without a credential, with a wrong secret, and with the secret of the
// replicas try to register, before and after a failover.
SCENARIO(Links, ARogueAgentIsNeverAdmitted) {
  const auto random = world.NewRandom("scenario");
  Cluster c(world, DrawOptions(world, *random));
  Secure(c);
  for (const std::string credential : {"", "agent guess", kReplicaCredential}) {
    agent::AgentOptions options;
    options.master = c.master_location();
    options.resources = "cpus:1;mem:256;disk:256;ports:[31000-31010]";
    if (!credential.empty()) {
      options.security = std::make_shared<const Config>(
          Config{.credential = Source{credential}});
    }
    c.Add<AgentNode>(absl::StrCat("rogue", c.added_nodes().size()),
                     std::move(options));
  }
  c.AwaitRegistered(Cluster::kAgentsBound);
  for (int round = 0; round < 2; ++round) {
    if (round > 0) FailOver(c);
    world.RunFor(random->Between(10s, 30s));
    for (sim::Node* rogue : c.added_nodes()) {
      EXPECT_SAFE(static_cast<AgentNode*>(rogue)->id().empty());
    }
  }
  c.AwaitService();
}

// A fourth master, without the replicas' secret, knows where the others are. It
// must not even follow the log as a learner, which would give it the registry.
SCENARIO(Links, ARogueReplicaLearnsNothing) {
  const auto random = world.NewRandom("scenario");
  Cluster c(world, DrawOptions(world, *random, /*spares=*/1));
  Secure(c);
  c.AwaitRegistered(Cluster::kAgentsBound);
  MasterNode& rogue = c.AddMaster(/*quorum=*/2);
  for (const std::string credential : {"", "replica guess", kAgentCredential}) {
    Config config;
    if (!credential.empty()) config.replica_credential = Source{credential};
    RestartWith(rogue, std::move(config));
    if (random->Below(3) == 0) FailOver(c);
    world.RunFor(random->Between(5s, 15s));
    EXPECT_SAFE(!rogue.leads());
    EXPECT_SAFE(rogue.role() == nullptr ||
                rogue.role()->registry().admitted().empty());
  }
  // The secret was all that it lacked.
  RestartWith(rogue, MasterConfig(/*required=*/true));
  EXPECT_SOON(
      rogue.role() != nullptr && !rogue.role()->registry().admitted().empty(),
      60s);
}

// The procedure of docs/mesos/secure.md.
SCENARIO(Links, ARollingMoveToAuthenticationKeepsATask) {
  const auto random = world.NewRandom("scenario");
  Cluster c(world, DrawOptions(world, *random));
  c.AwaitRegistered(Cluster::kAgentsBound);
  c.framework().Launch("long", "sleep 3600");
  c.AwaitTask("long", "TASK_RUNNING", 60s);
  const auto roll_masters = [&](bool required) {
    for (MasterNode* master : c.masters()) {
      RestartWith(*master, MasterConfig(required));
      world.RunFor(random->Between(5s, 15s));
      c.AwaitRegistered(Cluster::kAgentsBound);
    }
  };
  roll_masters(/*required=*/false);
  for (AgentNode* agent : c.agents()) {
    RestartWith(*agent, {.credential = Source{kAgentCredential}});
    c.AwaitRegistered(Cluster::kAgentsBound);
  }
  roll_masters(/*required=*/true);
  c.AwaitService();
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

}  // namespace
}  // namespace quorate::scenarios
