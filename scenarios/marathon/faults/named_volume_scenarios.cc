// Named volumes, as the tasks of apps and jobs see them.

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/substitute.h"
#include "core/chronos/chronos.h"
#include "core/framework/host/transfer.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/marathon.h"
#include "core/marathon/state/storage/keys.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/transfers.h"
#include "io/guarded_path.h"
#include "scenarios/marathon/faults/setup.h"
#include "sim/models/provisioning/steps.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

constexpr char kRows[] = "/shop/rows";
constexpr char kRowsPath[] = "/v2/quorate/named-volumes/shop/rows";

std::string VolumeUser(
    const std::string& id, const std::string& more = "",
    const std::string& source = R"("external":{"name":"rows"})") {
  return absl::Substitute(
      R"({"id":"/shop/$0","cmd":"sleep 1000000","cpus":0.1,$1)"
      R"("container":{"type":"MESOS","volumes":[)"
      R"({"containerPath":"data","mode":"RW",$2}]}})",
      id, more, source);
}

struct NamedSetup {
  struct Start {
    std::string owner;
    sim::AgentNode* agent = nullptr;
    std::string directory;  // That of its named volume.
    bool runs = true;
  };

  explicit NamedSetup(sim::World& world)
      : world(world),
        cluster(world, {.agents = 3, .frameworks = 0}),
        group(world, cluster,
              {.name = "Marathon", .store = sim::StoreKind::kZooKeeper},
              marathon::NewFactory({})),
        client(world, cluster.network()) {
    remote.images["registry.test/tools:1"].layers = {"base"};
    for (sim::AgentNode* agent : cluster.agents()) {
      agent->ChangeFlags([&](agent::AgentOptions& flags) {
        sim::AddProvisioningSteps(*agent, remote, {}, &flags);
      });
      agent->Kill();
      agent->Restart();
      Watch(*agent);
    }
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  }

  void Watch(sim::AgentNode& agent) {
    auto& host = agent.containers();
    host.on_command = [this, &agent,
                       next = host.on_command](const io::ContainerSpec& spec) {
      if (next) next(spec);
      auto variables = spec.environment;
      Start start{variables["MARATHON_APP_ID"] + variables["CHRONOS_JOB_NAME"],
                  &agent};
      if (Running(start.owner) != nullptr)
        world.Fail("two instances share a volume");
      if (start.owner.starts_with('/') && spec.isolation) {
        for (const io::Mount& mount : spec.isolation->mounts) {
          if (absl::StrContains(mount.source, "/named/"))
            directories.insert(start.directory = io::Unguard(mount.source));
        }
      }
      starts[spec.id] = start;
    };
    host.on_command_ended = [this, next = host.on_command_ended](
                                const std::string& id,
                                std::optional<int> status) {
      if (next) next(id, status);
      if (starts.contains(id)) starts.at(id).runs = false;
    };
  }

  const Start* Running(const std::string& owner) const {
    for (const auto& [id, start] : starts) {
      if (start.runs && start.owner == owner) return &start;
    }
    return nullptr;
  }

  http::Response Ask(const std::string& method, const std::string& target,
                     const std::string& body = "") {
    return client.Call(group.AwaitLeader().address(), method, target, body);
  }
  void Deploy(const std::string& apps) {
    EXPECT_NOW(
        Ask("PUT", "/v2/groups/shop?force=true", R"({"apps":[)" + apps + "]}")
            .status == 200);
    world.RunFor(20s);
  }
  marathon::Engine& engine() {
    return const_cast<marathon::Engine&>(
        marathon::EngineOf(*group.AwaitLeader().leader()));
  }
  marathon::VolumeParts& parts() {
    return marathon::VolumePartsOf(*group.AwaitLeader().leader());
  }
  bool DbSays(const std::string& text) {
    return absl::StrContains(
        engine().WaitReason(*engine().state().FindWorkload("/shop/db")), text);
  }

  // Records what a successful `mesos volume backup --every=1days` does.
  void ScheduleBackups() {
    marathon::records::Transfer first;
    first.set_volume(kRows);
    first.set_series(kRows);
    first.set_state(first.SUCCEEDED);
    first.set_started_at(
        marathon::EpochSeconds(engine().state().FindVolume(kRows)->created_at));
    first.set_finished_at(first.started_at());
    first.mutable_settings()->set_every_seconds(24h / 1s);
    parts().transfers.plans().OnBackupEnded(first);
    world.RunFor(10s);
  }
  bool HasSchedule() {
    return parts().transfers.plans().Of(kRows).settings().every_seconds() > 0;
  }

  store::State Backup() {
    absl::StatusOr<store::State> state;
    const auto fetch = framework_host::FetchState(
        client.process(), group.AwaitLeader().options(),
        group.AwaitLeader().address(),
        [&](const absl::StatusOr<store::State>& result) { state = result; });
    if (!world.RunUntil([&] { return state.ok(); }, 30s))
      world.FailStuck("no backup");
    return state.value_or(store::State());
  }

  void Restore(store::State state) {
    struct Tool final : sim::Program {
      std::unique_ptr<framework_host::Transfer> transfer;
    };
    state.emplace(marathon::keys::kRestored, "");
    for (sim::FrameworkHostNode* node : group.instances()) node->Kill();
    world.RunFor(1min);
    sim::FrameworkHostNode& node = *group.instances().front();
    sim::Process& process = node.Start("restore", [&](io::Environment& own) {
      auto tool = std::make_unique<Tool>();
      tool->transfer = framework_host::WriteStore(
          own, node.options(), state, /*overwrite=*/true,
          [&](const absl::Status& status) {
            EXPECT_NOW(status.ok());
            own.Exit(io::kExitOk, "done");
          });
      return tool;
    });
    EXPECT_SOON(!process.alive(), 5min);
    for (sim::FrameworkHostNode* each : group.instances()) each->Restart();
  }

  sim::World& world;
  std::map<std::string, Start> starts;  // By container id.
  std::set<std::string> directories;
  sim::Remote remote;
  sim::Cluster cluster;
  sim::FrameworkHostGroup group;
  sim::ApiClient client;
};

SCENARIO(NamedVolumes, OutliveTheirAppsUntilTheyAreDeleted) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  s.Deploy(VolumeUser("db", R"("mem":200,)"));
  EXPECT_NOW(s.Ask("DELETE", std::string(kRowsPath) + "?force=true").status ==
             409);
  s.Deploy("");
  s.group.AwaitLeader().Kill();
  s.Deploy(VolumeUser("renamed"));
  const NamedSetup::Start* last = s.Running("/shop/renamed");
  REQUIRE_NOW(last != nullptr && s.starts.size() == 3 &&
              s.directories.size() == 1);
  s.Deploy(VolumeUser("renamed", R"("instances":0,)"));
  EXPECT_NOW(s.Ask("DELETE", kRowsPath).status == 409);
  s.Deploy("");
  EXPECT_NOW(last->agent->files().Find(last->directory, true).ok());
  last->agent->Kill();
  EXPECT_NOW(s.Ask("DELETE", kRowsPath).status == 200);
  last->agent->Restart();
  world.RunFor(1min);
  EXPECT_NOW(!last->agent->files().Find(last->directory, true).ok());
  EXPECT_NOW(s.engine().state().volume_copies.empty());
}

SCENARIO(NamedVolumes, ADeletedOneComesBackUntilItExpires) {
  NamedSetup s(world);
  const std::string path = kRowsPath;
  const auto remove = [&] {
    s.Deploy("");
    EXPECT_NOW(s.Ask("DELETE", path + "?keep=true").status == 200);
  };
  s.Deploy(VolumeUser("db"));
  remove();
  s.Deploy(VolumeUser("db"));
  REQUIRE_NOW(s.Running("/shop/db") && s.directories.size() == 2);
  const std::string second = s.Running("/shop/db")->directory;
  EXPECT_NOW(s.Ask("POST", path + "::restore").status == 409);
  remove();
  s.group.AwaitLeader().Kill();
  EXPECT_NOW(s.Ask("POST", path + "::restore").status == 200);
  s.Deploy(VolumeUser("db"));
  EXPECT_SOON(
      s.Running("/shop/db") && s.Running("/shop/db")->directory == second,
      1min);
  world.RunFor(61min);
  EXPECT_NOW(s.engine().state().volume_copies.size() == 2);
  s.group.AwaitLeader().clock().JumpWall(7 * 24h);
  world.RunFor(1min);
  EXPECT_NOW(s.engine().state().volume_copies.size() == 1 &&
             s.Running("/shop/db"));
}

SCENARIO(NamedVolumes, OneIsNotDeletedUnderATaskThatHasJustStarted) {
  NamedSetup s(world);
  s.Ask("POST", "/v2/apps", VolumeUser("db"));
  EXPECT_SOON(s.Running("/shop/db"), 1min);
  EXPECT_NOW(s.Ask("DELETE", std::string(kRowsPath) + "?force=true").status ==
             409);
}

SCENARIO(NamedVolumes, AnAppThatCannotGrowIsNotStopped) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  EXPECT_NOW(s.Ask("PUT", "/v2/apps/shop/db?verify=true",
                   VolumeUser("db", R"("mem":9000000,)"))
                 .status == 200);
  world.RunFor(20s);
  EXPECT_NOW(s.starts.size() == 1 && s.Running("/shop/db") &&
             s.engine().state().deployments.empty());
}

SCENARIO(NamedVolumes, AnImportedAppWaitsForItsData) {
  NamedSetup s(world);
  EXPECT_NOW(s.Ask("POST", std::string(kRowsPath) +
                               "::expect?agentId=old-S1&host=node7")
                 .status == 200);
  s.Deploy(VolumeUser("db"));
  s.group.AwaitLeader().Kill();
  world.RunFor(2min);
  EXPECT_NOW(s.starts.empty() && s.DbSays("node7"));
  s.Ask("DELETE", std::string(kRowsPath) + "?force=true&keep=true");
  EXPECT_SOON(s.Running("/shop/db"), 1min);
}

SCENARIO(NamedVolumes, TheFirstUserPlacesOneForAllThatShareIt) {
  NamedSetup s(world);
  sim::AgentNode* home = s.cluster.agents()[world.seed() % 3];
  s.Deploy(
      VolumeUser("db") + "," +
      VolumeUser(
          "web",
          absl::Substitute(
              R"("dependencies":["/shop/db"],"constraints":[["hostname","IS","$0"]],)",
              home->ip())));
  REQUIRE_NOW(s.Running("/shop/db") && s.Running("/shop/web"));
  EXPECT_NOW(s.Running("/shop/db")->agent == home && s.directories.size() == 1);
}

SCENARIO(NamedVolumes, UsersWaitForTheAgentUnderAnyId) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  REQUIRE_NOW(s.Running("/shop/db"));
  sim::AgentNode& home = *s.Running("/shop/db")->agent;
  home.LosePower();
  world.RunFor(20min);
  EXPECT_NOW(s.starts.size() == 1 &&
             s.DbSays("is on " + home.ip() + ", whose agent does not answer"));
  if (world.seed() % 2 == 0)
    home.files().Link(
        *home.files().Find("/var/lib/mesos/meta/slaves", true).value(),
        "latest", nullptr);
  home.Restart();
  EXPECT_SOON(s.Running("/shop/db") && s.directories.size() == 1, 1min);
}

SCENARIO(NamedVolumes, AMissingDirectoryIsNotCreatedAgain) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  REQUIRE_NOW(s.Running("/shop/db"));
  sim::AgentNode& home = *s.Running("/shop/db")->agent;
  home.LosePower();
  home.files().Link(*home.files().Find("/var/lib/mesos/volumes", true).value(),
                    "named", nullptr);
  home.Restart();
  world.RunFor(1min);
  EXPECT_NOW(s.starts.size() == 1 && s.DbSays("is missing or damaged"));
  EXPECT_NOW(s.Ask("DELETE", std::string(kRowsPath) + "?force=true").status ==
             200);
  EXPECT_SOON(s.Running("/shop/db") && s.directories.size() == 2, 1min);
}

SCENARIO(NamedVolumes, OneThatIsPurgedWhileUnreadableDoesNotReturn) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  REQUIRE_NOW(s.Running("/shop/db"));
  sim::AgentNode& home = *s.Running("/shop/db")->agent;
  const std::string id = s.engine().state().FindVolume(kRows)->id;
  const std::string path = "/var/lib/mesos/volumes/named/" + id;
  home.LosePower();
  const auto files = home.files().Find(path, true).value()->children;
  for (const auto& [name, file] : files) file->unreadable.insert(0);
  home.Restart();
  world.RunFor(1min);
  EXPECT_NOW(s.DbSays("cannot be read"));
  EXPECT_NOW(s.Ask("DELETE", std::string(kRowsPath) + "?force=true").status ==
             200);
  world.RunFor(1min);
  EXPECT_NOW(s.engine().state().volume_copies.contains(id));
  for (const auto& [name, file] : files) file->unreadable.clear();
  world.RunFor(1min);
  EXPECT_NOW(!s.engine().state().volume_copies.contains(id));
  EXPECT_NOW(!home.files().Find(path, true).ok());
}

SCENARIO(NamedVolumes, AnInstanceThatWasCutOffEndsBeforeItsSuccessorStarts) {
  NamedSetup s(world);
  const auto slow = [](std::string app) {
    return app.replace(app.find("sleep"), 0, "trap '' TERM; ");
  };
  s.Deploy(slow(VolumeUser("db", R"("taskKillGracePeriodSeconds":20,)")));
  REQUIRE_NOW(s.Running("/shop/db"));
  sim::AgentNode& home = *s.Running("/shop/db")->agent;
  s.cluster.Cut({home}, s.cluster.Others(home));
  world.RunFor(3min);
  s.Deploy(VolumeUser("db"));
  s.cluster.Heal();
  EXPECT_SOON(s.starts.size() == 2 && s.directories.size() == 1, 3min);
}

SCENARIO(NamedVolumes, AJobFollowsItsVolumeAndWaitsWhileThatIsClosed) {
  NamedSetup s(world);
  sim::FrameworkHostGroup chronos(world, s.cluster,
                                  {.name = "Chronos", .port = 4400},
                                  chronos::NewFactory({}));
  const auto ask = [&](const char* method, const std::string& path,
                       const char* body = "") {
    return s.client
        .Call(chronos.AwaitLeader().address(), method, "/v1/scheduler/" + path,
              body)
        .body;
  };
  ask("POST", "iso8601",
      R"({"name":"dump","schedule":"R//PT20S","command":"sleep 15",)"
      R"("container":{"type":"MESOS","image":"registry.test/tools:1","volumes":)"
      R"([{"containerPath":"/data","external":{"name":"/shop/rows"}}]}})");
  world.RunFor(30s);
  EXPECT_NOW(s.starts.empty() &&
             absl::StrContains(ask("GET", "job/dump/runs"),
                               "does not exist, or its host is down"));
  s.Deploy(VolumeUser("db"));
  REQUIRE_SOON(!s.Running("dump"), 1min);
  REQUIRE_SOON(s.Running("dump") && s.Running("/shop/db"), 1min);
  marathon::NamedVolumes& volumes = s.parts().named;
  volumes.Hold(kRows, "it is being moved");
  REQUIRE_SOON(volumes.IsQuiet(kRows), 1min);
  EXPECT_NOW(!world.RunUntil(
      [&] { return s.Running("dump") || s.Running("/shop/db"); }, 1min));
  EXPECT_NOW(s.DbSays("it is being moved") &&
             absl::StrContains(ask("GET", "job/dump/runs"), "is closed"));
  volumes.Release(kRows);
  REQUIRE_SOON(s.Running("dump") && s.Running("/shop/db"), 1min);
  for (const auto& [id, start] : s.starts)
    EXPECT_NOW(start.agent == s.Running("/shop/db")->agent);
  EXPECT_NOW(absl::StrContains(ask("GET", "job/dump"), R"("errorCount":0)"));
}

// Odd seeds use a persistent volume.
SCENARIO(NamedVolumes, NoAppStartsEmptyAfterAnOldBackupIsRestored) {
  NamedSetup s(world);
  const std::string db =
      world.seed() % 2 == 0
          ? VolumeUser("db")
          : VolumeUser("db", R"("role":"shop",)", R"("persistent":{"size":8})");
  s.Deploy("");
  const store::State backup = s.Backup();
  s.Deploy(db);
  REQUIRE_NOW(s.Running("/shop/db"));
  sim::AgentNode& home = *s.Running("/shop/db")->agent;
  home.LosePower();
  s.Restore(backup);
  s.Deploy(db);
  s.group.AwaitLeader().Kill();
  world.RunFor(3min);
  if (s.starts.size() > 1)
    return world.Fail("an app starts on an empty volume");
  EXPECT_NOW(s.DbSays("restored or reverted"));
  home.Restart();
  REQUIRE_SOON(s.Running("/shop/db"), 2min);
  world.RunFor(10s);
  const marathon::State& state = s.engine().state();
  EXPECT_NOW(s.Running("/shop/db")->agent == &home &&
             !state.unrecorded.searching);
  EXPECT_NOW(s.directories.size() + state.reservations.size() == 1);
}

SCENARIO(AppFiles, AreRestoredFromABackup) {
  NamedSetup s(world);
  const http::Response upload =
      s.Ask("POST", "/v2/quorate/files/shop/db",
            R"([{"path":"","mode":"0644","data":"aGkK"}])");
  s.Deploy(VolumeUser(
      "db", "",
      absl::Substitute(R"("external":{"provider":"files","name":"$0"})",
                       json::Parse(upload.body).value()["digest"].AsString())));
  const store::State backup = s.Backup();
  s.Deploy("");
  s.Restore(backup);
  REQUIRE_SOON(s.Running("/shop/db") && s.starts.size() == 2, 5min);
}

SCENARIO(NamedVolumes, ARestoredMarathonLearnsOfALaterSwitch) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  const store::State backup = s.Backup();
  const marathon::VolumeCopy* first = s.engine().state().FindVolume(kRows);
  REQUIRE_NOW(first != nullptr);
  const std::string later = s.parts().named.AddCopy(kRows, first->agent);
  s.parts().named.Hold(kRows, "it is being restored");
  world.RunFor(10s);
  s.parts().named.Switch(later);
  s.parts().named.Release(kRows);
  world.RunFor(10s);
  s.Restore(backup);
  world.RunFor(3min);
  REQUIRE_NOW(s.Running("/shop/db") && s.engine().state().FindVolume(kRows));
  EXPECT_NOW(absl::StrContains(s.Running("/shop/db")->directory, later));
  EXPECT_NOW(s.engine().state().FindVolume(kRows)->id == later);
}

SCENARIO(NamedVolumes, ARenamedAppStopsFirst) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  REQUIRE_NOW(s.Running("/shop/db"));
  auto& host = s.Running("/shop/db")->agent->containers();
  host.on_command = [&, next = host.on_command](const io::ContainerSpec& spec) {
    EXPECT_NOW(s.Running("/shop/db") == nullptr);
    next(spec);
  };
  s.Deploy(VolumeUser("renamed"));
  EXPECT_NOW(s.Running("/shop/renamed") && s.directories.size() == 1);
}

SCENARIO(NamedVolumes, ASecondWriterMustBeDeliberate) {
  NamedSetup s(world);
  const auto add = [&](const std::string& app) {
    return s.Ask("POST", "/v2/apps", app).status;
  };
  s.Deploy(VolumeUser("db"));
  REQUIRE_NOW(s.Running("/shop/db"));
  if (add(VolumeUser("db2")) == 201)
    return world.Fail("a copy of an app writes beside it");
  EXPECT_NOW(add(VolumeUser("tool", "",
                            R"("external":{"name":"rows","shared":true})")) ==
             201);
  EXPECT_NOW(s.Ask("DELETE", "/v2/apps/shop/db").status == 200);
  world.RunFor(20s);
  const auto service = [](const std::string& id, const std::string& name) {
    return VolumeUser(
        id, absl::Substitute(R"("labels":{"QUORATE_COMPOSE_SERVICE":"$0"},)",
                             name));
  };
  EXPECT_NOW(add(service("db2", "db")) == 201);
  EXPECT_NOW(add(service("db3", "db")) == 409);
  EXPECT_NOW(add(service("web", "web")) == 201);
  EXPECT_SOON(s.Running("/shop/db2") && s.Running("/shop/web") &&
                  s.directories.size() == 1,
              1min);
}

SCENARIO(NamedVolumes, AMistypedNameStartsNoAppOnAnEmptyVolume) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  REQUIRE_NOW(s.Running("/shop/db"));
  const std::string other =
      VolumeUser("db", "", R"("external":{"name":"row"})");
  const http::Response refusal =
      s.Ask("PUT", "/v2/apps/shop/db?force=true", other);
  EXPECT_NOW(refusal.status == 409 &&
             absl::StrContains(refusal.body, "mesos volume create /shop/row "));
  s.Ask("POST", "/v2/quorate/named-volumes/shop/row?agentId=" +
                    s.engine().state().FindVolume(kRows)->agent->id);
  s.Deploy(other);
  EXPECT_NOW(s.Running("/shop/db") && s.directories.size() == 2);
}

SCENARIO(NamedVolumes, TheAgentOfANewVolumeIsNotBlamed) {
  NamedSetup s(world);
  s.Deploy("");
  sim::AgentNode& home = *s.cluster.agents().front();
  const std::string id = home.id();
  home.Kill();
  s.Ask("POST", std::string(kRowsPath) + "?agentId=" + id);
  s.Ask("POST", "/v2/apps", VolumeUser("db"));
  EXPECT_SOON(s.DbSays("whose agent has not created it yet"), 10s);
}

SCENARIO(NamedVolumes, AnEmptySuccessorInheritsNoBackupSchedule) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  s.ScheduleBackups();
  s.Deploy(VolumeUser("db", R"("instances":0,)"));
  EXPECT_NOW(s.HasSchedule());
  EXPECT_NOW(s.Ask("DELETE", std::string(kRowsPath) + "?force=true").status ==
             200);
  s.Deploy(VolumeUser("db"));
  EXPECT_NOW(s.directories.size() == 2 && !s.HasSchedule());
}

SCENARIO(VolumeMoves, ARestoredMarathonKeepsTheBackupSchedule) {
  NamedSetup s(world);
  sim::AddVolumeTasks({s.cluster.agents().begin(), s.cluster.agents().end()});
  s.Deploy(VolumeUser("db"));
  s.ScheduleBackups();
  const store::State backup = s.Backup();
  s.Ask("POST", "/v2/quorate/transfers/shop/rows", R"({"kind":"move"})");
  world.RunFor(1min);
  REQUIRE_NOW(s.Running("/shop/db") && s.directories.size() == 2);
  s.Running("/shop/db")->agent->Kill();
  s.Restore(backup);
  world.RunFor(1min);
  EXPECT_NOW(s.engine().state().FindVolume(kRows) == nullptr);
  EXPECT_NOW(s.HasSchedule());
}

SCENARIO(VolumeMoves, ARestoredMarathonDoesNotReturnToTheSource) {
  NamedSetup s(world);
  sim::AddVolumeTasks({s.cluster.agents().begin(), s.cluster.agents().end()});
  s.Deploy(VolumeUser("db", R"("role":"shop",)", R"("persistent":{"size":1})"));
  REQUIRE_NOW(s.Running("/shop/db"));
  const sim::AgentNode* first = s.Running("/shop/db")->agent;
  const std::string source = s.engine().state().reservations.begin()->first;
  const store::State backup = s.Backup();
  s.Ask("POST", "/v2/quorate/transfers/shop/db", R"({"kind":"move"})");
  world.RunFor(1min);
  REQUIRE_NOW(s.Running("/shop/db"));
  const sim::AgentNode* second = s.Running("/shop/db")->agent;
  s.Restore(backup);
  world.RunFor(5min);
  EXPECT_NOW(first != second && s.starts.size() == 2 &&
             s.DbSays("has later ones"));
  s.Ask("DELETE", "/v2/quorate/volumes/shop/db?instance=" + source);
  REQUIRE_SOON(s.Running("/shop/db") != nullptr, 1min);
  EXPECT_NOW(
      s.Running("/shop/db")->agent == second &&
      s.engine().state().ReservationsOf("/shop/db").front()->incarnation > 1);
}

// The first host never learns that its volume was replaced.
SCENARIO(VolumeBackups, ARestoredMarathonDistrustsAHostThatWasAway) {
  NamedSetup s(world);
  sim::AddVolumeTasks({s.cluster.agents().begin(), s.cluster.agents().end()});
  const bool named = world.seed() % 2 == 0;
  s.Deploy(named ? VolumeUser("db")
                 : VolumeUser("db", R"("role":"shop",)",
                              R"("persistent":{"size":1})"));
  REQUIRE_NOW(s.Running("/shop/db"));
  sim::AgentNode& first = *s.Running("/shop/db")->agent;
  const store::State backup = s.Backup();
  const std::string path =
      absl::StrCat("/v2/quorate/transfers/shop/", named ? "rows" : "db");
  s.Ask(
      "POST", path,
      R"({"kind":"backup","settings":{"repository":"/b","passwordFile":"/k"}})");
  world.RunFor(1min);
  first.LosePower();
  s.Ask("POST", path,
        R"({"kind":"restore","backup":"latest","hostIsOff":true})");
  world.RunFor(1min);
  REQUIRE_NOW(s.Running("/shop/db") && s.starts.size() == 2);
  sim::AgentNode& second = *s.Running("/shop/db")->agent;
  second.LosePower();
  s.Restore(backup);
  first.Restart();
  world.RunFor(5min);
  EXPECT_NOW(s.starts.size() == 2);
  second.Restart();
  world.RunFor(5min);
  EXPECT_NOW(named ? s.Running("/shop/db") &&
                         s.Running("/shop/db")->agent == &second
                   : s.starts.size() == 2 && s.DbSays("has later ones"));
}

SCENARIO(VolumeMoves, ARestoredMarathonWaitsForTheAbsentTarget) {
  NamedSetup s(world);
  sim::AddVolumeTasks({s.cluster.agents().begin(), s.cluster.agents().end()});
  s.Deploy(VolumeUser("db", R"("role":"shop",)", R"("persistent":{"size":1})"));
  const store::State backup = s.Backup();
  s.Ask("POST", "/v2/quorate/transfers/shop/db", R"({"kind":"move"})");
  world.RunFor(1min);
  REQUIRE_NOW(s.Running("/shop/db") && s.starts.size() == 2);
  sim::AgentNode& target = *s.Running("/shop/db")->agent;
  const sim::AgentNode* source = nullptr;
  for (const auto& [id, start] : s.starts) {
    if (start.agent != &target) source = start.agent;
  }
  target.LosePower();
  s.Restore(backup);
  world.RunFor(20min);
  if (s.Running("/shop/db") && s.Running("/shop/db")->agent == source)
    return world.Fail("an app starts on its former data");
  EXPECT_NOW(s.DbSays("may have moved"));
  if (world.seed() % 2 == 0) {
    target.Restart();
    EXPECT_SOON(s.DbSays("has later ones") && s.starts.size() == 2, 2min);
  } else {
    EXPECT_NOW(s.Ask("DELETE", "/v2/quorate/volume-search").status == 200);
    EXPECT_SOON(s.starts.size() == 3, 2min);
  }
}

SCENARIO(MarathonVolumes, ADeploymentThatEndsWithoutARollbackKeepsOmittedApps) {
  NamedSetup s(world);
  s.Deploy(VolumeUser("db"));
  s.Deploy(
      R"({"id":"/shop/web","cmd":"sleep 1000","cpus":1000,"labels":{)"
      R"("QUORATE_DEPLOY_DEADLINE_SECONDS":"40","QUORATE_DEPLOY_ON_FAILURE":"stop"}})");
  REQUIRE_NOW(s.engine().state().deployments.size() == 1);
  if (world.seed() % 2 == 0)
    s.Ask("DELETE", "/v2/deployments/" +
                        s.engine().state().deployments.begin()->first +
                        "?force=true");
  world.RunFor(1min);
  s.group.AwaitLeader().Kill();
  world.RunFor(1min);
  EXPECT_NOW(s.engine().state().deployments.empty() &&
             s.Ask("GET", "/v2/apps/shop/web").status == 200);
  EXPECT_NOW(s.Running("/shop/db") && s.starts.size() == 1 &&
             s.Ask("GET", "/v2/apps/shop/db").status == 200);
}

}  // namespace
}  // namespace quorate::scenarios
