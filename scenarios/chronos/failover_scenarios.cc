// Chronos under crashes and partitions. ChronosUser::Verify matches every due
// time to exactly one run or one recorded reason.

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "scenarios/chronos/chronos_user.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

using sim::FrameworkHostNode;

// A failover that is shorter than the period misses no run, whenever it
// happens, and the dependent follows each run of its parent.
SCENARIO(Chronos, LeaderCrashesMissNoRun) {
  ChronosCluster c(world);
  const auto random = world.NewRandom(kScenarioStream);
  c.cluster.Supervise();
  c.user.AddPeriodic("extract", 6, 60s, "'command':'sleep 1','retries':0");
  c.user.AddDependent("load", "extract", "'command':'true','retries':0");
  for (int i = 0; i < 6; ++i) {
    // From just before the due time until the dependent has run.
    const io::Duration jitter = random->Between(0ms, i % 2 ? 1500ms : 150ms);
    world.After(30s + i * 60s - 100ms + jitter, "kill the leader", [&c] {
      if (FrameworkHostNode* leader = c.group.Leader()) leader->Kill();
    });
  }
  world.RunFor(6min);
  c.user.Verify(10min);
  EXPECT_NOW(c.user.Count("extract", "succeeded") == 6);
  EXPECT_NOW(c.user.Count("load", "succeeded") == 6);
}

// All instances lose power while their disks are slow: between an offer and
// the launch, or between the end of a task and its acknowledgement.
SCENARIO(Chronos, PowerLossDuringACommitRunsNothingTwice) {
  ChronosCluster c(world);
  const auto random = world.NewRandom(kScenarioStream);
  c.user.AddPeriodic("job", 3, 120s, "'command':'true','retries':0");
  world.RunFor(29s);
  for (FrameworkHostNode* node : c.group.instances()) node->SetDiskStall(300ms);
  // In some runs other changes keep the store busy, so that the intent to
  // launch has to wait for its turn.
  const int others = world.seed() % 4 == 0 ? 20 : 0;
  for (int i = 0; i < others; ++i) {
    world.After(i * 250ms, "post a job", [&c, i] {
      c.client.Send(
          c.group.instances().front()->address(), "POST",
          "/v1/scheduler/iso8601",
          absl::StrCat(R"({"name":"other)", i, R"(","command":"true",)",
                       R"("schedule":"R/2040-01-01T00:00:00Z/P1D"})"),
          [](const http::Response&) {});
    });
  }
  world.RunFor(random->Between(1s, 5s));
  for (FrameworkHostNode* node : c.group.instances()) {
    node->LosePower();
    node->SetDiskStall(0ms);
  }
  world.RunFor(5s);
  c.cluster.EndDisturbances();
  c.user.Verify(15min);
  EXPECT_NOW(c.user.Count("job", "succeeded") == 3);
}

// A leader that is cut off from its store but not from Mesos must not launch.
SCENARIO(Chronos, DeposedLeaderLaunchesNothing) {
  ChronosCluster c(world);
  const auto random = world.NewRandom(kScenarioStream);
  c.user.AddPeriodic("job", 10, 10s, "'command':'sleep 1','concurrent':true");
  world.RunFor(random->Between(28s, 42s));
  FrameworkHostNode& old = c.group.AwaitLeader();
  sim::Cluster::Side store;
  for (sim::Host* server : c.cluster.zookeepers()) store.emplace_back(*server);
  for (FrameworkHostNode* node : c.group.instances()) {
    if (node != &old) store.emplace_back(*node);
  }
  c.cluster.Cut({old}, store);
  c.group.AwaitLeaderOtherThan(old);
  world.RunFor(20s);
  c.cluster.Heal();
  c.user.Verify(10min);
  EXPECT_NOW(c.user.Count("job", "succeeded") >= 7);
}

SCENARIO(Chronos, ALeaderWithoutItsMasterHandsOver) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 2, 120s, "'command':'true'");
  world.RunFor(25s);
  FrameworkHostNode& old = c.group.AwaitLeader();
  c.cluster.Cut({old}, {c.cluster.AwaitLeader(60s)});
  c.group.AwaitLeaderOtherThan(old, 1min);
  c.user.Verify(10min);
  EXPECT_NOW(c.user.Count("job", "succeeded") == 2);
}

// The old leader is idle, and has not noticed that it was deposed.
SCENARIO(Chronos, ReadsAreCurrentWithoutAWrite) {
  ChronosCluster c(world);
  FrameworkHostNode& old = c.group.AwaitLeader();
  const auto records = [&] {
    return old.shell()->metrics().at("store/records_written");
  };
  const auto list = [&] {
    return c.client.Call(old.address(), "GET", "/v1/scheduler/jobs");
  };
  world.RunFor(60s);
  REQUIRE_NOW(old.leader() != nullptr);
  const double written = records();
  EXPECT_NOW(list().body == "[]");
  EXPECT_NOW(old.leader() != nullptr && records() == written);
  old.Pause();
  c.cluster.Cut({old}, c.cluster.Others(old));
  c.group.AwaitLeaderOtherThan(old);
  c.user.AddPeriodic("job", 1, 60s, "'command':'true'");
  old.Resume();
  EXPECT_SAFE(list().body != "[]");
}

// The due times of an outage are recorded, and the latest is still launched
// unless its epsilon has passed.
SCENARIO(Chronos, OutageIsRecordedAsMissedRuns) {
  ChronosCluster c(world);
  c.user.AddPeriodic("late", 6, 120s, "'command':'true'");
  c.user.AddPeriodic("strict", 6, 120s, "'command':'true','epsilon':'PT20S'");
  EXPECT_SOON(c.user.runs().starts("strict").size() == 1, 60s);
  world.RunFor(10s);
  for (FrameworkHostNode* node : c.group.instances()) node->Kill();
  world.RunFor(380s);
  c.cluster.EndDisturbances();
  c.user.Verify(15min);
  EXPECT_NOW(c.user.Count("late", "missed") == 2);
  EXPECT_NOW(c.user.Count("strict", "missed") == 3);
}

// The job is not at fault, so the run has not failed.
SCENARIO(Chronos, ARebootLosesTheRun) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 1, 60s, "'command':'sleep 100','retries':0");
  EXPECT_SOON(c.user.runs().starts("job").size() == 1, 60s);
  for (sim::AgentNode* agent : c.cluster.agents()) {
    agent->LosePower();
    agent->Restart();
  }
  c.user.Verify(5min);
  EXPECT_NOW(c.user.Count("job", "lost") == 1);
}

// Runs continue across a failover of the Mesos master.
SCENARIO(Chronos, MasterFailoverMissesNoRun) {
  ChronosCluster c(world, SimulatedOptions(), /*masters=*/3);
  const auto random = world.NewRandom(kScenarioStream);
  c.user.AddPeriodic("job", 3, 120s, "'command':'sleep 2','retries':0");
  world.RunFor(random->Between(29s, 33s));
  c.cluster.AwaitLeader(60s).Kill();
  c.user.Verify(15min);
  EXPECT_NOW(c.user.Count("job", "succeeded") == 3);
}

// Waits until the job's first command runs, and returns its agent.
sim::AgentNode& AwaitAgentOf(sim::World& world, ChronosCluster& c,
                             const std::string& job) {
  world.RunUntil([&] { return c.user.runs().Running(job) == 1; }, 60s);
  const std::string id(
      c.user.History(job)["runs"][0]["attempts"][0]["agentId"].AsString());
  if (sim::AgentNode* agent = c.cluster.AgentWithId(id)) return *agent;
  world.FailStuck("job " + job + " has not started");
  return *c.cluster.agents().front();
}

std::string RetireCall(const std::string& agent_id) {
  return absl::StrCat(
      R"({"type":"MARK_AGENT_GONE","mark_agent_gone":{"agent_id":{"value":")",
      agent_id, R"("}}})");
}

// A task on a partitioned agent may still be running, so its run is recorded as
// lost instead of being retried, and the task is killed when the agent returns.
// Only a concurrent job gives a run up.
SCENARIO(Chronos, UnreachableTaskIsLostAndNotRetried) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 1, 60s,
                     "'command':'sleep 9999','retries':5,'concurrent':true");
  sim::AgentNode& agent = AwaitAgentOf(world, c, "job");
  c.cluster.Cut({agent}, c.cluster.Others(agent));
  c.user.Verify(10min);
  EXPECT_NOW(c.user.Count("job", "lost") == 1);
  c.cluster.Heal();
  EXPECT_SOON(c.user.runs().Running("job") == 0, 15min);
  EXPECT_NOW(c.user.runs().starts("job").size() == 1);
}

// No run starts beside one that is cut off, and its result still counts.
SCENARIO(Chronos, AJobWaitsForItsUnreachableRun) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 8, 120s, "'command':'sleep 500'");
  sim::AgentNode& agent = AwaitAgentOf(world, c, "job");
  c.cluster.Cut({agent}, c.cluster.Others(agent));
  world.RunFor(10min);
  EXPECT_NOW(c.user.runs().starts("job").size() == 1);
  EXPECT_NOW(absl::StrContains(
      c.user.Call("GET", "/job/job/runs").body,
      absl::StrCat("'mesos drain ", agent.id(), " --mark_gone --now'")));
  c.cluster.Heal();
  c.user.Verify(30min);
  EXPECT_NOW(c.user.Count("job", "lost") == 0);
  EXPECT_NOW(c.user.Count("job", "succeeded") == 2);
}

SCENARIO(Chronos, AJobGoesOnWhenTheAgentOfItsRunIsRetired) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 9, 60s, "'command':'sleep 30'");
  sim::AgentNode& agent = AwaitAgentOf(world, c, "job");
  const std::string retire = RetireCall(agent.id());
  agent.PowerOff();
  world.RunFor(5min);
  EXPECT_NOW(c.user.runs().starts("job").size() == 1);
  const io::Endpoint master = c.cluster.AwaitLeader(60s).address();
  EXPECT_NOW(c.client.Call(master, "POST", "/api/v1", retire).status == 200);
  c.user.Verify(10min);
  EXPECT_NOW(c.user.Count("job", "lost") == 1);
  EXPECT_NOW(c.user.Count("job", "succeeded") >= 2);
}

SCENARIO(Chronos, AJobThatIsCreatedAgainWaitsForItsFormerRun) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 1, 60s, "'command':'sleep 9999'");
  sim::AgentNode& agent = AwaitAgentOf(world, c, "job");
  c.cluster.Cut({agent}, c.cluster.Others(agent));
  REQUIRE_NOW(c.user.Call("DELETE", "/job/job").status == 204);
  EXPECT_NOW(absl::StrContains(c.user.Call("GET", "/job/job/runs").body,
                               agent.id() + " --mark_gone --now'"));
  c.group.AwaitLeader().Kill();
  c.user.AddPeriodic("job", 1, 60s, "'command':'true'");
  world.RunFor(5min);
  EXPECT_NOW(absl::StrContains(c.user.Call("GET", "/job/job/runs").body,
                               agent.id() + " --mark_gone --now'"));
  c.cluster.Heal();
  EXPECT_SOON(c.user.runs().starts("job").size() == 2, 5min);
}

// The master prunes the unreachable agent, and then reports TASK_UNKNOWN.
SCENARIO(Chronos, ARunIsAwaitedAfterItsAgentIsForgotten) {
  ChronosCluster c(world);
  sim::MasterNode& master = c.cluster.AwaitLeader(60s);
  master.ChangeFlags([](master::MasterOptions& flags) {
    flags.registry_gc_interval = flags.registry_max_agent_age = 1min;
  });
  master.Kill();
  master.Restart();
  world.RunFor(2min);
  c.user.AddPeriodic("job", 99, 60s, "'command':'sleep 9999'");
  sim::AgentNode& agent = AwaitAgentOf(world, c, "job");
  const std::string retire = RetireCall(agent.id());
  c.cluster.Cut({agent}, c.cluster.Others(agent));
  world.RunFor(20min);
  EXPECT_NOW(absl::StrContains(c.user.Call("GET", "/job/job/runs").body,
                               "TASK_UNKNOWN"));
  EXPECT_NOW(c.user.runs().starts("job").size() == 1);
  agent.PowerOff();
  EXPECT_NOW(
      c.client.Call(master.address(), "POST", "/api/v1", retire).status == 200);
  EXPECT_SOON(c.user.runs().starts("job").size() == 2, 70s);
}

// The run outlasts SIGTERM, and the next is due every second.
SCENARIO(Chronos, ARunIsGoneOnlyWhenItsAgentHasEndedIt) {
  ChronosCluster c(world);
  c.user.AddPeriodic(
      "job", 30, 1s,
      R"('command':'trap \u0027\u0027 TERM; sleep 20','retries':0)");
  sim::AgentNode& agent = AwaitAgentOf(world, c, "job");
  REQUIRE_NOW(agent.role() != nullptr);
  agent.process()->Run([&agent] { agent.role()->ShutDown(); });
  c.cluster.AwaitExit(agent, io::kExitOk, 30s);
  c.user.Verify(5min);
  EXPECT_NOW(c.user.Count("job", "lost") == 1);
  EXPECT_NOW(c.user.Count("job", "succeeded") >= 1);
}

// A run that a drain interrupts is retried elsewhere, and its dependent runs.
SCENARIO(Chronos, DrainedRunIsRetried) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 1, 60s, "'command':'sleep 30','retries':1");
  c.user.AddDependent("child", "job", "'command':'true'");
  const std::string drain = DrainCall(AwaitAgentOf(world, c, "job").id());
  const io::Endpoint master = c.cluster.AwaitLeader(60s).address();
  EXPECT_NOW(c.client.Call(master, "POST", "/api/v1", drain).status == 200);
  c.user.Verify(10min);
  EXPECT_NOW(c.user.runs().starts("job").size() == 2);
  EXPECT_NOW(c.user.Count("child", "succeeded") == 1);
}

// The machine that holds all instances is stalled. They keep their leader.
SCENARIO(Chronos, StallOfAllInstancesKeepsTheLeader) {
  ChronosCluster c(world);
  world.RunFor(10s);
  const FrameworkHostNode* const leader = &c.group.AwaitLeader();
  for (FrameworkHostNode* node : c.group.instances()) node->PauseFor(4s);
  EXPECT_NOW(!world.RunUntil([&] { return c.group.Leader() != leader; }, 20s));
}

// The leader dies right after it has acknowledged the deletion.
SCENARIO(Chronos, DeletedJobStaysDeletedAndItsTaskIsKilled) {
  ChronosCluster c(world);
  c.user.AddPeriodic("job", 99, 20s, "'command':'sleep 999','concurrent':true");
  EXPECT_SOON(c.user.runs().Running("job") == 2, 90s);
  REQUIRE_NOW(c.user.Call("DELETE", "/job/job").status == 204);
  c.group.AwaitLeader().Kill();
  EXPECT_SOON(c.user.runs().Running("job") == 0, 120s);
  world.RunFor(120s);
  EXPECT_NOW(c.user.runs().starts("job").size() == 2);
  EXPECT_SAFE(c.user.Call("GET", "/job/job").status != 200);
}

// After an outage that is longer than --failover_timeout, Chronos records the
// tasks that Mesos has killed as lost and subscribes as a new framework.
SCENARIO(Chronos, RemovedFrameworkSubscribesAgain) {
  chronos::ChronosOptions options = SimulatedOptions();
  options.mesos.failover_timeout = 30s;
  ChronosCluster c(world, options);
  c.user.AddPeriodic("long", 1, 60s, "'command':'sleep 9999'");
  c.user.AddPeriodic("short", 2, 300s, "'command':'true'");
  world.RunFor(45s);
  for (FrameworkHostNode* node : c.group.instances()) node->Kill();
  EXPECT_SOON(c.user.runs().Running("long") == 0, 15min);
  c.cluster.EndDisturbances();
  c.user.Verify(15min);
  EXPECT_NOW(c.user.Count("long", "lost") == 1);
  EXPECT_NOW(c.user.Count("short", "succeeded") == 2);
}

}  // namespace
}  // namespace quorate::scenarios
