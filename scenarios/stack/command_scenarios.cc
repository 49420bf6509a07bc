// What commands do after edits that keep the containers, and beside other
// deployments or a lost server.

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/copy.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/marathon.h"
#include "core/protocol/client/codes.h"
#include "scenarios/scenario.h"
#include "sim/cluster/network/https_model.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/models/provisioning/steps.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/swarms/stack/stack_swarm.h"

namespace quorate::scenarios {
namespace {

struct CommandSite {
  CommandSite(sim::World& world, int master_hosts)
      : CommandSite(world, sim::stack::CalmStackPlan(3, master_hosts)) {}
  CommandSite(sim::World& world, const sim::Plan& chosen)
      : plan(chosen), stack(world, plan) {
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

SCENARIO(Commands, ARollbackDoesNotMakeAFailedMigrationWork) {
  CommandSite s(world, 1);
  const auto deploy = [&](const char* migration, const char* web,
                          const char* flags) {
    return s.kiosk
        .Deploy(s.kiosk.Service("migrate", migration, "") +
                    s.kiosk.Service("web", web,
                                    "depends_on: {migrate: {condition: "
                                    "service_completed_successfully}}"),
                flags)
        .code;
  };
  REQUIRE_NOW(s.Deploys("restart: always"));
  REQUIRE_NOW(deploy("sleep 3; exit 1", s.kiosk.kForever, "--detach") == 0);
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  const auto running = s.stack.mesos.Marathon({.target = "/v2/deployments"});
  REQUIRE_NOW(running.ok() && !running->items().empty());
  const std::string cancel =
      absl::StrCat("/v2/deployments/", (*running)[size_t{0}]["id"].AsString(),
                   "?force=true");
  // The answer has no JSON.
  s.stack.mesos.Marathon({.method = "DELETE", .target = cancel}).IgnoreError();
  world.RunFor(10s);
  REQUIRE_NOW(deploy("true", "exit 1", "") == 3);
  world.RunFor(10s);
  EXPECT_NOW(s.kiosk.Says("show kiosk/migrate --json", "sleep 3"));
  EXPECT_NOW(s.kiosk.Says("history kiosk --json", R"("interrupted":true)"));
}

// Two replicas with volumes and a primary have a first backup.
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
        kiosk.Service(
            "db", kiosk.kForever,
            "scale: 2, volumes: ['db:/data'], x-primary: {command: 'true'}") +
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
  // A cancellation may be repeated, as after a lost answer.
  const auto list =
      s.stack.mesos.Marathon({.target = "/v2/quorate/transfers/kiosk/old"});
  REQUIRE_NOW(list.ok());
  EXPECT_NOW(s.Does(absl::StrCat("operations cancel ",
                                 (*list)["transfers"][0]["id"].AsString())));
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
  EXPECT_NOW(s.kiosk.Says("stats kiosk --json", R"("instances":1)"));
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
SCENARIO(Commands, ADeadServerIsSoonPassedOver) {
  CommandSite s(world, 3);
  s.stack.product.marathon.instances().front()->LosePower();
  world.RunFor(1min);
  const io::Instant began = world.now();
  EXPECT_NOW(s.Does("apps") && world.now() - began < 7s);
}

SCENARIO(Commands, AChangePassesAStalledServer) {
  CommandSite s(world, 3);
  s.stack.faults.Stall(*s.stack.product.marathon.instances()[0], 5min);
  world.RunFor(1min);
  EXPECT_NOW(s.Does("volume restore --lost"));
}

SCENARIO(Commands, ARollbackToAnEqualVersionMovesTheHistory) {
  CommandSite s(world, 1);
  const std::string web = s.kiosk.Service("web", s.kiosk.kForever, "");
  REQUIRE_NOW(s.kiosk.Deploy(web).status.ok());
  REQUIRE_NOW(s.kiosk.Deploy(web + s.kiosk.Service("api", s.kiosk.kForever, ""))
                  .status.ok());
  REQUIRE_NOW(s.Does("delete kiosk/api"));
  REQUIRE_NOW(s.Does("rollback kiosk 1"));
  EXPECT_NOW(s.kiosk.Says("rollback kiosk", "no earlier"));
}

SCENARIO(Commands, TheNameOfASecretIsKeyedUnlessItsValueIsStored) {
  CommandSite s(world, 1);
  const auto deploy = [&](const char* flags) {
    return s.kiosk
        .Deploy(s.kiosk.Service("web", s.kiosk.kForever,
                                "secrets: [key], scale: 0") +
                    "\nsecrets: {key: {file: key}}",
                flags)
        .output;
  };
  // Anyone can compute this name, which has no key.
  const auto guess = [&](const std::string& value) {
    s.stack.mesos.files["/kiosk/key"] = value;
    return "kiosk/key." +
           absl::BytesToHexString(crypto::DeriveKeys(value, "kiosk/key.", 65536)
                                      .stored_key.substr(0, 4));
  };
  const std::string horse = guess("horse");
  EXPECT_NOW(absl::StrContains(deploy("--print"), "kiosk/key.xxxxxxxx"));
  deploy("");
  EXPECT_NOW(s.kiosk.Says("secret list", "kiosk/key."));
  EXPECT_NOW(!s.kiosk.Says("secret list", horse));
  EXPECT_NOW(absl::StrContains(deploy(""), "nothing to change"));

  const std::string battery = guess("battery");
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  REQUIRE_NOW(s.stack.mesos
                  .Master({.method = "PUT",
                           .target = "/secrets/" + battery,
                           .body = "battery"})
                  .ok());
  deploy("");
  EXPECT_NOW(s.kiosk.Says("show kiosk/web --json", battery));
}

// Sends the deployed services back as a `mesos` command does, after `edits`.
absl::Status Redeploy(
    sim::stack::Stack& stack, const std::string& query,
    const std::vector<std::pair<std::string, std::string>>& edits) {
  stack.mesos.login = sim::stack::LoginOf("admin");
  const std::string apps =
      json::ToText(stack.mesos.Marathon({.target = "/v2/groups/kiosk"})
                       .value_or(json::Value())["apps"]);
  return stack.mesos
      .Marathon(
          {.method = "PUT",
           .target = "/v2/quorate/projects/kiosk" + query,
           .headers = {{"User-Agent", "mesos"}},
           .body = R"({"services":)" + absl::StrReplaceAll(apps, edits) + "}"})
      .status();
}

SCENARIO(Commands, OneThatNamesNoTranslationIsRefused) {
  CommandSite s(world, 1);
  REQUIRE_NOW(s.Deploys("environment: [EDIT=edit1]"));
  const absl::Status refusal = Redeploy(s.stack, "", {{"edit1", "edit2"}});
  EXPECT_NOW(client::CodesOf(refusal).contains("old-client"));
  EXPECT_NOW(absl::StrContains(refusal.message(), "Quorate 3.5 or later"));
  EXPECT_NOW(s.kiosk.Says("show kiosk/web --json", "edit1"));
  EXPECT_NOW(Redeploy(s.stack, "?translation=3.3", {{"edit1", "edit2"}}).ok());
  EXPECT_NOW(s.kiosk.Says("show kiosk/web --json", "edit2"));
}

SCENARIO(Commands, RemovingARestartPolicyTakesEffect) {
  CommandSite s(world, 1);
  REQUIRE_NOW(s.Deploys("restart: always, deploy: {replicas: 1}"));
  EXPECT_NOW(!s.kiosk.Says("show kiosk/web --json", "on-failure"));
  for (sim::Node* node : s.stack.product.marathon.instances()) {
    node->Kill();
    node->Restart();
  }
  world.RunFor(90s);
  REQUIRE_NOW(s.Deploys("deploy: {replicas: 1}"));
  EXPECT_NOW(s.kiosk.Says("show kiosk/web --json", "on-failure"));
}

SCENARIO(Commands, ANewSiteNeedsItsCertificate) {
  sim::Plan plan = sim::stack::CalmStackPlan(1, 1);
  REQUIRE_NOW(plan.Set("https", 1).ok());
  CommandSite s(world, plan);
  sim::stack::Product& product = s.stack.product;
  const auto fails_with = [](const sim::stack::Exit& exit, const char* cause) {
    return exit.code == 3 && absl::StrContains(exit.output, cause);
  };
  const auto deploy = [&](const std::string& hosts, bool redirects = true) {
    return s.kiosk.Deploy(s.kiosk.Service(
        "web", s.kiosk.kForever,
        absl::StrCat(
            "expose: [80], labels: {HAPROXY_0_VHOST: '", hosts,
            "', HAPROXY_0_ACME: 'true', HAPROXY_0_REDIRECT_TO_HTTPS: '",
            redirects ? "true" : "false", "'}")));
  };
  EXPECT_NOW(deploy("plain.test", /*redirects=*/false).status.ok());
  EXPECT_NOW(fails_with(deploy("a.test"), "mesos https enable"));
  EXPECT_NOW(s.kiosk.Only("web") != nullptr);
  EXPECT_NOW(fails_with(s.kiosk.Run("deploy /kiosk"), "mesos https enable"));

  product.acme.on_order = [&](const std::string& name, const std::string&) {
    return marathon::IssuedCertificate{name, world.wall_now(),
                                       world.wall_now() + 24h};
  };
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  REQUIRE_NOW(s.stack.mesos
                  .Marathon({.method = "PUT",
                             .target = "/v2/quorate/acme",
                             .body = R"({"server": "https://acme.test",
                                         "email": "a@b.test"})"})
                  .ok());
  // The name a.test has no address, but this deployment does not add it.
  product.cluster.network().SetName("b.test", product.balancer.ip());
  EXPECT_NOW(deploy("a.test,b.test").status.ok());
  EXPECT_NOW(product.balancer.https->certificates.contains("b.test"));

  EXPECT_NOW(fails_with(deploy("a.test,b.test,c.test"), "DNS record"));
  product.cluster.network().SetName("c.test", product.balancer.ip());
  EXPECT_SOON(product.balancer.https->certificates.contains("c.test"), 3min);
}

// An admitted address reaches the host port without the route's password.
SCENARIO(Commands, AMonitorCannotAdmitAnAddressToAGuardedPort) {
  constexpr char kAddress[] = "192.0.2.9";
  sim::Plan plan = sim::stack::CalmStackPlan(1);
  REQUIRE_NOW(plan.Set("init-settings", 0).ok());  // No cluster network.
  CommandSite s(world, plan);
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  sim::stack::Product& product = s.stack.product;
  sim::AgentNode& host = *product.cluster.agents().front();
  const sim::KernelNetwork& kernel = product.remote.kernels[host.name()];
  host.ChangeFlags([&](agent::AgentOptions& flags) {
    flags.launch_steps = {};
    sim::AddProvisioningSteps(host, product.remote, {}, &flags);
  });
  host.Kill();
  host.Restart();
  s.stack.mesos.files["/locked.json"] = absl::StrCat(
      R"({"id": "/locked", "cmd": "sleep 1000000", "cpus": 0.1, "mem": 32, )",
      R"("portDefinitions": [{"port": 10000}], "labels": {"HAPROXY_GROUP": )",
      R"("none", "HAPROXY_0_BASIC_AUTH": "ann:$5$salt$)", std::string(43, 'a'),
      R"("}})");
  REQUIRE_NOW(s.Does("deploy /locked.json"));
  const auto tasks = s.stack.mesos.Marathon({.target = "/v2/tasks"});
  REQUIRE_NOW(tasks.ok());
  int port = 0;
  for (const json::Value& task : (*tasks)["tasks"].items()) {
    for (const json::Value& each : task["ports"].items())
      port = static_cast<int>(each.AsInt());
  }
  const auto report_as = [&](const char* user) {
    http::Request report = {.method = "PUT",
                            .target = "/v2/quorate/balancers/edge",
                            .body = R"({"problems": []})"};
    report.headers.Set("X-Forwarded-For", kAddress);
    s.stack.mesos.login = sim::stack::LoginOf(user);
    EXPECT_NOW(s.stack.mesos.Marathon(report).ok());
    world.RunFor(15s);
  };
  report_as("prometheus");
  EXPECT_NOW(!kernel.Admits(kAddress, port));
  report_as("bridge");
  EXPECT_NOW(kernel.Admits(kAddress, port));
}

SCENARIO(Commands, ADryRunOrARefusalStoresNoSecret) {
  CommandSite s(world, 1);
  s.stack.mesos.files["/kiosk/key"] = "horse";
  const auto deploy = [&](const std::string& keys, const char* flags) {
    return s.kiosk.Deploy(
        s.kiosk.Service("web", s.kiosk.kForever, "secrets: [key], " + keys) +
            "\nsecrets: {key: {file: key}}\nvolumes: {old: {external: true}}",
        flags);
  };
  REQUIRE_NOW(absl::StrContains(deploy("volumes: ['old:/old']", "").output,
                                "volume does not exist"));
  REQUIRE_NOW(deploy("", "--dry-run").status.ok());
  EXPECT_NOW(!s.kiosk.Says("secret list", "kiosk/key"));
  REQUIRE_NOW(deploy("", "--strict --detach").status.ok());
  EXPECT_NOW(s.kiosk.Says("secret list", "kiosk/key"));
}

SCENARIO(Commands, AMistypedExtensionGetsANoteThatPassesStrict) {
  CommandSite s(world, 1);
  const std::pair<const char*, const char*> cases[] = {
      {"x-shedule: '0 3 * * *'", "'x-schedule'?"},
      {"x-primray: {command: 'true'}", "'x-primary'?"},
      {"deploy: {x-schedule: '0 3 * * *'}", "directly in the service?"},
      {"x-restart: false", "'x-restart' in 'healthcheck'?"},
      {"x-export: 1, healthcheck: {disable: true, x-restart: false}", nullptr}};
  for (const auto& [keys, note] : cases) {
    const sim::stack::Exit exit = s.kiosk.Deploy(
        s.kiosk.Service("web", "true", keys) + "\nx-shared: {init: true}",
        "--print --strict");
    EXPECT_NOW(exit.status.ok());
    EXPECT_NOW(note ? absl::StrContains(exit.output, note)
                    : !absl::StrContains(exit.output, "note:"));
  }
}

SCENARIO(Commands, RefusalsAndWarningsHaveCodes) {
  CommandSite s(world, 1);
  const std::string keys = "volumes: ['db:/data']";
  const std::string plan = s.kiosk
                               .Deploy(s.kiosk.Service("a", "true", keys) +
                                           s.kiosk.Service("b", "true", keys) +
                                           "\nvolumes: {db: {}}",
                                       "--dry-run --json")
                               .output;
  EXPECT_NOW(absl::StrContains(plan, R"("codes":["two-writers"])"));
  EXPECT_NOW(absl::StrContains(plan, R"("code":"new-volume")"));
  REQUIRE_NOW(s.Deploys("healthcheck: {test: 'true', x-restart: false}"));
  const absl::Status refusal =
      Redeploy(s.stack, "?translation=3.3", {{R"(Factor":)", R"(Factor":-)"}});
  EXPECT_NOW(client::CodesOf(refusal).contains("invalid"));
  const auto job = s.stack.mesos.Chronos({.target = "/v1/scheduler/job/none"});
  EXPECT_NOW(client::CodesOf(job.status()).contains(client::kUnknownJobCode));
  const auto app = s.stack.mesos.Marathon({.target = "/v2/apps/none"});
  EXPECT_NOW(client::CodesOf(app.status()).contains("not-found"));
  REQUIRE_NOW(s.Deploys("labels: [QUORATE_NONE=1]"));
  EXPECT_NOW(s.kiosk.Says("apps --json", R"("codes":["unknown-label"])"));
}

SCENARIO(Commands, ANoToTwoWritersStoresNoSecret) {
  CommandSite s(world, 1);
  s.stack.mesos.files["/kiosk/key"] = "horse";
  const std::string keys = "secrets: [key], volumes: ['db:/data']";
  s.kiosk.Deploy(s.kiosk.Service("a", "true", keys) +
                     s.kiosk.Service("b", "true", keys) +
                     "\nvolumes: {db: {}}\nsecrets: {key: {file: key}}",
                 "--dry-run");
  for (const bool answer : {false, true}) {
    const auto exit = s.stack.mesos.Run("deploy /kiosk --detach",
                                        {.user = "admin", .answer = answer});
    EXPECT_NOW(exit.status.ok() == answer);
    EXPECT_NOW(s.kiosk.Says("secret list", "kiosk/key") == answer);
  }
}

SCENARIO(Commands, TheDryRunOfAJobHasItsWarnings) {
  CommandSite s(world, 1);
  s.stack.mesos.files["/job.json"] = R"({"name": "kiosk-bill",
      "command": "true", "schedule": "R//P1D", "gpus": 1,
      "environmentVariables": [{"name": "KEY", "secret": "kiosk/key"}]})";
  const std::string line = "deploy /job.json --dry-run";
  EXPECT_NOW(s.kiosk.Says(line, "no GPU of its own"));
  EXPECT_NOW(s.kiosk.Says(line, "mesos secret set kiosk/key"));
  s.stack.mesos.Run("secret set kiosk/key", {.user = "admin", .input = "1"});
  EXPECT_NOW(!s.kiosk.Says(line, "mesos secret set"));
}

SCENARIO(Commands, AStoppedServiceFollowsItsTagWhenItStarts) {
  CommandSite s(world, 1);
  REQUIRE_NOW(s.Deploys("pull_policy: always"));
  const auto image = [&] {
    const std::string shown = s.kiosk.Run("show kiosk/web --json").output;
    return shown.substr(shown.find("digest=") + 1, 40);
  };
  for (const std::string start : {"start kiosk", "scale kiosk/web 1"}) {
    const std::string before = image();
    s.stack.product.remote.images["registry.test/kiosk:latest"].command += "0";
    REQUIRE_NOW(s.Does("stop kiosk"));
    EXPECT_NOW(s.kiosk.Says(start, "start it with --pull"));
    EXPECT_NOW(image() == before);
    REQUIRE_NOW(s.Does("stop kiosk"));
    EXPECT_NOW(s.kiosk.Says(start + " --pull --dry-run", "Its tag has moved"));
    EXPECT_NOW(image() == before);
    EXPECT_NOW(s.Does(start + " --pull"));
    EXPECT_NOW(s.kiosk.Says(start + " --pull", "no service starts"));
    EXPECT_NOW(image() != before);
    EXPECT_NOW(s.kiosk.Only("web") != nullptr);
  }
  const std::string before = image();
  s.stack.product.remote.images["registry.test/kiosk:latest"].command += "0";
  REQUIRE_NOW(s.Does("stop kiosk/web"));
  EXPECT_NOW(s.kiosk.Says("restart kiosk/web", "keeps its image"));
  EXPECT_NOW(image() == before);
  EXPECT_NOW(s.Does("restart kiosk/web"));
  EXPECT_NOW(image() != before);
  EXPECT_NOW(s.kiosk.Says("scale kiosk/web 2 --pull", "upgrades nothing"));
}

SCENARIO(Commands, ARestoreDoesNotEndWhileItsHostIsSilent) {
  BackupSite s(world);
  REQUIRE_NOW(s.kiosk
                  .Deploy(s.kiosk.Service("web", s.kiosk.kForever,
                                          "volumes: ['rows:/data'], deploy: "
                                          "{update_config: {monitor: 2s}}") +
                          "\nvolumes: {rows: {}}")
                  .status.ok());
  REQUIRE_NOW(s.BacksUp(""));
  io::Instant silent_until = io::Instant::max();
  s.stack.instances.on_started = [&](const sim::stack::Instance& instance) {
    if (instance.app != "/kiosk/web") return;
    silent_until = world.now() + 7s;
    world.After(1s, "its agent stalls", [&instance] {
      sim::stack::Kiosk::AgentOf(instance).PauseFor(6s);
    });
  };
  EXPECT_NOW(s.Does("volume restore /kiosk/rows --backup=latest"));
  EXPECT_NOW(world.now() >= silent_until);
}

}  // namespace
}  // namespace quorate::scenarios
