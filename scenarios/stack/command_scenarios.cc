// What commands do after edits that keep the containers, and beside other
// deployments or a lost server.

#include "absl/strings/str_cat.h"
#include "scenarios/scenario.h"
#include "sim/stack/kiosk.h"
#include "sim/stack/stack_swarm.h"
#include "sim/volume_tasks/volume_tasks.h"

namespace quorate::scenarios {
namespace {

struct CommandSite {
  CommandSite(sim::World& world, int master_hosts)
      : plan(sim::stack::CalmStackPlan(3, master_hosts)), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
  }

  bool Deploys(const std::string& keys) {
    return kiosk.Deploy(kiosk.Service("web", kiosk.kForever, keys)).status.ok();
  }
  bool Does(const std::string& line) { return kiosk.Run(line).status.ok(); }

  const sim::Plan plan;
  sim::stack::Stack stack;
  sim::stack::Kiosk kiosk{stack};
};

SCENARIO(Commands, ARollbackPassesOverALabelThatWasRolledBack) {
  CommandSite s(world, 1);
  for (const char* label : {"one", "two", "three"})
    REQUIRE_NOW(s.Deploys(absl::StrCat("labels: [edit=", label, "]")));
  REQUIRE_NOW(s.Does("rollback kiosk/web"));
  REQUIRE_NOW(s.Does("rollback kiosk"));
  EXPECT_NOW(s.kiosk.Says("show kiosk/web --json", R"("edit":"one")"));
}

SCENARIO(Commands, ANewPublishedPortKeepsThePrimary) {
  CommandSite s(world, 1);
  const std::string keys = "x-primary: {command: 'true'}, ports: ";
  REQUIRE_NOW(s.Deploys(keys + "['8101:80']"));
  const sim::stack::Instance* const primary = s.kiosk.Only("web");
  REQUIRE_NOW(s.Deploys(keys + "['8102:80']"));
  EXPECT_NOW(s.kiosk.Only("web") == primary);
  EXPECT_SOON(s.stack.product.balancer.Servers()[8102].size() == 1, 10s);
}

SCENARIO(Commands, AFailedMigrationKeepsNoServiceThatWasBeingDeleted) {
  CommandSite s(world, 1);
  const auto service = &sim::stack::Kiosk::Service;
  REQUIRE_NOW(s.Deploys("restart: always"));
  const std::string db = service("db", s.kiosk.kForever,
                                 "deploy: {update_config: {monitor: 60s}}");
  REQUIRE_NOW(s.kiosk.Deploy(db, "--remove-orphans --detach").status.ok());
  const std::string web = service(
      "web", "sleep 999",
      "depends_on: {migrate: {condition: service_completed_successfully}}");
  REQUIRE_NOW(
      s.kiosk.Deploy(db + service("migrate", "exit 1", "") + web, "--force")
          .code == 3);
  EXPECT_NOW(!s.kiosk.Says("show kiosk/web --json", "sleep 999"));
  EXPECT_SOON(s.kiosk.Only("web") == nullptr, 2min);
}

// Two replicas with volumes have a first backup.
struct BackupSite : CommandSite {
  explicit BackupSite(sim::World& world) : CommandSite(world, 1) {
    const auto& agents = stack.product.cluster.agents();
    sim::AddVolumeTasks(
        {agents.begin(), agents.end()},
        [this](const sim::ObservedBackup& backup) {
          if (backup.is_complete) ids.push_back(backup.id);
        },
        [this] {
          return ids.size() < sound_backups ? sim::TaskFate::kRuns : later_fate;
        });
    kiosk.Deploy(
        kiosk.Service("db", kiosk.kForever, "scale: 2, volumes: ['db:/data']") +
        "\nvolumes: {db: {name: 'db-{{.Task.Slot}}'}}");
    stack.mesos.Run("secret set kiosk/key", {.user = "admin", .input = "1"});
    BacksUp("");
  }

  bool BacksUp(const std::string& flags) {
    return Does("volume backup /kiosk --repository=s3:b --secret=kiosk/key" +
                flags);
  }

  std::vector<std::string> ids;  // Of the complete backups.
  size_t sound_backups = 2;
  sim::TaskFate later_fate = sim::TaskFate::kRuns;  // After that many.
};

SCENARIO(Commands, ABackupOfAServiceIsRestoredAfterOneOfEachReplica) {
  BackupSite s(world);
  REQUIRE_NOW(s.BacksUp(" --all --every=1d") && s.ids.size() == 3);
  EXPECT_NOW(s.Does("volume restore /kiosk/db --backup=" + s.ids[0]));
}

SCENARIO(Commands, ABackupThatFailsAtItsEndReplacesTheListedOne) {
  BackupSite s(world);
  s.later_fate = sim::TaskFate::kLosesAnswer;
  REQUIRE_NOW(!s.BacksUp(" --keep=1") && s.ids.size() == 2);
  EXPECT_NOW(s.kiosk.Says("volume backups --json",
                          R"("ids":[")" + s.ids[1] + R"("])"));
}

SCENARIO(Commands, AFailedRemovalIsReportedAndCausesNoFurtherBackup) {
  BackupSite s(world);
  s.sound_backups = 3;
  s.later_fate = sim::TaskFate::kFails;
  REQUIRE_NOW(s.BacksUp(" --every=4mins --keep=1"));
  REQUIRE_SOON(s.ids.size() == 3, 5min);
  world.RunFor(20s);
  s.later_fate = sim::TaskFate::kRuns;
  world.RunFor(3min);
  EXPECT_NOW(s.ids.size() == 3);
  EXPECT_NOW(s.kiosk.Says("status", "the new backup is whole"));
  world.RunFor(1min);
  EXPECT_NOW(s.ids.size() == 4);
  EXPECT_NOW(!s.kiosk.Says("status", "the new backup is whole"));
}

SCENARIO(Commands, APeriodOfAVolumeCountsOnce) {
  BackupSite s(world);
  for (int i = 0; i < 3; ++i) REQUIRE_NOW(s.BacksUp(" --every=4mins --keep=2"));
  EXPECT_NOW(s.kiosk.Says("volume backups", s.ids[0]));
  world.RunFor(4min);
  EXPECT_NOW(!s.kiosk.Says("volume backups", s.ids[2]));
  EXPECT_NOW(s.kiosk.Says("volume backups", s.ids[3]));
}

SCENARIO(Commands, AProjectsScheduleSaysHowToHandAVolumeOver) {
  BackupSite s(world);
  const std::string flags = " --secret=kiosk/key --every=1d --repository=";
  for (const std::string name : {"/db-1", "/db-2"})
    REQUIRE_NOW(s.Does(absl::StrCat("volume backup ", name, flags, "s3:b")));
  const std::string line = "volume backup /kiosk --all" + flags + "/new";
  EXPECT_NOW(s.kiosk.Says(line,
                          "sent nothing of it to /new; to hand it over, run "
                          "'mesos volume unschedule /db-1' and repeat"));
  REQUIRE_NOW(s.Does("volume unschedule /db-1"));
  EXPECT_NOW(s.kiosk.Says(line, "/db-1 has the new backup"));
  EXPECT_NOW(s.kiosk.Says("volume backups /db-1", "/new"));
}

SCENARIO(Commands, ARestoreNamesTheConstraintThatExcludesEveryHost) {
  BackupSite s(world);
  sim::AgentNode& home = *s.stack.product.cluster.agents().back();
  const auto deploys = [&](const std::string& keys, const char* flags) {
    const std::string web = s.kiosk.Service("web", s.kiosk.kForever,
                                            "volumes: ['rows:/data']" + keys);
    return s.kiosk.Deploy(web + "\nvolumes: {rows: {}}", flags).status.ok();
  };
  REQUIRE_NOW(deploys(", deploy: {placement: {constraints: [node.hostname==" +
                          home.ip() + "]}}",
                      ""));
  REQUIRE_NOW(s.BacksUp(""));
  s.stack.faults.PowerOff(home, 1h);
  world.RunFor(3min);
  const std::string line = "volume restore --lost --host_is_off";
  EXPECT_NOW(
      s.kiosk.Says(line, "the constraint 'hostname IS " + home.ip() +
                             "' of /kiosk/web excludes it); give a host"));
  REQUIRE_NOW(deploys("", "--detach"));
  EXPECT_NOW(s.Does(line));
  EXPECT_SOON(s.kiosk.Only("web") != nullptr, 1min);
}

SCENARIO(Commands, ACancelledImportDoesNotBlockTheBackupOfItsProject) {
  BackupSite s(world);
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  REQUIRE_NOW(s.stack.mesos
                  .Marathon({.method = "POST",
                             .target = "/v2/quorate/imports/kiosk/old",
                             .body = "{}"})
                  .ok());
  REQUIRE_NOW(s.Does("volume cancel /kiosk/old"));
  world.RunFor(10s);
  EXPECT_NOW(s.kiosk.Says("volume backup /kiosk", "/kiosk/old is left out"));
  EXPECT_NOW(s.ids.size() == 2);
}

SCENARIO(Commands, AReplicaThatIsScaledAwayKeepsItsScheduleThroughARestore) {
  BackupSite s(world);
  REQUIRE_NOW(
      s.Does("volume backup /db-2 --repository=s3:b --secret=kiosk/key "
             "--every=60secs"));
  REQUIRE_NOW(s.Does("scale /kiosk/db 1"));
  REQUIRE_NOW(s.Does("volume restore /kiosk/db --backup=" + s.ids[0]));
  world.RunFor(2min);
  const size_t before = s.ids.size();
  REQUIRE_NOW(s.Does("scale /kiosk/db 2"));
  world.RunFor(2min);
  EXPECT_NOW(s.ids.size() > before);
}

SCENARIO(Commands, AProcessThatHasRestartedInPlaceCountsAsRunning) {
  CommandSite s(world, 1);
  REQUIRE_NOW(s.Deploys("restart: always"));
  sim::stack::Kiosk::Crash(*s.kiosk.Only("web"));
  world.RunFor(10s);
  EXPECT_NOW(s.kiosk.Says("stats kiosk", "kiosk_web"));
}

SCENARIO(Commands, AForcedEditFinishesAnUpgradeThatAwaitsALostHost) {
  CommandSite s(world, 1);
  const auto deploy = [&](const std::string& script, const std::string& label,
                          const char* flags) {
    const std::string keys = absl::StrCat(
        "volumes: ['db:/data'], labels: [edit=", label,
        "], deploy: {placement: {constraints: [node.hostname == 10.0.3.2]}}");
    return s.kiosk
        .Deploy(s.kiosk.Service("db", script, keys) + "\nvolumes: {db: {}}",
                flags)
        .status.ok();
  };
  REQUIRE_NOW(deploy("sleep 9998", "one", ""));
  const sim::stack::Instance& old = *s.kiosk.Only("db");
  s.stack.faults.Isolate(sim::stack::Kiosk::AgentOf(old), 4min);
  world.RunFor(3min);
  REQUIRE_NOW(deploy("sleep 9999", "one", "--detach"));
  world.RunFor(10s);
  REQUIRE_NOW(deploy("sleep 9999", "two", "--force"));
  EXPECT_NOW(old.ended && s.kiosk.Only("db") != nullptr);
}

// The user still reaches the first Marathon of the profile.
SCENARIO(Commands, AChangePassesAServerWithoutALeader) {
  CommandSite s(world, 3);
  s.stack.faults.Isolate(*s.stack.product.marathon.instances()[0], 5min);
  world.RunFor(1min);
  EXPECT_NOW(s.Does("volume restore --lost"));
}

// Its kernel accepts the connection, so the change would be in doubt.
SCENARIO(Commands, AChangePassesAStalledServer) {
  CommandSite s(world, 3);
  s.stack.faults.Stall(*s.stack.product.marathon.instances()[0], 5min);
  world.RunFor(1min);
  EXPECT_NOW(s.Does("volume restore --lost"));
}

}  // namespace
}  // namespace quorate::scenarios
