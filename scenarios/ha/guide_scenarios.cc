// The procedures of Mesos' operational guide, as a script follows them: with
// default timers, and waiting only for registrar/log/recovered.

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/json/value.h"
#include "core/log/tool/client.h"
#include "core/master/state/cluster.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "scenarios/support/http_probe.h"
#include "sim/cluster.h"
#include "sim/world/file_system.h"

namespace quorate::scenarios {
namespace {

using sim::Cluster;
using sim::MasterNode;

class GuideScript {
 public:
  GuideScript(sim::World& world, Cluster& c)
      : world_(world), c_(c), probe_(world, c.network()) {}

  // Starts the task that must outlive the procedure.
  bool Begin() {
    c_.AwaitRegistered(60s);
    c_.framework().Launch("long", "sleep 3000");
    c_.AwaitTask("long", "TASK_RUNNING", 30s);
    return c_.framework().Reached("long", "TASK_RUNNING");
  }

  // Whether the registry takes a write, and the task is undisturbed.
  bool Serves() {
    // A leader without a majority needs some seconds to notice.
    world_.RunFor(5s);
    c_.AwaitService();
    const auto set = c_.console().SetQuota("guide", {.limit = 1});
    return world_.RunUntil([&] { return set->status == 200; }, 30s) &&
           Undisturbed(c_.framework().States("long"));
  }

  json::Value Get(const MasterNode& master, const std::string& target) {
    return json::Parse(probe_.Get(master, target).body).value_or(json::Value());
  }

  // Meanwhile, a leader that exits is started again, as by a supervisor.
  bool Recovers(const MasterNode& master, io::Duration at_most) {
    const io::Instant end = world_.now() + at_most;
    while (Get(master, "/metrics/snapshot")["registrar/log/recovered"]
               .AsDouble() != 1) {
      if (world_.failure() || world_.now() >= end) return false;
      for (MasterNode* each : c_.masters()) {
        if (each->Exited(io::kExitLostLeadership)) each->Restart();
      }
      world_.RunFor(200ms);
    }
    return true;
  }

 private:
  sim::World& world_;
  Cluster& c_;
  HttpProbe probe_;
};

void RestartWithQuorum(MasterNode& master, int quorum) {
  master.ChangeFlags([quorum](auto& flags) { flags.quorum = quorum; });
  master.Kill();
  master.Restart();
}

sim::ClusterOptions GuideCluster(sim::World& world, int masters, int spares) {
  sim::ClusterOptions options = AnyElection(world);
  options.masters = masters;
  options.quorum = masters / 2 + 1;
  options.spares = spares;
  return options;
}

// Sends the request of `mesos reinitialize`, and records the answer.
class Reinitializer final : public sim::Program {
 public:
  using Answers = std::shared_ptr<std::vector<bool>>;

  Reinitializer(io::Environment& environment, const io::Endpoint& master,
                const std::string& confirm, uint32_t generation,
                const Answers& accepted)
      : client_(environment, {.servers = {master}}) {
    log::AdminRequest request;
    request.mutable_reinitialize()->set_confirm(confirm);
    request.mutable_reinitialize()->set_generation(generation);
    client_.Ask(request, [accepted](const auto& reply) {
      accepted->push_back(reply.ok() && reply->code() == 0);
    });
  }

 private:
  log_tool::Client client_;
};

// Asks all `masters` at once, and returns how many requests succeed.
int ReinitializeAt(sim::World& world, const std::vector<MasterNode*>& masters,
                   const std::string& confirm) {
  const auto accepted = std::make_shared<std::vector<bool>>();
  auto generation =
      static_cast<uint32_t>(world.wall_now().time_since_epoch() / 1s);
  for (MasterNode* master : masters) {
    if (!master->has_power()) continue;
    master->Start("mesos", [=, own = ++generation](io::Environment& process) {
      return std::make_unique<Reinitializer>(process, master->address(),
                                             confirm, own, accepted);
    });
  }
  world.RunUntil([&] { return accepted->size() == masters.size(); }, 15s);
  return static_cast<int>(std::ranges::count(*accepted, true));
}

// The cluster's checkers know only one log, and do not watch this master.
MasterNode& AddUnwatchedMaster(Cluster& c, int quorum) {
  master::MasterOptions flags;
  flags.zk = c.zookeeper_url();
  flags.quorum = quorum;
  flags.log_segment_bytes = flags.log_reserve_bytes = 1 << 20;
  return c.Add<MasterNode>(absl::StrCat("master", c.added_nodes().size()),
                           flags);
}

bool LeadsAgent(const std::vector<MasterNode*>& masters,
                const std::string& id) {
  return std::ranges::any_of(masters, [&](MasterNode* master) {
    return master->leads() && master->role()->cluster().agents().contains(id);
  });
}

}  // namespace

SCENARIO(Guide, MastersAreReinstalledInTurn) {
  Cluster c(world, GuideCluster(world, 3, 0));
  GuideScript script(world, c);
  REQUIRE_NOW(script.Begin());
  for (int i = 0; i < 3; ++i) {
    MasterNode& master = *c.masters()[i];
    master.Kill();
    c.master_disks().Wipe(i);
    master.Restart();
    REQUIRE_NOW(script.Recovers(master, 28s));
  }
  EXPECT_NOW(script.Serves());
}

SCENARIO(Guide, MastersAreReplacedInTurnAtNewAddresses) {
  Cluster c(world, GuideCluster(world, 3, 3));
  GuideScript script(world, c);
  REQUIRE_NOW(script.Begin());
  for (int i = 0; i < 3; ++i) {
    c.masters()[i]->LosePower();
    REQUIRE_NOW(script.Recovers(c.AddMaster(2), 60s));
    // A replaced master that returns does not hold up the next replacement.
    if (i == 0) c.masters()[0]->Restart();
  }
  EXPECT_NOW(script.Serves());
  EXPECT_NOW(!script.Recovers(*c.masters()[0], 1s));
}

SCENARIO(Guide, OneMasterBecomesThreeWithItsLog) {
  Cluster c(world, GuideCluster(world, 1, 2));
  GuideScript script(world, c);
  REQUIRE_NOW(script.Begin());
  c.masters()[0]->Kill();
  for (int i = 0; i < 2; ++i) c.AddMaster(2);
  RestartWithQuorum(*c.masters()[0], 2);
  for (MasterNode* master : c.masters()) {
    REQUIRE_NOW(script.Recovers(*master, 28s));
  }
  c.masters()[0]->LosePower();
  EXPECT_NOW(script.Serves());
}

// The first time, no other disk can have the log, so no command is needed. The
// second time, one of three simultaneous requests begins the new log.
SCENARIO(Guide, OneMasterBecomesThreeWithoutItsLog) {
  Cluster c(world, {.masters = 0, .agents = 0, .frameworks = 0});
  world.demand_recovery = nullptr;
  GuideScript script(world, c);
  MasterNode& first = AddUnwatchedMaster(c, 1);
  std::vector<MasterNode*> masters = {&first};
  agent::AgentOptions flags;
  flags.master = c.master_location();
  flags.resources = "cpus:1;mem:1024;disk:1024";
  auto& agent = c.Add<sim::AgentNode>("agent", flags);
  REQUIRE_SOON(LeadsAgent(masters, agent.id()), 60s);
  const std::string agent_id = agent.id();
  const std::string confirm(
      script.Get(first, "/quorum")["cluster_id"].AsString().substr(0, 8));
  EXPECT_SAFE(ReinitializeAt(world, masters, confirm) == 0);

  const auto remove_logs = [&masters] {
    for (MasterNode* master : masters) {
      master->LosePower();
      master->files().Replace(sim::FileSystem().root());
    }
  };
  remove_logs();
  RestartWithQuorum(first, 2);
  masters.push_back(&AddUnwatchedMaster(c, 2));
  EXPECT_SAFE(!script.Recovers(first, 15s));
  masters.push_back(&AddUnwatchedMaster(c, 2));
  for (MasterNode* master : masters) REQUIRE_NOW(script.Recovers(*master, 28s));
  EXPECT_SOON(LeadsAgent(masters, agent_id), 120s);
  // A script may still send the command, which then changes nothing.
  EXPECT_SAFE(ReinitializeAt(world, masters, "") == 0);
  EXPECT_NOW(ReinitializeAt(world, masters, confirm) == 3);
  EXPECT_SOON(LeadsAgent(masters, agent_id), 10s);

  remove_logs();
  for (const int i : {0, 1}) masters[i]->Restart();
  world.RunFor(15s);
  // The master that is still missing might have the log.
  EXPECT_SAFE(ReinitializeAt(world, {masters[0], masters[1]}, confirm) == 0);
  masters[2]->Restart();
  EXPECT_SAFE(!script.Recovers(first, 20s));
  EXPECT_SAFE(ReinitializeAt(world, masters, "another") == 0);
  REQUIRE_NOW(ReinitializeAt(world, masters, confirm) == 1);
  for (MasterNode* master : masters) REQUIRE_NOW(script.Recovers(*master, 28s));
  EXPECT_SOON(LeadsAgent(masters, agent_id), 120s);
  for (MasterNode* master : masters) {
    if (master->leads()) master->Kill();
  }
  EXPECT_SOON(LeadsAgent(masters, agent_id), 60s);
}

SCENARIO(Guide, ThreeMastersBecomeFiveAndTwoFail) {
  Cluster c(world, GuideCluster(world, 3, 2));
  GuideScript script(world, c);
  REQUIRE_NOW(script.Begin());
  for (MasterNode* master : c.masters()) {
    RestartWithQuorum(*master, 3);
    REQUIRE_NOW(script.Recovers(*master, 28s));
  }
  for (int i = 0; i < 2; ++i) REQUIRE_NOW(script.Recovers(c.AddMaster(3), 28s));
  for (int i = 0; i < 2; ++i) c.masters()[i]->LosePower();
  EXPECT_NOW(script.Serves());
}

SCENARIO(Guide, FiveMastersBecomeThreeAndOneFails) {
  Cluster c(world, GuideCluster(world, 5, 0));
  GuideScript script(world, c);
  REQUIRE_NOW(script.Begin());
  for (int i : {3, 4}) c.masters()[i]->LosePower();
  for (int i = 0; i < 3; ++i) {
    RestartWithQuorum(*c.masters()[i], 2);
    REQUIRE_NOW(script.Recovers(*c.masters()[i], 40s));
  }
  c.masters()[world.NewRandom(kScenarioStream)->Below(3)]->LosePower();
  EXPECT_NOW(script.Serves());
}

}  // namespace quorate::scenarios
