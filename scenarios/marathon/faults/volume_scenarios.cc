// Resident apps. sim::ResidentVolumes checks every launch and every release.

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"
#include "scenarios/marathon/faults/setup.h"

namespace quorate::scenarios {
namespace {

struct VolumeSetup : MarathonSetup {
  VolumeSetup(sim::World& world, int instances,
              const std::string& id = "/db/store")
      : MarathonSetup(world) {
    app.id = id;
    marathon.EnableVolumes();
    app.instances = instances;
    Deploy(app);
  }

  // The ids of the instances whose tasks run.
  std::set<std::string> Running() {
    std::set<std::string> ids;
    for (const auto& task : marathon.truth().Of(app.id)) {
      ids.insert(sim::RunningTasks::InstanceOf(task.id));
    }
    return ids;
  }

  void Kill(bool wipe = false) {
    const auto tasks = marathon.truth().Of(app.id);
    REQUIRE_NOW(!tasks.empty());
    marathon.KillTask(group.AwaitLeader(), tasks.front(), wipe);
    world.RunFor(5s);
    marathon.AwaitSettled(2min);
  }

  TestApp app{.id = "/db/store", .minimum_health = 0.5, .health_check = true};
};

SCENARIO(MarathonVolumes, InstancesReturnToTheirData) {
  VolumeSetup s(world, 3);
  const std::set<std::string> instances = s.Running();
  s.Kill();
  s.Require(s.app, 2, 3);
  ++s.app.revision;
  s.Put(s.app);
  world.RunFor(s.random->Between(0s, 5s));
  s.group.AwaitLeader().Kill();
  s.marathon.AwaitSettled(3min);
  s.marathon.truth().on_change = nullptr;
  for (sim::AgentNode* agent : s.cluster.agents()) agent->LosePower();
  s.cluster.AwaitLeader(60s).Kill();
  s.cluster.EndDisturbances();
  s.marathon.AwaitSettled(5min);
  EXPECT_NOW(s.Runs(s.app) && s.Running() == instances);
  EXPECT_NOW(s.marathon.truth().started() == 10);
  EXPECT_NOW(s.master.ReservedInstances() == instances);
}

SCENARIO(MarathonVolumes, APodReturnsToItsDataUntilItIsWipedOrDeleted) {
  VolumeSetup s(world, 2, "/db/pod");
  const std::set<std::string> instances = s.Running();
  s.Kill();
  ++s.app.revision;
  s.Deploy(s.app);
  s.group.AwaitLeader().Kill();
  for (sim::AgentNode* agent : s.cluster.agents()) agent->LosePower();
  s.cluster.EndDisturbances();
  s.marathon.AwaitSettled(5min);
  EXPECT_NOW(s.Runs(s.app) && s.Running() == instances);
  s.Kill(/*wipe=*/true);
  EXPECT_NOW(s.marathon.volumes().used() == 3);

  const auto tasks = s.marathon.truth().Of(s.app.id);
  REQUIRE_NOW(tasks.size() == 2);
  s.app.instances = 0;
  s.Deploy(s.app);
  s.marathon.KillTask(s.group.AwaitLeader(), tasks.front(), /*wipe=*/true);
  world.RunFor(10s);
  EXPECT_NOW(s.master.ReservedInstances().size() == 1);
  s.marathon.Delete(s.group.AwaitLeader(), s.app.id, /*force=*/false);
  world.RunFor(10s);
  s.marathon.AwaitSettled(1min);
  EXPECT_NOW(s.master.ReservedInstances().empty());
}

SCENARIO(MarathonVolumes, AFailedDeploymentKeepsTheDataOfItsNewApps) {
  MarathonSetup s(world);
  s.marathon.EnableVolumes();
  const TestApp store{.id = "/db/store", .instances = 1, .minimum_health = 0.5};
  const TestApp front{
      .crashes = true, .verified = true, .dependency = store.id};
  const auto failed_and_kept = [&](const std::string& id) {
    const marathon::State* state = s.marathon.state();
    return state != nullptr && state->deployments.empty() &&
           std::ranges::any_of(state->outcomes, [&](const auto& outcome) {
             return absl::EndsWith(outcome.reason, "or deleted: " + id);
           });
  };
  s.client.Call(s.group.AwaitLeader().address(), "PUT", "/v2/apps?verify=true",
                "[" + store.ToJson() + "," + front.ToJson() + "]");
  REQUIRE_SOON(failed_and_kept(store.id), 3min);
  EXPECT_NOW(!s.marathon.state()->catalog.FindSpec(front.id));

  TestApp broken = store;
  broken.id = "/db/store2";
  broken.crashes = broken.verified = true;
  s.Put(broken);
  REQUIRE_SOON(failed_and_kept(broken.id), 3min);
  const std::set<std::string> reserved = s.master.ReservedInstances();
  broken.crashes = false;
  s.Deploy(broken);
  EXPECT_NOW(s.Runs(store) && s.Runs(broken) && reserved.size() == 2 &&
             s.master.ReservedInstances() == reserved);
}

SCENARIO(MarathonVolumes, ARecordInAnotherReleasesFormatKeepsItsVolume) {
  VolumeSetup s(world, 1);
  const std::set<std::string> first = s.Running();
  REQUIRE_NOW(s.marathon.state() != nullptr && first.size() == 1);
  const_cast<marathon::State*>(s.marathon.state())
      ->reservations.at(*first.begin())
      .shape = "another format";
  s.Kill();  // The next launch stores the record.
  s.group.AwaitLeader().Kill();
  ++s.app.revision;
  s.Deploy(s.app);
  EXPECT_NOW(s.Runs(s.app) && s.Running() == first);
}

SCENARIO(MarathonVolumes, TheWaitReasonNamesTheWaysOutAfterADiskIsLost) {
  VolumeSetup s(world, 1);
  sim::AgentNode* agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  const std::string old_id = agent->id();
  const sim::RunningTasks::Task task = s.marathon.truth().Of(s.app.id).front();
  s.marathon.volumes().MayRelease(*s.Running().begin());
  agent->LosePower();
  const auto parent = agent->files().Find("/var/lib", true);
  REQUIRE_NOW(parent.ok());
  agent->files().Link(**parent, "mesos", nullptr);
  agent->Restart();
  REQUIRE_SOON(!agent->id().empty() && agent->id() != old_id, 2min);
  world.RunFor(2min);
  EXPECT_NOW(s.Running().empty());
  const marathon::Engine& engine =
      marathon::EngineOf(*s.group.AwaitLeader().leader());
  const std::string reason =
      engine.WaitReason(*engine.state().FindWorkload(s.app.id));
  EXPECT_NOW(absl::StrContains(reason, "marking agent " + old_id + " as gone"));
  EXPECT_NOW(absl::StrContains(
      reason, "DELETE /v2/apps/db/store/tasks/" + task.id + "?wipe=true"));
  if (world.seed() % 2 == 0) {
    s.marathon.KillTask(s.group.AwaitLeader(), task, /*wipe=*/true);
  } else {
    s.cluster.console().MarkGone(old_id);
  }
  EXPECT_SOON(s.Running().size() == 1, 30s);
}

SCENARIO(MarathonVolumes, ScalingDownKeepsVolumesUntilTheyAreWiped) {
  VolumeSetup s(world, 3);
  const std::set<std::string> all = s.Running();
  s.app.instances = 1;
  s.Deploy(s.app);
  const std::set<std::string> survivor = s.Running();
  s.Kill();
  EXPECT_NOW(s.Running() == survivor);
  s.app.instances = 3;
  s.Deploy(s.app);
  EXPECT_NOW(s.Running() == all);

  const auto tasks = s.marathon.truth().Of(s.app.id);
  s.app.instances = 0;
  s.Deploy(s.app);
  EXPECT_NOW(s.master.ReservedInstances() == all);
  for (const auto& task : tasks)
    s.marathon.KillTask(s.group.AwaitLeader(), task, /*wipe=*/true);
  world.RunFor(10s);
  s.marathon.AwaitSettled(1min);
  EXPECT_NOW(s.master.ReservedInstances().empty());
}

SCENARIO(MarathonVolumes, AWipedInstanceIsReplacedByAnEmptyOne) {
  VolumeSetup s(world, 2);
  s.Kill(/*wipe=*/true);
  EXPECT_NOW(s.marathon.volumes().used() == 3);
  EXPECT_NOW(s.master.ReservedInstances() == s.Running());
}

SCENARIO(MarathonVolumes, AnInstanceWaitsForItsAgentUnlessThatIsGone) {
  VolumeSetup s(world, 1);
  sim::AgentNode* agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  const std::set<std::string> first = s.Running();
  agent->LosePower();
  world.RunFor(20min);
  EXPECT_NOW(s.Running().empty());
  agent->Restart();
  s.marathon.AwaitSettled(5min);
  REQUIRE_NOW(s.Running() == first);

  agent->LosePower();
  s.marathon.volumes().MayRelease(*first.begin());
  s.cluster.console().MarkGone(agent->id());
  EXPECT_SOON(s.Running().size() == 1, 2min);
  EXPECT_NOW(s.Running() != first);
}

SCENARIO(MarathonVolumes, DeletionFreesAVolumeWhoseAgentReturnsLate) {
  VolumeSetup s(world, 2);
  sim::AgentNode* agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  s.cluster.Cut({*agent}, s.cluster.Others(*agent));
  s.marathon.Delete(s.group.AwaitLeader(), s.app.id, /*force=*/false);
  world.RunFor(20min);
  s.group.AwaitLeader().Kill();
  s.cluster.Heal();
  s.marathon.AwaitSettled(5min);
  EXPECT_NOW(s.master.ReservedInstances().empty());
  EXPECT_SOON(s.marathon.state() && s.marathon.state()->reservations.empty(),
              15min);
}

SCENARIO(MarathonVolumes, DeletionFreesAVolumeWhoseAgentHasANewId) {
  VolumeSetup s(world, 1);
  sim::AgentNode* agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  s.app.instances = 0;
  s.Deploy(s.app);
  const std::string old_id = agent->id();
  agent->Kill();
  const auto agents = agent->files().Find("/var/lib/mesos/meta/slaves", true);
  REQUIRE_NOW(agents.ok());
  agent->files().Link(**agents, "latest", nullptr);
  agent->Restart();
  REQUIRE_SOON(agent->id() != old_id, 2min);
  s.marathon.Delete(s.group.AwaitLeader(), s.app.id, /*force=*/false);
  EXPECT_SOON(s.marathon.state() && s.marathon.state()->reservations.empty(),
              15min);
  s.marathon.AwaitSettled(5min);
}

// The agent shuts down just before the first launch arrives, and returns
// with a new id. The volume that was never created must not block the app.
SCENARIO(MarathonVolumes, ALostFirstLaunchIsRepeatedOnAnAgentWithANewId) {
  VolumeSetup s(world, 0);
  sim::AgentNode& agent = *s.cluster.agents().front();
  const std::string old_id = agent.id();
  s.app.constraint = R"("CLUSTER",")" + agent.ip() + "\"";
  s.app.instances = 1;
  agent.Pause();
  agent.process()->Run([&] { agent.role()->ShutDown(); });  // When it resumes.
  s.Put(s.app);
  REQUIRE_SOON(s.marathon.state() && s.marathon.state()->task_count() == 1,
               10s);
  world.RunFor(1s);
  agent.Resume();
  REQUIRE_SOON(!agent.running() && s.marathon.state() &&
                   s.marathon.state()->task_count() == 0,
               1min);
  REQUIRE_NOW(s.marathon.state()->ReservationsOf(s.app.id).size() == 1 &&
              s.marathon.truth().started() == 0);
  agent.Restart();
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Runs(s.app) && agent.id() != old_id);
  EXPECT_SOON(
      s.marathon.state() && s.marathon.state()->reservations.size() == 1,
      15min);
}

// The leader dies at a random point between the request and the first launch.
SCENARIO(MarathonVolumes, AnInterruptedReservationDoesNotLeak) {
  VolumeSetup s(world, 0);
  for (s.app.instances = 1; s.app.instances <= 4; ++s.app.instances) {
    s.Put(s.app);
    world.RunFor(s.random->Between(0ms, 50ms));
    s.group.AwaitLeader().Kill();
    s.cluster.EndDisturbances();
    s.marathon.AwaitSettled(3min);
  }
  EXPECT_NOW(s.Running().size() == 4);
  EXPECT_NOW(s.master.ReservedInstances() == s.Running());
}

SCENARIO(MarathonVolumes, TheDataOfATaskThatWasNeverReportedIsKept) {
  VolumeSetup s(world, 0);
  s.marathon.truth().on_change = [&] {
    if (sim::AgentNode* agent = s.AgentOf(s.app))
      s.cluster.Cut({*agent}, s.cluster.Others(*agent));
  };
  s.app.instances = 1;
  s.Put(s.app);
  world.RunFor(5min);
  s.marathon.truth().on_change = nullptr;
  const std::set<std::string> first = s.Running();
  ++s.app.revision;
  s.marathon.Put(s.group.AwaitLeader(), s.app, /*force=*/true);
  world.RunFor(1min);
  s.cluster.Heal();
  s.marathon.AwaitSettled(5min);
  EXPECT_NOW(s.Runs(s.app) && s.Running() == first);
}

SCENARIO(MarathonVolumes, AnInstanceStaysWithItsVolumeThroughADrain) {
  VolumeSetup s(world, 1);
  sim::AgentNode* agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  const std::set<std::string> first = s.Running();
  s.master.ScheduleMaintenance(*agent, s.client.process().clock().WallNow());
  world.RunFor(1min);
  EXPECT_NOW(s.master.MaintenanceAnswer() == "DECLINE");
  EXPECT_NOW(s.marathon.truth().started() == 1);
  s.master.CancelMaintenance();
  world.RunFor(5s);
  s.master.Drain(*agent);
  world.RunFor(5min);
  EXPECT_NOW(s.Running().empty());
  s.master.Reactivate(*agent);
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Running() == first);
}

}  // namespace
}  // namespace quorate::scenarios
