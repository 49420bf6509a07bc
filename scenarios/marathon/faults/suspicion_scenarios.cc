// Leaders that are cut off, and hosts that fall silent. Even seeds elect on the
// replicated log, odd ones in ZooKeeper.

#include <cstdint>
#include <map>
#include <memory>
#include <set>

#include "absl/strings/match.h"
#include "scenarios/marathon/faults/served_app.h"

namespace quorate::scenarios {
namespace {

bool EitherSetting(const sim::World& world) {
  return world.seed() / 2 % 2 == 1;
}

TestApp ProbedOnEachHost() {
  return {.instances = 3, .constraint = R"("UNIQUE")", .probed = true};
}

SCENARIO(CutOff, AMasterWithoutAgentsHandsOver) {
  ServedApp s(world, ProbedOnEachHost(), EitherSetting(world));
  sim::MasterNode& old = s.cluster.AwaitLeader(60s);
  s.CutFromAgents(old);
  EXPECT_NOW(s.KeepsServingFor(1min));
  sim::MasterNode& next = s.cluster.AwaitLeader(1s);
  EXPECT_NOW(&next != &old && old.running() && s.cluster.Registered(next));
  EXPECT_NOW(s.KeepsServingFor(2min));
  EXPECT_NOW(s.cluster.Leader() == &next && s.IsRestored());
}

SCENARIO(CutOff, WaitingRequestsDoNotBlockAHandover) {
  ServedApp s(world, ProbedOnEachHost(), EitherSetting(world));
  sim::MasterNode& old = s.cluster.AwaitLeader(60s);
  // Each answer is followed by another request, so 70 always wait.
  const auto waiting = std::make_shared<std::map<sim::MasterNode*, int>>();
  s.CutFromAgents(old);
  for (int step = 0; step < 800 && old.leads(); ++step, world.RunFor(50ms)) {
    for (sim::MasterNode* master : s.cluster.masters()) {
      for (int& count = (*waiting)[master]; master != &old && count < 70;
           ++count) {
        s.client.Send(master->address(), "GET", "/quorum/reach", "",
                      [waiting, master](const auto&) { --(*waiting)[master]; });
      }
    }
  }
  EXPECT_NOW(!old.leads());
}

SCENARIO(CutOff, TheOnlyMasterThatReachesTheAgentsEndsUpLeading) {
  ServedApp s(world, ProbedOnEachHost(), EitherSetting(world));
  sim::MasterNode* const spared = s.cluster.masters()[s.random->Below(3)];
  for (const sim::MasterNode* master : s.cluster.masters()) {
    if (master != spared) s.CutFromAgents(*master);
  }
  EXPECT_NOW(s.KeepsServingFor(2min));
  EXPECT_NOW(s.cluster.Leader() == spared && s.IsRestored());
}

SCENARIO(CutOff, AMarathonWithoutAgentsHandsOver) {
  ServedApp s(world, ProbedOnEachHost(), EitherSetting(world));
  sim::FrameworkHostNode& old = s.group.AwaitLeader();
  s.CutFromAgents(old);
  EXPECT_NOW(s.KeepsServingFor(2min));
  EXPECT_NOW(s.group.Leader() != &old && s.IsRestored());
}

SCENARIO(CutOff, InstancesOutlastTheLossOfAllMastersAndMarathons) {
  ServedApp s(world, ProbedOnEachHost(), EitherSetting(world));
  const sim::MasterNode* const leader = s.cluster.Leader();
  for (const auto* master : s.cluster.masters()) s.CutFromAgents(*master);
  for (const auto* marathon : s.group.instances()) s.CutFromAgents(*marathon);
  EXPECT_NOW(s.KeepsServingFor(s.random->Between(2min, 4min)));
  EXPECT_NOW(s.cluster.Leader() == leader && s.Named() == s.original);
  s.cluster.Heal();
  EXPECT_NOW(s.KeepsServingFor(2min));
  EXPECT_NOW(s.IsRestored());
}

SCENARIO(CutOff, AShortCutFailsNoHealthCheck) {
  ServedApp s(world, {.probed = true}, /*replace_on_suspicion=*/false);
  for (int round = 0; round < 5; ++round) {
    s.CutFromAgents(s.group.AwaitLeader());
    EXPECT_NOW(s.KeepsServingFor(s.random->Between(3s, 10s)));
    s.cluster.Heal();
    EXPECT_NOW(s.KeepsServingFor(15s));
  }
}

SCENARIO(CutOff, AMarathonWithoutItsMasterHandsOver) {
  MarathonSetup s(world);
  s.Deploy({.id = "/old"});
  s.cluster.Cut({s.group.AwaitLeader()}, {s.cluster.AwaitLeader(60s)});
  const TestApp app;
  s.Put(app);
  EXPECT_SOON(s.Runs(app), 1min);
}

SCENARIO(CutOff, HandoversBecomeRareWhileNoMarathonHasAMaster) {
  MarathonSetup s(world);
  for (const auto* master : s.cluster.masters()) {
    for (const auto* marathon : s.group.instances())
      s.cluster.Cut({*master}, {*marathon});
  }
  std::set<const sim::FrameworkHostNode*> leaders;
  std::set<uint64_t> late_terms;
  for (int seconds = 0; seconds < 600; seconds += 5) {
    leaders.insert(&s.group.AwaitLeader());
    if (seconds > 360) late_terms.insert(s.group.AwaitLeader().epoch());
    world.RunFor(5s);
  }
  EXPECT_NOW(leaders.size() == 3 && late_terms.size() <= 2);
  s.cluster.Heal();
  s.Deploy({});
}

// The old leader has not noticed yet that it was deposed.
SCENARIO(CutOff, ADeposedMasterAnswersNoRead) {
  sim::Cluster cluster(
      world, {.builtin_election = true, .standby = true, .frameworks = 0});
  sim::ApiClient client(world, cluster.network());
  cluster.AwaitRegistered(120s);
  sim::MasterNode& old = cluster.AwaitLeader(60s);
  EXPECT_NOW(client.Call(old.address(), "GET", "/weights").status == 200);
  cluster.Cut({old}, cluster.Others(old));
  cluster.AwaitLeaderOtherThan(old, 60s);
  const http::Response read =
      world.seed() % 2 == 0 ? client.Call(old.address(), "GET", "/weights")
                            : client.Call(old.address(), "POST", "/api/v1",
                                          R"({"type":"GET_WEIGHTS"})");
  EXPECT_NOW(read.status == 503);
}

SCENARIO(SilentHost, ItsInstancesAreReplacedWithinSeconds) {
  ServedApp s(world,
              {.id = world.seed() % 3 == 0 ? "/pod" : "/web", .instances = 3},
              /*replace_on_suspicion=*/true, sim::StoreKind::kLog);
  REQUIRE_NOW(s.AgentOf(s.app) != nullptr);
  s.AgentOf(s.app)->LosePower();
  if (world.seed() % 2 == 0) s.LoseLeaders();
  EXPECT_NOW(s.TimeToRestore(1min) <= 15s);
  const size_t started = s.marathon.started();
  s.group.AwaitLeader().shell()->Abdicate("a suspicion must outlast the term");
  EXPECT_NOW(!world.RunUntil([&] { return !s.IsRestored(); }, 20s));
  EXPECT_NOW(s.marathon.started() == started);
}

SCENARIO(SilentHost, APauseOfFiveSecondsReplacesNothing) {
  ServedApp s(world, {.instances = 3}, /*replace_on_suspicion=*/true);
  for (sim::AgentNode* agent : s.cluster.agents()) {
    agent->PauseFor(5s);
    world.RunFor(s.random->Between(10s, 12s));
  }
  s.cluster.AwaitLeader(60s).PauseFor(5s);
  world.RunFor(20s);
  s.group.AwaitLeader().PauseFor(5s);
  world.RunFor(20s);
  EXPECT_NOW(s.marathon.started() == 3);
}

SCENARIO(SilentHost, ItsRebootDoesNotEndTheReplacement) {
  ServedApp s(world, {.instances = 1}, /*replace_on_suspicion=*/true);
  for (int round = 0; round < 3; ++round) {
    REQUIRE_SOON(s.IsRestored(), 30s);
    const std::string ip = s.Running().begin()->ip;
    for (sim::AgentNode* agent : s.cluster.agents()) {
      if (agent->address().ip != ip) continue;
      agent->LosePower();
      world.RunFor(25s);
      sim::MasterNode& leader = s.cluster.AwaitLeader(60s);
      leader.Kill();
      leader.Restart();
      world.RunFor(s.random->Between(15s, 30s));
      s.original = s.Running();
      agent->Restart();
      EXPECT_NOW(s.KeepsServingFor(15s));
    }
  }
}

// A rebooted agent first delivers the update that its task was healthy, and
// only then that it is gone. An upgrade must not stop the old instance in
// between.
SCENARIO(SilentHost, ALateReportOfHealthDoesNotEndTheOldInstance) {
  ServedApp s(world, {.constraint = R"("UNIQUE")", .health_check = true},
              EitherSetting(world));
  const sim::AgentNode* const old = s.AgentOf(s.app);
  ++s.app.revision;
  s.Put(s.app);
  REQUIRE_SOON(s.Running().size() == 2, 30s);
  for (sim::AgentNode* agent : s.cluster.agents()) {
    if (agent == old || !s.RunsOn(s.app, *agent)) continue;
    world.RunFor(500ms);
    s.cluster.Cut({*agent}, s.cluster.Others(*agent));
    world.RunFor(6s);  // The task passes its check.
    agent->LosePower();
    s.cluster.Heal();
    agent->Restart();
    break;
  }
  REQUIRE_SOON(s.marathon.started() == 3, 60s);
  EXPECT_NOW(s.KeepsServingFor(5s));
  EXPECT_SOON(s.IsRestored(), 60s);
}

SCENARIO(SilentHost, AReturningInstanceIsKept) {
  ServedApp s(world, {.instances = 3}, /*replace_on_suspicion=*/true);
  sim::AgentNode* const agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  agent->PauseFor(25s);
  EXPECT_NOW(s.KeepsServingFor(20s));
  EXPECT_NOW(s.Running().size() > 3 && s.Named().size() == 3);
  EXPECT_NOW(s.KeepsServingFor(1min));
  EXPECT_NOW(s.IsRestored());
}

SCENARIO(SilentHost, AnAppThatAllowsNoSurplusWaitsButLeavesDns) {
  TestApp app{.instances = 2, .constraint = R"("UNIQUE")"};
  if (EitherSetting(world)) {
    app.over_capacity = 0;
  } else {
    app.inactive_after_seconds = app.expunge_after_seconds = 20;
  }
  ServedApp s(world, app, /*replace_on_suspicion=*/true);
  REQUIRE_NOW(s.AgentOf(app) != nullptr);
  s.AgentOf(app)->LosePower();
  world.RunFor(15s);
  EXPECT_NOW(s.Named() == s.Running() && s.Named().size() == 1);
  world.RunFor(55s);
  EXPECT_NOW(s.marathon.started() == 2);
  EXPECT_NOW(s.TimeToRestore(2min) < 1min);
}

SCENARIO(SilentHost, AnAppWithoutSurplusDoesNotWaitTenMinutesForANewMaster) {
  ServedApp s(world,
              {.instances = EitherSetting(world) ? 1 : 3,
               .minimum_health = 0,
               .over_capacity = 0,
               .probed = true},
              /*replace_on_suspicion=*/false);
  REQUIRE_NOW(s.AgentOf(s.app) != nullptr);
  s.AgentOf(s.app)->LosePower();
  s.cluster.AwaitLeader(60s).LosePower();
  EXPECT_NOW(s.TimeToRestore(3min) < 100s);
}

SCENARIO(SilentHost, ItsTasksAreListedAsUnreachableUnderANewMaster) {
  ServedApp s(world, {.instances = 3}, /*replace_on_suspicion=*/true);
  REQUIRE_NOW(s.AgentOf(s.app) != nullptr);
  s.AgentOf(s.app)->LosePower();
  s.cluster.AwaitLeader(60s).LosePower();
  world.RunFor(2min);
  EXPECT_NOW(absl::StrContains(
      s.client.Call(s.group.AwaitLeader().address(), "GET", "/v2/tasks").body,
      "TASK_UNREACHABLE"));
}

SCENARIO(SilentHost, TheDeathOfMostHostsIsRecoveredFrom) {
  ServedApp s(world, {.instances = 3, .probed = true}, EitherSetting(world));
  s.cluster.agents()[0]->LosePower();
  s.cluster.agents()[1]->LosePower();
  if (world.seed() % 3 == 0) s.LoseLeaders();
  EXPECT_NOW(s.TimeToRestore(3min) < (EitherSetting(world) ? 30s : 100s));
  world.RunFor(1min);
  const uint64_t epoch = s.group.AwaitLeader().epoch();
  const sim::MasterNode* const master = s.cluster.Leader();
  world.RunFor(3min);
  EXPECT_NOW(s.group.AwaitLeader().epoch() == epoch &&
             s.cluster.Leader() == master);
  EXPECT_NOW(s.IsRestored());
}

// Another app could get the ports that the instance had.
SCENARIO(SilentHost, ItsLastAddressIsWithdrawnWhenANewAgentUsesIt) {
  ServedApp s(world,
              {.inactive_after_seconds = 900, .expunge_after_seconds = 900},
              EitherSetting(world));
  sim::AgentNode* const agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  agent->LosePower();
  world.RunFor(100s);
  EXPECT_NOW(s.Named() == s.original);
  agent->ChangeFlags([](auto& flags) { flags.work_dir += "-new"; });
  agent->Restart();
  s.Put({.id = "/other", .instances = 3, .constraint = R"("UNIQUE")"});
  EXPECT_SOON(s.Named().empty() && s.Balanced().empty(), 30s);
}

// The hosts answer, so the failed probes are the tasks' own fault.
SCENARIO(SilentHost, IsNotMistakenForInstancesThatAllHang) {
  ServedApp s(world, ProbedOnEachHost(), EitherSetting(world));
  const uint64_t epoch = s.group.AwaitLeader().epoch();
  for (sim::AgentNode* agent : s.cluster.agents()) {
    for (const auto& process : agent->processes()) {
      if (process->alive() &&
          process->name().starts_with(agent->name() + "/port"))
        process->Pause();
    }
  }
  EXPECT_SOON(s.marathon.started() == 6, 45s);
  EXPECT_NOW(s.group.AwaitLeader().epoch() == epoch);
}

}  // namespace
}  // namespace quorate::scenarios
