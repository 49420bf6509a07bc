// Agents that are drained or scheduled for maintenance.

#include "scenarios/marathon/faults/setup.h"

namespace quorate::scenarios {
namespace {

io::WallTime WallNow(MarathonSetup& s) {
  return s.client.process().clock().WallNow();
}

SCENARIO(MarathonMaintenance, InstancesMoveBeforeTheWindowWithoutAGap) {
  MarathonSetup s(world);
  const TestApp app{
      .instances = 4, .over_capacity = 0.25, .health_check = true};
  s.Deploy(app);
  sim::AgentNode* agent = s.AgentOf(app);
  REQUIRE_NOW(agent != nullptr);
  s.Require(app, 4, 5);
  s.master.ScheduleMaintenance(*agent, WallNow(s) + 10min);
  world.RunFor(4min);
  EXPECT_NOW(s.marathon.started() == 4);
  EXPECT_NOW(s.master.MaintenanceAnswer() == "ACCEPT");
  world.RunFor(s.random->Between(60s, 80s));
  s.group.AwaitLeader().Kill();
  EXPECT_SOON(!s.RunsOn(app, *agent), 3min);
  s.marathon.AwaitSettled(1min);
}

SCENARIO(MarathonMaintenance, AnInstanceWithNowhereToGoKeepsRunning) {
  MarathonSetup s(world);
  const TestApp app{.instances = 3, .constraint = R"("UNIQUE")"};
  s.Deploy(app);
  const auto waits = [&] {
    const marathon::State* state = s.marathon.state();
    return state && state->FindWorkload(app.id) &&
           state->FindWorkload(app.id)->queue;
  };
  s.master.ScheduleMaintenance(*s.cluster.agents()[0], WallNow(s));
  EXPECT_SOON(waits(), 1min);
  world.RunFor(5min);
  s.master.CancelMaintenance();
  EXPECT_SOON(!waits(), 1min);
  EXPECT_NOW(s.Runs(app) && s.marathon.started() == 3);
}

SCENARIO(MarathonMaintenance, TheInstancesOfADrainedAgentAreReplacedAtOnce) {
  MarathonSetup s(world);
  const TestApp app{.instances = 6};
  s.Deploy(app);
  sim::AgentNode* agent = s.AgentOf(app);
  REQUIRE_NOW(agent != nullptr);
  s.master.Drain(*agent);
  EXPECT_SOON(!s.RunsOn(app, *agent) && s.Runs(app), 15s);
  s.marathon.AwaitSettled(10s);
  REQUIRE_NOW(s.marathon.state() && s.marathon.state()->FindWorkload(app.id));
  EXPECT_NOW(!s.marathon.state()->FindWorkload(app.id)->last_failure);
}

}  // namespace
}  // namespace quorate::scenarios
