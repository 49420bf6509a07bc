// Resident apps. sim::ResidentVolumes checks every launch and every release.

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"
#include "scenarios/marathon/faults/setup.h"

namespace quorate::scenarios {
namespace {

struct VolumeSetup : MarathonSetup {
  VolumeSetup(sim::World& world, int instances,
              const std::string& id = "/db/store",
              const marathon::MarathonOptions& options = {})
      : MarathonSetup(world, 3, marathon::NewFactory(options)) {
    app.id = id;
    bed.EnableProvisioning();
    app.instances = instances;
    Deploy(app);
  }

  // The ids of the instances whose tasks run.
  std::set<std::string> Running() {
    std::set<std::string> ids;
    for (const auto& task : tasks.Running(app.id)) {
      ids.insert(task->instance_id());
    }
    return ids;
  }

  void Kill(bool wipe = false) {
    const auto running = tasks.Running(app.id);
    REQUIRE_NOW(!running.empty());
    marathon.KillTask(group.AwaitLeader(), *running.front(), wipe);
    world.RunFor(5s);
    marathon.AwaitSettled(2min);
  }

  http::Response Ask(const std::string& method, const std::string& target,
                     const std::string& body = "") {
    return master.AskMarathon(method, target, body);
  }

  void Delete() {
    marathon.Delete(group.AwaitLeader(), app.id, /*force=*/false);
    world.RunFor(10s);
  }

  void DeleteAndPurge() {
    Delete();
    marathon.Purge(group.AwaitLeader(), app.id);
  }

  std::string WaitReason() {
    const marathon::Engine& engine =
        marathon::EngineOf(*group.AwaitLeader().leader());
    return engine.WaitReason(*engine.state().FindWorkload(app.id));
  }

  // `agent` is down.
  void RestartWithNewId(sim::AgentNode& agent) {
    const auto agents = agent.files().Find("/var/lib/mesos/meta/slaves", true);
    REQUIRE_NOW(agents.ok());
    agent.files().Link(**agents, "latest", nullptr);
    agent.Restart();
  }

  TestApp app{.id = "/db/store", .minimum_health = 0.5, .health_check = true};
};

std::string StoreOrPod(const sim::World& world) {
  return world.seed() % 2 == 0 ? "/db/store" : "/db/pod";
}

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
  s.tasks.on_change = nullptr;
  for (sim::AgentNode* agent : s.cluster.agents()) agent->LosePower();
  s.cluster.AwaitLeader(60s).Kill();
  s.cluster.EndDisturbances();
  s.marathon.AwaitSettled(5min);
  EXPECT_NOW(s.Runs(s.app) && s.Running() == instances);
  EXPECT_NOW(s.marathon.started() == 10);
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

  const auto tasks = s.tasks.Running(s.app.id);
  REQUIRE_NOW(tasks.size() == 2);
  s.app.instances = 0;
  s.Deploy(s.app);
  s.marathon.KillTask(s.group.AwaitLeader(), *tasks.front(), /*wipe=*/true);
  world.RunFor(10s);
  EXPECT_NOW(s.master.ReservedInstances().size() == 1);
  s.DeleteAndPurge();
  world.RunFor(10s);
  s.marathon.AwaitSettled(1min);
  EXPECT_NOW(s.master.ReservedInstances().empty());
}

SCENARIO(MarathonVolumes, AFailedDeploymentKeepsTheDataOfItsNewApps) {
  MarathonSetup s(world);
  s.bed.EnableProvisioning();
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
  const Task& task = *s.tasks.Running(s.app.id).front();
  s.marathon.volumes().MayRelease(*s.Running().begin());
  agent->LosePower();
  const auto parent = agent->files().Find("/var/lib", true);
  REQUIRE_NOW(parent.ok());
  agent->files().Link(**parent, "mesos", nullptr);
  agent->Restart();
  // The agent is not blamed before it has had time to make an offer.
  for (int i = 0; !absl::StrContains(s.WaitReason(), "volumes are on"); ++i) {
    REQUIRE_NOW(i < 240);
    world.RunFor(1s);
  }
  EXPECT_NOW(!absl::StrContains(s.WaitReason(), "start agent"));
  REQUIRE_SOON(!agent->id().empty() && agent->id() != old_id, 2min);
  world.RunFor(2min);
  EXPECT_NOW(s.Running().empty());
  EXPECT_NOW(absl::StrContains(s.WaitReason(), "start agent " + old_id));
  EXPECT_NOW(!absl::StrContains(s.WaitReason(), "wipe"));
  if (world.seed() % 2 == 0) {
    s.marathon.KillTask(s.group.AwaitLeader(), task, /*wipe=*/true);
  } else {
    s.cluster.console().MarkGone(old_id);
    world.RunFor(1min);
    EXPECT_NOW(s.Running().empty());
    EXPECT_NOW(
        absl::StrContains(s.WaitReason(), "mesos volume show /db/store"));
    const std::string volumes = "/v2/quorate/volumes/db/store";
    EXPECT_NOW(s.Ask("DELETE", volumes).status == 409);
    s.Ask("DELETE", volumes + "?instance=" + task.instance_id());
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

  const auto tasks = s.tasks.Running(s.app.id);
  s.app.instances = 0;
  s.Deploy(s.app);
  EXPECT_NOW(s.master.ReservedInstances() == all);
  for (const Task* task : tasks)
    s.marathon.KillTask(s.group.AwaitLeader(), *task, /*wipe=*/true);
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

SCENARIO(MarathonVolumes, AnInstanceWaitsForItsAgentEvenIfThatIsGone) {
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
  s.cluster.console().MarkGone(agent->id());
  world.RunFor(5min);
  EXPECT_NOW(s.Running().empty());
  s.RestartWithNewId(*agent);
  EXPECT_SOON(s.Running() == first, 1min);
}

SCENARIO(MarathonVolumes, DeletionFreesAVolumeWhoseAgentReturnsLate) {
  VolumeSetup s(world, 2);
  sim::AgentNode* agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  s.cluster.Cut({*agent}, s.cluster.Others(*agent));
  s.DeleteAndPurge();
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
  s.RestartWithNewId(*agent);
  REQUIRE_SOON(agent->id() != old_id, 2min);
  s.DeleteAndPurge();
  EXPECT_SOON(s.marathon.state() && s.marathon.state()->reservations.empty(),
              15min);
  s.marathon.AwaitSettled(5min);
}

// The agent shuts down just before the first launch arrives.
void LoseFirstLaunch(sim::World& world, VolumeSetup& s, sim::AgentNode& agent) {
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
              s.marathon.started() == 0);
}

// The volume that was never created must not block the app.
SCENARIO(MarathonVolumes, ALostFirstLaunchIsRepeatedOnAnAgentWithANewId) {
  VolumeSetup s(world, 0);
  sim::AgentNode& agent = *s.cluster.agents().front();
  const std::string old_id = agent.id();
  LoseFirstLaunch(world, s, agent);
  agent.Restart();
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Runs(s.app) && agent.id() != old_id);
  EXPECT_SOON(
      s.marathon.state() && s.marathon.state()->reservations.size() == 1,
      15min);
}

// Its record would be listed as a volume, and a later instance would wait for
// that host, even if it has died by then.
SCENARIO(MarathonVolumes, OneThatWasNeverCreatedIsDroppedWhileNothingWaits) {
  VolumeSetup s(world, 0);
  sim::AgentNode& agent = *s.cluster.agents().front();
  LoseFirstLaunch(world, s, agent);
  s.app.instances = 0;
  s.marathon.Put(s.group.AwaitLeader(), s.app, /*force=*/true);
  world.RunFor(10s);
  if (s.random->Below(2) == 0) s.group.AwaitLeader().Kill();
  s.cluster.EndDisturbances();
  EXPECT_SOON(s.marathon.state() &&
                  s.marathon.state()->ReservationsOf(s.app.id).empty(),
              3min);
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
  s.tasks.on_change = [&] {
    if (sim::AgentNode* agent = s.AgentOf(s.app))
      s.cluster.Cut({*agent}, s.cluster.Others(*agent));
  };
  s.app.instances = 1;
  s.Put(s.app);
  world.RunFor(5min);
  s.tasks.on_change = nullptr;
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
  EXPECT_NOW(s.marathon.started() == 1);
  s.master.CancelMaintenance();
  world.RunFor(5s);
  s.master.Drain(*agent);
  world.RunFor(5min);
  EXPECT_NOW(s.Running().empty());
  EXPECT_NOW(absl::StrContains(s.WaitReason(), "--reactivate"));
  s.master.Reactivate(*agent);
  s.marathon.AwaitSettled(3min);
  EXPECT_NOW(s.Running() == first);
}

SCENARIO(MarathonVolumes, AFailedDeploymentNeverStopsTheAppsThatItOmits) {
  VolumeSetup s(world, 1);
  s.Require(s.app, 1, 1);
  const TestApp renamed{.id = "/db/other",
                        .minimum_health = 0.5,
                        .crashes = true,
                        .verified = true};
  EXPECT_NOW(s.Ask("PUT", "/v2/groups/db?verify=true",
                   R"({"apps":[)" + renamed.ToJson() + "]}")
                 .status == 200);
  REQUIRE_SOON(s.marathon.state() && s.marathon.state()->deployments.empty(),
               3min);
  world.RunFor(30s);
  EXPECT_NOW(s.Runs(s.app) && s.marathon.state()->catalog.FindSpec(s.app.id));
  s.tasks.on_change = nullptr;
}

SCENARIO(MarathonVolumes, ARenameOnAFullClusterStopsTheOldAppIfThatHelps) {
  VolumeSetup s(world, 0);
  const std::string group = world.seed() % 2 == 0 ? "/db" : "/shop";
  const auto named = [&](const std::string& name) {
    return TestApp{
        .id = group + "/g/" + name, .instances = 3, .minimum_health = 0.5};
  };
  const auto deploy = [&](const TestApp& app, const std::string& mem) {
    const std::string json =
        absl::StrReplaceAll(app.ToJson(), {{R"("mem":32)", R"("mem":)" + mem}});
    EXPECT_NOW(s.Ask("PUT", "/v2/groups" + group + "/g?verify=true",
                     R"({"apps":[)" + json + "]}")
                   .status == 200);
  };
  const auto is_idle = [&] {
    return s.marathon.state() && s.marathon.state()->deployments.empty();
  };
  const TestApp old = named("old");
  deploy(old, "3000");
  REQUIRE_SOON(is_idle() && s.Runs(old), 1min);

  deploy(named("typo"), "30000");
  world.RunFor(2min);
  REQUIRE_NOW(s.Runs(old) && s.marathon.state() && !is_idle());
  s.Ask("DELETE",
        "/v2/deployments/" + s.marathon.state()->deployments.begin()->first);
  REQUIRE_SOON(is_idle(), 1min);

  const TestApp renamed = named("new");
  deploy(renamed, "3500");
  world.RunFor(s.random->Between(0s, 25s));
  s.group.AwaitLeader().Kill();
  s.cluster.EndDisturbances();
  EXPECT_SOON(is_idle() && s.Runs(renamed), 2min);
}

// As after a restore from a backup that precedes the app.
SCENARIO(MarathonVolumes, AnAppFindsTheVolumesThatTheStoreHasLost) {
  VolumeSetup s(world, 2, StoreOrPod(world));
  const std::set<std::string> first = s.Running();
  s.Delete();
  for (const std::string& id : first) {
    s.marathon.volumes().MayRelease(id);
    EXPECT_NOW(s.Ask("POST", "/v2/quorate/detach/" + id).status == 200);
  }
  REQUIRE_NOW(s.marathon.state()->reservations.empty());
  s.Deploy(s.app);
  EXPECT_NOW(s.Running() == first && s.marathon.volumes().used() == 2);
}

SCENARIO(MarathonVolumes, ADeletedAppComesBackWithItsData) {
  VolumeSetup s(world, 3, StoreOrPod(world));
  s.app.instances = 2;
  s.Deploy(s.app);
  const std::set<std::string> running = s.Running();
  const std::string restore = "/v2/quorate/volumes" + s.app.id + "::restore";
  EXPECT_NOW(s.Ask("POST", restore).status == 409);
  s.Delete();
  s.group.AwaitLeader().Kill();
  s.cluster.EndDisturbances();
  world.RunFor(5min);
  EXPECT_NOW(s.master.Reserved("mem") == 0 && s.master.Reserved("disk") == 24);
  EXPECT_NOW(s.Ask("POST", restore).status == 200);
  s.marathon.AwaitSettled(2min);
  EXPECT_NOW(s.Runs(s.app) && s.Running() == running);

  s.Delete();
  const std::string typo =
      absl::StrReplaceAll(s.app.ToJson(), {{"data", "date"}});
  EXPECT_NOW(
      absl::StrContains(s.Ask("POST",
                              TestApp::IsPod(s.app.id) ? "/v2/pods?dryRun=true"
                                                       : "/v2/apps?dryRun=true",
                              typo)
                            .body,
                        "runs without the kept data"));
  s.app.size = 2;
  s.Deploy(s.app);
  EXPECT_NOW(s.Running() == running && s.marathon.volumes().used() == 3);
}

SCENARIO(MarathonVolumes, AKeptVolumeIsDestroyedWhenItExpires) {
  VolumeSetup s(world, 1, StoreOrPod(world),
                {.engine = {.volume_retention = 10min}});
  const std::string instance = *s.Running().begin();
  s.Delete();
  if (world.seed() % 4 < 2) s.group.AwaitLeader().Kill();
  world.RunFor(9min);
  s.marathon.volumes().MayRelease(instance);
  world.RunFor(3min);
  EXPECT_NOW(s.master.ReservedInstances().empty());
  EXPECT_NOW(
      s.Ask("POST", "/v2/quorate/volumes" + s.app.id + "::restore").status ==
      404);
}

SCENARIO(MarathonVolumes, WithoutRetentionADeletionFreesTheVolumeAtOnce) {
  VolumeSetup s(world, 1, StoreOrPod(world),
                {.engine = {.volume_retention = 0s}});
  const std::string first = *s.Running().begin();
  s.marathon.volumes().MayRelease(first);
  s.Ask("DELETE",
        (TestApp::IsPod(s.app.id) ? "/v2/pods" : "/v2/apps") + s.app.id);
  REQUIRE_SOON(s.marathon.state() && s.marathon.state()->deployments.empty(),
               1min);
  s.Deploy(s.app);
  EXPECT_NOW(s.Runs(s.app) && !s.Running().contains(first));
}

SCENARIO(MarathonVolumes, AnInstanceIsResizedWithItsData) {
  VolumeSetup s(world, 2, StoreOrPod(world));
  const std::set<std::string> instances = s.Running();
  const double disk = s.master.Reserved("disk");
  const double mem = s.master.Reserved("mem");
  for (const int size : {3, 2}) {
    s.app.size = size;
    s.Put(s.app);
    world.RunFor(s.random->Between(0s, 3s));
    s.group.AwaitLeader().Kill();
    s.cluster.EndDisturbances();
    s.marathon.AwaitSettled(3min);
    EXPECT_NOW(s.Running() == instances);
    EXPECT_NOW(s.master.Reserved("disk") == disk + 2 * 8 * (size - 1));
    EXPECT_NOW(s.master.Reserved("mem") == mem + 2 * 32 * (size - 1));
  }
}

// As after a restore from a backup that precedes the deletion.
SCENARIO(MarathonVolumes, AReservationThatIsSmallerThanItsRecordIsRepaired) {
  VolumeSetup s(world, 1, StoreOrPod(world));
  const std::set<std::string> first = s.Running();
  s.Delete();
  REQUIRE_NOW(s.master.Reserved("mem") == 0);
  const_cast<marathon::State*>(s.marathon.state())
      ->reservations.at(*first.begin())
      .resized = false;
  s.Put(s.app);
  EXPECT_SOON(s.Running() == first, 3min);
}

SCENARIO(MarathonVolumes, AResizeWithoutRoomIsRolledBack) {
  VolumeSetup s(world, 1);
  const std::set<std::string> first = s.Running();
  s.Ask("PUT", "/v2/apps/db/store?verify=true", R"({"mem":1e9})");
  s.marathon.AwaitSettled(1min);
  EXPECT_NOW(s.Running() == first && s.master.Reserved("mem") == 32);
  EXPECT_NOW(std::ranges::any_of(s.marathon.state()->outcomes, [](auto& each) {
    return absl::StrContains(each.reason, "definition (InsufficientMemory)");
  }));
}

SCENARIO(MarathonVolumes, AnUnreachableAgentReturnsWithANewId) {
  VolumeSetup s(world, 1, StoreOrPod(world));
  sim::AgentNode* agent = s.AgentOf(s.app);
  REQUIRE_NOW(agent != nullptr);
  const std::set<std::string> first = s.Running();
  agent->LosePower();
  world.RunFor(5min);
  if (world.seed() % 4 < 2) s.group.AwaitLeader().Kill();
  s.RestartWithNewId(*agent);
  EXPECT_SOON(s.Running() == first, 1min);
}

SCENARIO(MarathonVolumes, AFirstLaunchIsLostOnAnAgentThatBecomesUnreachable) {
  VolumeSetup s(world, 0);
  sim::AgentNode& agent = *s.cluster.agents().front();
  s.app.constraint = R"("CLUSTER",")" + agent.ip() + "\"";
  s.app.instances = 1;
  s.cluster.Cut({agent}, s.cluster.Others(agent));
  s.Put(s.app);
  world.RunFor(3min);
  REQUIRE_NOW(s.marathon.state()->reservations.size() == 1);
  agent.LosePower();
  s.cluster.Heal();
  s.RestartWithNewId(agent);
  EXPECT_SOON(s.Runs(s.app), 90s);
}

SCENARIO(MarathonVolumes, AnInstanceFollowsItsVolumeToANewHost) {
  VolumeSetup s(world, 1);
  sim::AgentNode* from = s.AgentOf(s.app);
  REQUIRE_NOW(from != nullptr);
  const auto& agents = s.cluster.agents();
  sim::AgentNode* to = agents[agents[0] == from ? 1 : 0];
  const std::set<std::string> first = s.Running();
  s.master.Drain(*from);
  world.RunFor(30s);
  from->Kill();
  to->Kill();
  for (const auto& [parent, name] :
       {std::pair("/var/lib/mesos/", "volumes"),
        std::pair("/var/lib/mesos/meta/", "resources")}) {
    to->files().Link(
        *to->files().Find(parent, true).value(), name,
        from->files().Find(std::string(parent) + name, true).value());
  }
  s.RestartWithNewId(*to);
  EXPECT_SOON(s.Running() == first && s.RunsOn(s.app, *to), 1min);
}

SCENARIO(MarathonVolumes, TwoDrainsDoNotStopBothReplicas) {
  VolumeSetup s(world, 0, StoreOrPod(world));
  s.app.constraint = R"("UNIQUE")";
  s.app.instances = 2;
  s.Deploy(s.app);
  const auto homes = s.marathon.state()->ReservationsOf(s.app.id);
  REQUIRE_NOW(homes.size() == 2);
  const std::string first = "/v2/quorate/drains/" + homes[0]->agent->id;
  const std::string second = "/v2/quorate/drains/" + homes[1]->agent->id;
  EXPECT_NOW(absl::StrContains(s.Ask("PUT", first).body, R"("resident")"));
  s.group.AwaitLeader().Kill();
  world.RunFor(1min);
  EXPECT_NOW(absl::StrContains(s.Ask("PUT", second).body, R"("needed")"));
  s.Ask("DELETE", first);
  EXPECT_NOW(absl::StrContains(s.Ask("PUT", second).body, R"("resident")"));
  EXPECT_NOW(s.marathon.started() == 2);
}

}  // namespace
}  // namespace quorate::scenarios
