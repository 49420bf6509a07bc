// What the masters report to operators and load balancers.

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/json/value.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "scenarios/support/http_framework.h"
#include "scenarios/support/http_probe.h"
#include "sim/cluster.h"
#include "sim/world/file_system.h"

namespace quorate::scenarios {
namespace {

using sim::Cluster;
using sim::MasterNode;

// Polls a master's /quorum and summarizes the reply, as in "200 healthy".
class Quorum {
 public:
  Quorum(sim::World& world, Cluster& c)
      : world_(world), probe_(world, c.network()) {}

  // Polls `master` until its summary is `wanted`.
  bool Becomes(const MasterNode& master, const std::string& wanted,
               io::Duration at_most) {
    const io::Instant end = world_.now() + at_most;
    while (Of(master) != wanted) {
      if (world_.failure() || world_.now() >= end) return false;
      world_.RunFor(500ms);
    }
    return true;
  }

  std::string Of(const MasterNode& master) {
    const HttpProbe::Answer answer = probe_.Get(master, "/quorum");
    if (answer.status == 0) return "no answer";
    auto json = json::Parse(answer.body);
    if (!json.ok()) return answer.body;
    json_ = *std::move(json);
    return absl::StrCat(answer.status, " ", json_["status"].AsString());
  }
  // The last answer.
  const json::Value& json() const { return json_; }
  bool Mentions(const std::string& kind, const MasterNode& master) const {
    for (const json::Value& problem : json_["problems"].items()) {
      if (problem["kind"].AsString() == kind &&
          absl::StartsWith(problem["master"].AsString(), master.ip() + ":")) {
        return true;
      }
    }
    return false;
  }

 private:
  sim::World& world_;
  HttpProbe probe_;
  json::Value json_;
};

}  // namespace

// Every master reports the leader and the state of all masters. The leader
// reports a lost master, and without a majority no master reports health.
SCENARIO(Quorum, EveryMasterReportsClusterHealth) {
  Cluster c(world, AnyElection(world));
  Quorum quorum(world, c);
  MasterNode& leader = c.AwaitLeader(60s);
  const std::string address = absl::StrCat(leader.ip(), ":", sim::kMasterPort);
  for (MasterNode* master : c.masters()) {
    EXPECT_NOW(quorum.Becomes(*master, "200 healthy", 30s));
    EXPECT_NOW(quorum.json()["leader"]["address"].AsString() == address);
    EXPECT_NOW(quorum.json()["complete"].AsBool() == (master == &leader));
  }
  EXPECT_NOW(quorum.Of(leader) == "200 healthy");
  EXPECT_NOW(quorum.json()["tolerates"].AsInt() == 1);

  std::vector<MasterNode*> others;
  for (MasterNode* master : c.masters()) {
    if (master != &leader) others.push_back(master);
  }
  others[0]->Kill();
  EXPECT_NOW(quorum.Becomes(leader, "200 degraded", 10s));
  EXPECT_NOW(quorum.Mentions("missing", *others[0]));
  EXPECT_NOW(quorum.json()["tolerates"].AsInt(-1) == 0);

  leader.Kill();
  EXPECT_NOW(quorum.Becomes(*others[1], "503 unavailable", 30s));
  world.RunFor(20s);
  EXPECT_NOW(quorum.Of(*others[1]) == "503 unavailable");
  others[0]->Restart();
  leader.Restart();
  MasterNode& next = c.AwaitLeader(60s);
  EXPECT_NOW(quorum.Becomes(next, "200 healthy", 30s));
}

// One master is started with another --quorum: the leader names it.
SCENARIO(Quorum, TheLeaderNamesAMisconfiguredMaster) {
  Cluster c(world, AnyElection(world));
  Quorum quorum(world, c);
  MasterNode& leader = c.AwaitLeader(60s);
  EXPECT_NOW(quorum.Becomes(leader, "200 healthy", 30s));
  MasterNode* wrong =
      c.masters()[0] == &leader ? c.masters()[1] : c.masters()[0];
  wrong->ChangeFlags([](master::MasterOptions& flags) { flags.quorum = 3; });
  wrong->Kill();
  wrong->Restart();
  world.RunFor(10s);
  EXPECT_NOW(quorum.Becomes(leader, "200 degraded", 30s));
  EXPECT_NOW(quorum.Mentions("misconfigured", *wrong));
  EXPECT_NOW(leader.leads());
}

// Three masters are restarted for five, but the leader cannot reach one of
// them. The log waits for that one, and the report says so.
SCENARIO(Quorum, ASilentMemberDelaysGrowth) {
  Cluster c(world,
            {.masters = 3, .spares = 2, .agents = 0, .builtin_election = true});
  c.AwaitLeader(60s);
  for (MasterNode* master : c.masters()) {
    master->ChangeFlags([](master::MasterOptions& flags) { flags.quorum = 3; });
    master->Kill();
    master->Restart();
  }
  MasterNode& leader = c.AwaitLeader(60s);
  MasterNode& silent = *c.masters()[&leader == c.masters()[0] ? 1 : 0];
  c.CutOneWay({leader}, {silent});
  c.AddMaster(3);
  c.AddMaster(3);
  world.RunFor(60s);
  EXPECT_NOW(c.Members().size() == 3);
  Quorum quorum(world, c);
  EXPECT_NOW(quorum.Becomes(leader, "200 degraded", 10s));
  const std::string report = json::ToText(quorum.json());
  EXPECT_NOW(absl::StrContains(report, "grows once the leader hears from " +
                                           silent.address().ToString()));
  EXPECT_NOW(!absl::StrContains(report, "restart all"));
  c.Heal();
  EXPECT_SOON(c.Members().size() == 5, 60s);
}

// All masters lose their disks while --log_auto_initialize is on. A new log
// would silently forget the agents. The old log's znode prevents that, and the
// masters report the remedy.
SCENARIO(Quorum, WipedMastersDoNotInitializeANewLog) {
  Cluster c(
      world,
      {.masters = 3, .quorum = 2, .agents = 1, .network = DrawNetwork(world)});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 600");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  REQUIRE_NOW(c.framework().Reached("long", "TASK_RUNNING"));
  for (MasterNode* master : c.masters()) master->LosePower();
  for (MasterNode* master : c.masters()) {
    master->files().Replace(sim::FileSystem().root());
    master->Restart();
    master->Supervise(1s);
  }
  // The cluster must not recover, whatever extra fault is injected.
  world.demand_recovery = nullptr;
  Quorum quorum(world, c);
  for (int i = 0; i < 5; ++i) {
    world.RunFor(random->Between(1s, 60s));
    for (MasterNode* master : c.masters()) EXPECT_SAFE(!master->leads());
  }
  EXPECT_NOW(quorum.Becomes(*c.masters()[0], "503 unavailable", 30s));
  EXPECT_NOW(
      absl::StrContains(quorum.json()["problems"][size_t{0}]["what"].AsString(),
                        "/cluster_id names cluster "));
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// S32. Three of five masters lose their disks and the leader is suspended. No
// master takes over until an operator forces the fifth. The agent and its task
// continue, and the old leader is rejected when it wakes.
SCENARIO(Quorum, AForcedSurvivorTakesTheClusterOver) {
  sim::ClusterOptions options = AnyElection(world);
  options.masters = 5;
  options.quorum = 3;
  Cluster c(world, options);
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 200");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  MasterNode& old = c.AwaitLeader(60s);
  const int kept = c.masters()[0] == &old ? 1 : 0;
  MasterNode& survivor = *c.masters()[kept];
  EXPECT_SOON(c.master_disks().HasAll(kept), 30s);
  old.Pause();
  for (int i = 0; i < 5; ++i) {
    if (i == kept || c.masters()[i] == &old) continue;
    c.masters()[i]->LosePower();
    c.master_disks().Wipe(i);
  }
  EXPECT_NOW(!world.RunUntil([&] { return survivor.leads(); }, 30s));
  survivor.Kill();
  survivor.files().EndFaults();
  EXPECT_NOW(
      c.master_disks().Force(kept, "/var/lib/mesos/replicated_log").ok());
  survivor.Restart();
  c.AwaitRegistered(survivor, Cluster::kLeaderBound + Cluster::kAgentsBound);
  old.Resume();
  c.AwaitExit(old, io::kExitLostLeadership, 30s);
  for (MasterNode* master : c.masters()) master->Restart();
  c.AwaitService();
  c.AwaitTask("long", "TASK_FINISHED", 300s);
  c.AwaitRegistered(60s);  // A slow link may have cost the survivor its term.
  EXPECT_NOW(Undisturbed(c.framework().States("long")));
}

// A quota limit survives a failover and holds until it is raised.
SCENARIO(Quota, SurvivesAFailover) {
  sim::ClusterOptions options = AnyElection(world);
  options.framework.role = "eng";
  Cluster c(world, options);
  c.AwaitRegistered(60s);
  // The limit allows two tasks.
  const auto set = c.console().SetQuota("eng", {.limit = 0.2});
  EXPECT_SOON(set->status == 200, 30s);
  MasterNode& old = c.AwaitLeader(60s);
  old.Kill();
  c.AwaitRegistered(c.AwaitLeaderOtherThan(old, 60s), 90s);
  for (const char* task : {"a", "b", "c"}) {
    c.framework().Launch(task, "sleep 300");
  }
  EXPECT_SOON(c.framework().Waiting() == 1, 60s);
  world.RunFor(30s);
  EXPECT_NOW(c.framework().Waiting() == 1);
  const auto raised = c.console().SetQuota("eng", {.limit = 1});
  EXPECT_SOON(raised->status == 200, 30s);
  EXPECT_SOON(c.framework().Waiting() == 0, 30s);
}

// A role has used up its limit on an agent that the new leader has not seen. It
// gets no more, and a role without a quota does not wait for that agent.
SCENARIO(Quota, OnlyItsOwnRoleWaitsForMissingAgents) {
  sim::ClusterOptions options = AnyElection(world);
  options.agents = options.frameworks = 2;
  options.roles = {"eng", "ops"};
  Cluster c(world, options);
  c.AwaitRegistered(60s);
  const auto set = c.console().SetQuota("eng", {.limit = 0.1});
  REQUIRE_SOON(set->status == 200, 30s);
  sim::FrameworkNode& limited = c.framework();
  sim::AgentNode& missing = *c.agents()[0];
  sim::AgentNode& other = *c.agents()[1];
  other.Kill();
  world.RunFor(5s);
  limited.Launch("first", "sleep 900");
  c.AwaitTask("first", "TASK_RUNNING", 60s);
  other.Restart();
  c.AwaitRegistered(60s);
  MasterNode& old = c.AwaitLeader(60s);
  c.Cut({missing}, c.Others(missing));
  old.Kill();
  c.AwaitLeaderOtherThan(old, 60s);
  limited.Launch("second", "sleep 900");
  c.frameworks()[1]->Launch("free", "sleep 1");
  c.AwaitTask("free", "TASK_FINISHED", 120s);
  world.RunFor(30s);
  EXPECT_NOW(limited.Waiting() == 1);
}

// A framework can reach only a follower. With --proxy_to_leader, its calls and
// its event stream pass through that follower. The stream ends when the leader
// dies and the next one comes from the new leader; the task is not disturbed.
SCENARIO(Proxy, AFrameworkThatOnlyReachesAFollower) {
  Cluster c(world, AnyElection(world));
  for (MasterNode* master : c.masters()) {
    master->ChangeFlags(
        [](master::MasterOptions& flags) { flags.proxy_to_leader = true; });
    master->Kill();
    master->Restart();
  }
  MasterNode& leader = c.AwaitLeader(60s);
  c.AwaitRegistered(leader, 60s);
  MasterNode& follower =
      c.masters()[0] == &leader ? *c.masters()[1] : *c.masters()[0];
  HttpFramework framework(world, c.network(), c.checks().task_truth());
  for (MasterNode* master : c.masters()) {
    if (master == &follower) continue;
    c.network().Cut(framework.host().ip(), master->ip());
    c.network().Cut(master->ip(), framework.host().ip());
  }
  // This framework does not retry, so the follower must know the leader.
  world.RunFor(2s);
  framework.Subscribe(follower, "sleep 120");
  EXPECT_SOON(framework.Reached("TASK_RUNNING"), 60s);
  leader.Kill();
  EXPECT_SOON(!framework.connected(), 30s);
  c.AwaitRegistered(c.AwaitLeaderOtherThan(leader, 60s), 90s);
  world.RunFor(2s);
  // The follower itself may lead now.
  framework.Subscribe(follower, "");
  EXPECT_SOON(framework.Reached("TASK_FINISHED"), 200s);
  EXPECT_NOW(!framework.Reached("TASK_LOST"));
}

}  // namespace quorate::scenarios
