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

SCENARIO(Commands, ABackupOfAServiceIsRestoredAfterOneOfEachReplica) {
  CommandSite s(world, 1);
  const auto& agents = s.stack.product.cluster.agents();
  std::string first;
  sim::AddVolumeTasks({agents.begin(), agents.end()},
                      [&](const sim::ObservedBackup& backup) {
                        if (first.empty()) first = backup.id;
                      });
  REQUIRE_NOW(s.kiosk
                  .Deploy(s.kiosk.Service("db", s.kiosk.kForever,
                                          "scale: 2, volumes: ['db:/data']") +
                          "\nvolumes: {db: {name: 'db-{{.Task.Slot}}'}}")
                  .status.ok());
  REQUIRE_NOW(
      s.stack.mesos.Run("secret set kiosk/key", {.user = "admin", .input = "1"})
          .status.ok());
  const std::string line =
      "volume backup /kiosk --repository=s3:b --secret=kiosk/key";
  REQUIRE_NOW(s.Does(line));
  REQUIRE_NOW(s.Does(line + " --all --every=1d"));
  EXPECT_NOW(s.Does("volume restore /kiosk/db --backup=" + first));
}

SCENARIO(Commands, AProcessThatHasRestartedInPlaceCountsAsRunning) {
  CommandSite s(world, 1);
  REQUIRE_NOW(s.Deploys("restart: always"));
  sim::stack::Kiosk::Crash(*s.kiosk.Only("web"));
  world.RunFor(10s);
  EXPECT_NOW(s.kiosk.Says("stats kiosk", "kiosk_web"));
}

// The user still reaches the first Marathon of the profile.
SCENARIO(Commands, AChangePassesAServerWithoutALeader) {
  CommandSite s(world, 3);
  s.stack.faults.Isolate(*s.stack.product.marathon.instances()[0], 5min);
  world.RunFor(1min);
  EXPECT_NOW(s.Does("volume restore --lost"));
}

}  // namespace
}  // namespace quorate::scenarios
