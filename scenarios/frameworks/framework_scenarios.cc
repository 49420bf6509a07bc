// How masters handle faulty and hostile frameworks.

#include <algorithm>
#include <string>
#include <vector>

#include "core/master/state/cluster.h"
#include "scenarios/scenario.h"
#include "sim/cluster.h"

namespace quorate::scenarios {
namespace {

using sim::AgentNode;
using sim::Cluster;
using sim::Fault;
using sim::FrameworkNode;
using sim::MasterNode;

// True if the task ran from start to finish. Updates may be duplicated.
bool RanToCompletion(std::vector<std::string> states) {
  states.erase(std::unique(states.begin(), states.end()), states.end());
  return states == std::vector<std::string>{"TASK_STARTING", "TASK_RUNNING",
                                            "TASK_FINISHED"};
}

}  // namespace

// A framework that reconnects repeatedly keeps its id, and its tasks are not
// disturbed.
SCENARIO(Frameworks, RepeatedReconnectsLoseNoTask) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 2});
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("long", "sleep 30");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::string id = framework.id();
  REQUIRE_NOW(!id.empty());
  for (int round = 0; round < 5; ++round) {
    framework.Reconnect(10);
    world.RunFor(4s);
  }
  EXPECT_NOW(world.faults().of(Fault::kFrameworkReconnects) > 0);
  c.AwaitTask("long", "TASK_FINISHED", 60s);
  EXPECT_SAFE(framework.id() == id);
  c.AwaitService();
  c.AwaitSettled();
}

// A custom executor runs all of its framework's tasks on an agent, and survives
// a restart of the agent.
SCENARIO(Frameworks, ACustomExecutorSurvivesAnAgentRestart) {
  Cluster c(world, {.masters = 1,
                    .quorum = 1,
                    .agents = 1,
                    .framework = {.has_executor = true}});
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  AgentNode& agent = *c.agents()[0];
  framework.Launch("ends during the restart", "sleep 10");
  framework.Launch("runs on", "sleep 40");
  c.AwaitTask("ends during the restart", "TASK_RUNNING", 30s);
  c.AwaitTask("runs on", "TASK_RUNNING", 30s);
  agent.Kill();
  world.RunFor(15s);
  agent.Restart();
  c.AwaitTask("ends during the restart", "TASK_FINISHED", 60s);
  c.AwaitTask("runs on", "TASK_FINISHED", 60s);
  framework.Launch("later", "sleep 1");
  c.AwaitTask("later", "TASK_FINISHED", 60s);
  EXPECT_NOW(agent.processes().size() == 3);  // Two agents and an executor.
  c.AwaitService();
  c.AwaitSettled();
}

// The latest subscription with a framework id wins. The previous scheduler is
// notified and may subscribe again.
SCENARIO(Frameworks, TheSecondSubscriptionWins) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 1});
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("long", "sleep 20");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  framework.SubscribeTwice();
  EXPECT_SOON(!framework.errors().empty(), 30s);
  EXPECT_NOW(framework.errors().back() == "Framework failed over");
  EXPECT_SOON(world.faults().of(Fault::kSubscribedTwice) == 1, 10s);
  EXPECT_SOON(framework.subscribed(), 30s);
  c.AwaitTask("long", "TASK_FINISHED", 60s);
  c.AwaitService();
  c.AwaitSettled();
}

// A launch on an offer that no longer exists runs nothing and gets
// TASK_DROPPED.
SCENARIO(Frameworks, AnOfferThatIsGoneLaunchesNothing) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 1});
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("first", "sleep 1");
  c.AwaitTask("first", "TASK_FINISHED", 30s);
  REQUIRE_NOW(framework.Reached("first", "TASK_FINISHED"));
  framework.AcceptStale();
  EXPECT_SOON(framework.Ended("stale0-framework"), 30s);
  EXPECT_NOW(framework.States("stale0-framework") ==
             std::vector<std::string>{"TASK_DROPPED"});
  EXPECT_NOW(world.faults().of(Fault::kStaleOfferAccepted) == 1);
  EXPECT_SAFE(c.checks().task_truth().started() == 1);
  c.AwaitService();
}

// An acknowledgement that matches no update is ignored, and pending updates are
// still delivered.
SCENARIO(Frameworks, AnUnknownAcknowledgementIsIgnored) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 1});
  c.AwaitRegistered(60s);
  c.framework().Launch("long", "sleep 10");
  c.AwaitTask("long", "TASK_STARTING", 30s);
  for (int i = 0; i < 20; ++i) {
    c.framework().AcknowledgeUnknown();
    world.RunFor(500ms);
  }
  c.AwaitTask("long", "TASK_FINISHED", 60s);
  EXPECT_NOW(RanToCompletion(c.framework().States("long")));
  EXPECT_NOW(world.faults().of(Fault::kUnknownAcknowledged) == 20);
  c.AwaitSettled();
}

// A task id may be reused once its task has ended. Before that, the second
// launch is rejected and the first task continues. While the first task's
// executor still exists, the launch is reported as dropped.
SCENARIO(Frameworks, ATaskIdIsUsedAgain) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 1});
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  framework.LaunchNextTwice();
  framework.Launch("twin", "sleep 3");
  c.AwaitTask("twin", "TASK_FINISHED", 30s);
  EXPECT_NOW(RanToCompletion(framework.States("twin")));
  EXPECT_NOW(world.faults().of(Fault::kTaskIdReused) == 1);
  EXPECT_NOW(framework.ReuseId());
  EXPECT_SOON(framework.Ended("twin"), 60s);
  // This launch races with the removal of the first executor.
  const bool dropped = framework.States("twin").back() == "TASK_DROPPED";
  EXPECT_NOW(dropped || framework.States("twin").back() == "TASK_FINISHED");
  const int started = dropped ? 1 : 2;
  for (int run = started + 1; run <= started + 5; ++run) {
    world.RunFor(3s);
    EXPECT_NOW(framework.ReuseId());
    EXPECT_SOON(framework.Ended("twin"), 60s);
    EXPECT_NOW(framework.States("twin").back() == "TASK_FINISHED");
    EXPECT_NOW(c.checks().task_truth().started() == run);
  }
  EXPECT_NOW(world.faults().of(Fault::kTaskIdReused) == started + 5);
  c.AwaitSettled();
}

// If two agents report tasks with the same id, the task launched last counts,
// whichever agent reregisters first with a new leader.
SCENARIO(Frameworks, OfTwoTasksWithOneIdTheLaterCounts) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 2});
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  MasterNode& master = *c.masters()[0];
  AgentNode& former = *c.agents()[0];
  AgentNode& later = *c.agents()[1];
  framework.LaunchOnlyOn(former.ip());
  framework.Launch("twin", "sleep 5");
  c.AwaitTask("twin", "TASK_RUNNING", 30s);
  world.RunFor(1s);
  // The acknowledgement of the terminal update does not reach the agent.
  c.CutOneWay({master}, {former});
  c.AwaitTask("twin", "TASK_FINISHED", 30s);
  framework.LaunchOnlyOn(later.ip());
  EXPECT_NOW(framework.ReuseId());
  EXPECT_SOON(framework.States("twin").back() == "TASK_RUNNING", 30s);
  framework.Kill();
  master.LosePower();
  c.Heal();
  c.Cut({later}, c.Others(later));
  master.Restart();
  world.RunFor(30s);
  c.Heal();
  world.RunFor(30s);
  framework.Restart();
  EXPECT_SOON(framework.Ended("twin"), 60s);
  c.AwaitSettled();
}

// Neither the acknowledgement of a terminal update nor the next task with the
// same id reaches the agent. The old terminal update is not attributed to the
// new task.
SCENARIO(Frameworks, AReusedTaskIdGetsItsOwnTerminalUpdate) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 1});
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("twin", "sleep 5");
  c.AwaitTask("twin", "TASK_RUNNING", 30s);
  world.RunFor(1s);
  c.CutOneWay({*c.masters()[0]}, {*c.agents()[0]});
  c.AwaitTask("twin", "TASK_FINISHED", 30s);
  EXPECT_NOW(framework.ReuseId());
  world.RunFor(60s);
  c.Heal();
  EXPECT_SOON(framework.Ended("twin"), 90s);
  EXPECT_NOW(framework.States("twin").back() == "TASK_DROPPED");
  c.AwaitSettled();
}

// Ten thousand simultaneous calls are all answered without delaying other
// clients.
SCENARIO(Frameworks, TenThousandCallsAtOnce) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 2, .frameworks = 2});
  c.AwaitRegistered(60s);
  FrameworkNode& noisy = *c.frameworks()[0];
  FrameworkNode& quiet = *c.frameworks()[1];
  EXPECT_SOON(noisy.subscribed() && quiet.subscribed(), 30s);
  noisy.Flood(10'000);
  EXPECT_SOON(noisy.flood_answers() > 0, 10s);
  quiet.Launch("short", "sleep 1");
  c.AwaitTask("short", "TASK_FINISHED", 20s);
  EXPECT_SOON(noisy.flood_answers() == 10'000, 120s);
  EXPECT_NOW(noisy.flood_accepted() == 10'000);
  EXPECT_NOW(world.faults().of(Fault::kCallFlood) == 1);
  c.AwaitService();
}

// A framework that does not read its event stream is disconnected when its
// backlog is too large. It resubscribes and receives the updates that it
// missed.
SCENARIO(Frameworks, ASlowReaderIsCutOff) {
  Cluster c(world, {.masters = 1,
                    .quorum = 1,
                    .agents = 1,
                    .framework = {.media = api::MediaType::kJson}});
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("long", "sleep 30");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  framework.Flood(150, 1000);
  // The framework's calls are in flight, and it will not read the replies.
  EXPECT_SOON(framework.flood_answers() > 0, 30s);
  framework.ReadNothingFor(240s);
  world.RunFor(200s);
  const master::Master* const master = c.masters()[0]->role();
  EXPECT_NOW(master != nullptr);
  const auto* const known = master->cluster().FindFramework(framework.id());
  EXPECT_NOW(known != nullptr && !known->connected());
  world.RunFor(50s);
  EXPECT_NOW(world.faults().of(Fault::kSlowConsumer) == 1);
  c.AwaitTask("long", "TASK_FINISHED", 60s);
  c.AwaitService();
  c.AwaitSettled();
}

// A framework that returns after a long absence receives its missed updates
// promptly, although the agent's next retry would be minutes away.
SCENARIO(Frameworks, MissedUpdatesArriveOnResubscription) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 1});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("long", "sleep 20");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  c.Cut({framework}, c.Others(framework));
  world.RunFor(random->Between(200s, 900s));
  EXPECT_NOW(!framework.Ended("long"));
  c.Heal();
  EXPECT_SOON(framework.subscribed(), 90s);
  // If the agent has just sent the update, it retries after ten seconds.
  c.AwaitTask("long", "TASK_FINISHED", 15s);
}

// A framework returns just as its failover_timeout expires. Either it keeps its
// id and its tasks, or it is removed: then its tasks are killed, it is
// notified, and it may subscribe as a new framework.
SCENARIO(Frameworks, TheFailoverTimeoutIsKeptAtItsEdge) {
  Cluster c(world, {.masters = 1,
                    .quorum = 1,
                    .agents = 1,
                    .framework = {.failover_timeout = 20s}});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  FrameworkNode& framework = c.framework();
  framework.Launch("long", "sleep 60");
  c.AwaitTask("long", "TASK_RUNNING", 30s);
  const std::string id = framework.id();
  const int subscriptions = framework.subscriptions();
  framework.Kill();
  world.RunFor(random->Between(19500ms, 20500ms));
  framework.Restart();
  EXPECT_SOON(framework.subscriptions() > subscriptions, 60s);
  if (framework.id() == id) {
    c.AwaitTask("long", "TASK_FINISHED", 120s);
    EXPECT_NOW(RanToCompletion(framework.States("long")));
  } else {
    EXPECT_NOW(framework.errors().back() == "Framework has been removed");
    EXPECT_SOON(c.checks().task_truth().running() == 0, 30s);
    EXPECT_NOW(!framework.Reached("long", "TASK_FINISHED"));
  }
  c.AwaitService();
  c.AwaitSettled();
}

// A task is reported unreachable only after the registry has marked its agent
// so, and is running again when the agent returns.
SCENARIO(Tasks, AreUnreachableAndComeBack) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 2});
  c.AwaitRegistered(60s);
  c.framework().Launch("lonely", "sleep 300");
  c.AwaitTask("lonely", "TASK_RUNNING", 30s);
  AgentNode* const found = c.AgentWithId(c.framework().AgentOf("lonely"));
  EXPECT_NOW(found != nullptr);
  AgentNode& agent = *found;
  c.Cut({agent}, c.Others(agent));
  c.AwaitTask("lonely", "TASK_UNREACHABLE", 180s);
  c.Heal();
  c.AwaitRegistered(180s);
  EXPECT_SOON(c.framework().States("lonely").back() == "TASK_RUNNING", 60s);
  c.AwaitTask("lonely", "TASK_FINISHED", 400s);
  c.AwaitSettled();
}

// A launch that is lost on its way to the agent is reported to the framework.
SCENARIO(Tasks, ALaunchIsLostOnItsWay) {
  Cluster c(world, {.masters = 1, .quorum = 1, .agents = 1});
  auto random = world.NewRandom(kScenarioStream);
  c.AwaitRegistered(60s);
  AgentNode& agent = *c.agents().front();
  MasterNode& master = *c.masters().front();
  // The link is reconnected only after the framework has accepted an offer.
  c.CutOneWay({master}, {agent});
  for (int i = 0; i < 3; ++i) {
    c.framework().Launch(absl::StrCat("lost", i), "sleep 1");
    world.RunFor(random->Between(500ms, 1500ms));
  }
  world.RunFor(random->Between(10s, 40s));
  c.Heal();
  c.AwaitService();
  c.AwaitSettled();
}

namespace {

constexpr sim::FrameworkFaults kEveryMisdeed{.reconnect = 0.05,
                                             .subscribe_twice = 0.05,
                                             .stale_accept = 0.1,
                                             .unknown_acknowledge = 0.2,
                                             .flood = 0.01,
                                             .flood_calls = 500,
                                             .slow = 0.02,
                                             .slow_for = 10s,
                                             .reuse_id = 0.2};

void Disturb(Cluster& c, io::Random& random) {
  MasterNode& master = *c.masters()[random.Below(c.masters().size())];
  AgentNode& agent = *c.agents()[random.Below(c.agents().size())];
  switch (random.Below(6)) {
    case 0:
      return master.Kill();
    case 1:
      return agent.Kill();
    case 2:
      return agent.LosePower();
    case 3:
      return c.Cut({agent}, c.Others(agent));
    case 4:
      return c.AnyFramework(random).Kill();
    default:
      return c.Heal();
  }
}

}  // namespace

// Frameworks misbehave in every way while masters and agents die and links
// break. After the faults end, all components agree again.
SCENARIO(RandomFaults, MisbehavingFrameworksConverge) {
  Cluster c(world, {.masters = 3, .quorum = 2, .agents = 3, .frameworks = 2});
  c.Supervise();
  auto random = world.NewRandom(kFaultPhaseStream);
  c.AwaitRegistered(60s);
  for (FrameworkNode* framework : c.frameworks()) {
    framework->Misbehave(kEveryMisdeed);
  }
  for (int step = 0; step < 30 && !world.failure(); ++step) {
    const auto seconds = random->Below(20);
    c.AnyFramework(*random).Launch(absl::StrCat("task", step),
                                   absl::StrCat("sleep ", seconds));
    Disturb(c, *random);
    world.RunFor(random->Between(100ms, 5s));
  }
  c.EndDisturbances();
  c.AwaitService();
  c.AwaitSettled();
}

}  // namespace quorate::scenarios
