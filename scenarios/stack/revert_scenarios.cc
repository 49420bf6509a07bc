// Masters' hosts return to a snapshot, as virtual machines do.

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/log/tool/offline.h"
#include "core/protocol/volumes/name.h"
#include "glog/logging.h"
#include "scenarios/scenario.h"
#include "sim/cluster/agent_disks.h"
#include "sim/cluster/stack/stack.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/user/model/master_host.h"
#include "sim/world/script.h"

namespace quorate::scenarios {
namespace {

using sim::stack::model::LogServer;
using sim::stack::model::Snapshots;

constexpr char kLossReport[] = "was reverted to an earlier state";

struct RevertedSite {
  enum Part { kMaster, kMarathon, kChronos };

  RevertedSite(sim::World& world, int masters)
      : plan(sim::stack::CalmStackPlan(3, masters)), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
    stack.mesos.login = sim::stack::LoginOf("admin");
    stack.product.remote.images["registry.test/a:1"].command = "sleep 1000000";
    stack.mesos.files["/shop/compose.yaml"] =
        "{services: {db: {image: 'registry.test/a:1', volumes: ['x:/data']}}, "
        "volumes: {x: {}}}";
    const auto& agents = stack.product.cluster.agents();
    sim::AddVolumeTasks({agents.begin(), agents.end()});
    // Those checkers know only one history.
    stack.product.cluster.checks().MastersRestored();
    Tick();
    world.RunFor(10s);
  }

  void Tick() {
    stack.Tick();
    stack.world.After(250ms, "supervisors look", [this] { Tick(); });
  }

  LogServer Server(int host, Part part) {
    return sim::stack::model::MasterHostOf(stack.product, host)[part];
  }
  bool Says(const std::string& line, const std::string& text) {
    const sim::stack::Exit exit = stack.mesos.Run(line);
    return absl::StrContains(exit.output, text);
  }
  bool AnyReportsLoss() {
    for (size_t i = 0; i < stack.product.cluster.masters().size(); ++i) {
      if (std::ranges::any_of(sim::stack::model::MasterHostOf(stack.product, i),
                              &LogServer::ReportsLoss))
        return true;
    }
    return false;
  }

  // Returns the database, which has one row, or null.
  const sim::stack::Instance* DeployDatabase() {
    if (!stack.mesos.Run("deploy /shop").status.ok()) return nullptr;
    const sim::stack::Instance* db = stack.instances.Running("/shop/db").at(0);
    sim::AppendToFile(db->host->files(), RowsOf(*db), "row");
    stack.world.RunFor(3s);
    return db;
  }
  std::string RowsOf(const sim::stack::Instance& db) const {
    return stack.SourceOfMount(db, "/data") + "/rows";
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
};

// The only master and its Marathon lose a deployment. Marathon then does
// nothing until the loss is accepted, and the next deployment finds the old
// data.
SCENARIO(Revert, AnOnlyMasterReportsItsLoss) {
  RevertedSite site(world, 1);
  const Snapshots earlier(site.stack.product);
  const sim::stack::Instance* db = site.DeployDatabase();
  REQUIRE_NOW(db != nullptr);
  earlier.Revert(site.Server(0, site.kMaster));
  earlier.Revert(site.Server(0, site.kMarathon));
  REQUIRE_SOON(site.Server(0, site.kMarathon).ReportsLoss(), 30s);
  EXPECT_THROUGHOUT(!db->ended, 2min);
  EXPECT_NOW(site.Says("status", kLossReport));
  EXPECT_NOW(site.Says("status", "to go on without them, run"));
  EXPECT_NOW(site.Says("deploy /shop", kLossReport));

  REQUIRE_NOW(AcceptLoss(site.Server(0, site.kMarathon)).ok());
  world.RunFor(30s);
  REQUIRE_NOW(site.stack.mesos.Run("deploy /shop").status.ok());
  const auto running = site.stack.instances.Running("/shop/db");
  REQUIRE_NOW(running.size() == 1);
  EXPECT_NOW(running[0]->ReadOnHost(site.RowsOf(*running[0])) == "row");
  EXPECT_NOW(!site.AnyReportsLoss());
}

// The agents know a later epoch than the reverted master's. They follow it
// again once that loss is accepted.
SCENARIO(Revert, AgentsFollowAMasterThatHasLostAnElection) {
  RevertedSite site(world, 1);
  const sim::stack::Instance* db = site.DeployDatabase();
  REQUIRE_NOW(db != nullptr);
  const Snapshots earlier(site.stack.product);
  const LogServer master = site.Server(0, site.kMaster);
  for (int i = 0; i < 5; ++i) {
    master.node->Kill();
    master.node->Restart();
    world.RunFor(10s);
  }
  earlier.Revert(master);
  REQUIRE_SOON(master.ReportsLoss(), 30s);
  EXPECT_NOW(site.Says("status", "the election of epoch"));
  REQUIRE_NOW(AcceptLoss(master).ok());
  EXPECT_THROUGHOUT(!db->ended, 1min);
  EXPECT_NOW(site.Says("restart /shop/db", "succeeded"));
}

// Of three hosts, C is down. B returns to a snapshot, and leads with C. When A
// comes back with the lost change, that change wins.
SCENARIO(Revert, AMemberBringsTheLostChangeBack) {
  RevertedSite site(world, 3);
  const LogServer a = site.Server(0, site.kMarathon);
  const LogServer b = site.Server(1, site.kMarathon);
  const LogServer c = site.Server(2, site.kMarathon);
  c.node->Kill();
  world.RunFor(10s);
  const Snapshots earlier(site.stack.product);
  const sim::stack::Instance* db = site.DeployDatabase();
  REQUIRE_NOW(db != nullptr);
  a.node->Kill();
  earlier.Revert(b);
  c.node->Restart();
  REQUIRE_SOON(b.ReportsLoss() && c.ReportsLoss(), 30s);
  EXPECT_NOW(site.Says("status", "start every member that is down"));

  a.node->Restart();
  EXPECT_THROUGHOUT(!db->ended, 2min);
  EXPECT_NOW(!site.AnyReportsLoss());
  EXPECT_NOW(site.Says("status", "has the changes that this one lacks"));

  a.node->Kill();
  auto disk = a.Disk();
  REQUIRE_NOW(log_tool::Force(disk, a.log_directory()).ok());
  for (const LogServer& other : {b, c})
    REQUIRE_NOW(ReplaceLog(other, /*is_unpacked=*/false).ok());
  for (const LogServer& each : {a, b, c}) each.node->Restart();
  EXPECT_THROUGHOUT(!db->ended, 1min);
  EXPECT_NOW(site.Says("apps", "/shop/db"));
}

// A new Marathon asks each agent for its volumes. One that cannot list them
// delays a new volume elsewhere, but only for half a minute.
SCENARIO(Revert, AnAgentThatCannotListItsVolumesIsNotAwaitedForEver) {
  RevertedSite site(world, 1);
  sim::AgentNode& agent = *site.stack.product.cluster.agents().back();
  REQUIRE_NOW(
      site.stack.mesos.Run("drain --deactivate " + agent.ip()).status.ok());
  agent.ChangeFlags([&](const auto& flags) {
    sim::ProcessDisk disk = LogServer{.node = &agent}.Disk();
    CHECK(disk.MakeDirectories(flags.work_dir + "/volumes").ok());
    sim::AppendToFile(agent.files(), volumes::CopiesDirectory(flags.work_dir),
                      "no directory");
  });
  for (sim::Node* node :
       {static_cast<sim::Node*>(&agent), site.Server(0, site.kMarathon).node}) {
    node->Kill();
    node->Restart();
    world.RunFor(5s);
  }
  const io::Instant began = world.now();
  EXPECT_NOW(site.Says("volume create /other --host=" +
                           site.stack.product.cluster.agents()[0]->ip(),
                       "creates no volume before"));
  const sim::stack::Instance* db = site.DeployDatabase();
  REQUIRE_NOW(db != nullptr);
  EXPECT_NOW(db->started > began + 15s);
}

// Neither a power cut of all hosts nor a reverted agent looks like a loss.
SCENARIO(Revert, PowerCutsAndRevertedAgentsRaiseNoAlarm) {
  RevertedSite site(world, world.seed() % 2 == 0 ? 1 : 3);
  sim::Cluster& cluster = site.stack.product.cluster;
  sim::AgentNode& agent = *cluster.agents().back();
  const auto disk = sim::FileSystem::Copy(*agent.files().root());
  REQUIRE_NOW(site.DeployDatabase() != nullptr);
  for (sim::AgentNode* each : cluster.agents())
    site.stack.product.hosts.PowerOff(*each);
  sim::RestoreDisk(cluster, agent, disk);
  for (sim::AgentNode* each : cluster.agents())
    site.stack.product.hosts.Boot(*each);
  world.RunFor(1min);
  EXPECT_NOW(!site.AnyReportsLoss());
  EXPECT_NOW(site.Says("apps", "/shop/db"));
}

}  // namespace
}  // namespace quorate::scenarios
