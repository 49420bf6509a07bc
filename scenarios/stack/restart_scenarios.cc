// Compose services that crash, start for the first time, or have hooks.

#include <algorithm>
#include <csignal>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/kiosk_site.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/world/containers.h"
#include "sim/world/script.h"

namespace quorate::scenarios {
namespace {

using sim::stack::Instance;
using sim::stack::Kiosk;

constexpr char kUntilReady[] = "test -e /ready && sleep 1000000; exit 1";
constexpr char kSlowDatabase[] =
    "volumes: [/data], healthcheck: {test: 'test -e /ready', interval: 2s}";

SCENARIO(Restarts, OnlyACrashLoopWaitsForATimer) {
  KioskSite s(world);
  s.stack.product.remote.cni_add.delay = 0s;
  s.stack.product.remote.runtime_delete.delay = 0s;
  world.RunFor(30s);
  // The manifest, the configuration, the pull and the unpacking take 200 ms
  // each.
  const io::Instant deployed =
      s.kiosk
          .Deploy(Kiosk::Service("web", Kiosk::kForever, "ports: ['8001:80']"),
                  "--detach")
          .began;
  REQUIRE_SOON(s.IsServed(), 5s);
  EXPECT_NOW(world.now() - deployed < 4 * 200ms + 50ms);

  world.RunFor(15s);
  Kiosk::Crash(s.latest());
  world.RunFor(20ms);
  REQUIRE_NOW(s.starts() == 2);
  EXPECT_NOW(s.IsServed());
  for (const io::Duration backoff : {100ms, 200ms}) {
    const Instance& web = s.latest();
    Kiosk::Crash(web);
    EXPECT_NOW(!s.kiosk.ComesBack(web, backoff - 1ms));
    REQUIRE_NOW(s.kiosk.ComesBack(web, 20ms));
    world.RunFor(1s);
  }

  // Each of a few changes to the host's network takes 10 ms.
  world.RunFor(15s);
  const io::Instant scaled = s.kiosk.Run("scale kiosk/web 3").began;
  REQUIRE_SOON(s.starts() == 6, 5s);
  EXPECT_NOW(s.latest().started - scaled < 100ms);
}

SCENARIO(Restarts, StartsWaitForNoProbeOrOtherAttachment) {
  KioskSite s(world);
  s.stack.product.remote.cni_add.delay = 0s;
  world.After(30s, "the database is ready", [&] { s.Touch("/ready"); });
  s.kiosk.Deploy(
      Kiosk::Service("db", Kiosk::kForever, kSlowDatabase) +
      Kiosk::Service("web", Kiosk::kForever,
                     "depends_on: {db: {condition: service_healthy}}"));
  REQUIRE_NOW(s.starts() == 2);
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  const auto list = s.stack.mesos.Marathon({.target = "/v2/quorate/services"});
  REQUIRE_NOW(list.ok());
  // A barrier's number is its time. Name servers probe every 500 ms.
  const io::WallTime raised((*list)["barrier"].AsInt() * 1us);
  EXPECT_NOW(world.wall_now() - raised <
             world.now() - s.latest().started + 500ms);

  s.stack.product.remote.cni_add.delay = 2s;
  const io::Instant scaled = s.kiosk.Run("scale kiosk/web 3").began;
  REQUIRE_SOON(s.starts() == 4, 5s);
  EXPECT_NOW(s.latest().started - scaled < 3s);
}

SCENARIO(Restarts, NeedNoMasterAndOutlastTheAgent) {
  KioskSite s(world);
  if (!s.Deploys("restart: always")) return;
  for (sim::Node* master : s.stack.product.cluster.masters())
    master->process()->Terminate();
  Kiosk::Crash(s.latest());
  if (!s.Holds(s.kiosk.ComesBack(s.latest(), 1s), "it is back at once")) return;
  // The agent dies before it sees the exit, and then during the restart.
  for (const io::Duration pause : {0ms, 80ms}) {
    world.RunFor(15s);
    const Instance& web = s.latest();
    Kiosk::Crash(web);
    if (pause > 0s) world.RunFor(pause);
    s.RestartAgent();
    if (!s.Holds(s.kiosk.ComesBack(web, 5s), "the next agent restarts it"))
      return;
  }
  for (sim::Node* master : s.stack.product.cluster.masters()) master->Restart();
  world.RunFor(90s);
  s.Holds(s.kiosk.Says("show kiosk/web", "(3 restarts)"), "all are counted");
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  const auto events = s.stack.mesos.Marathon({.target = "/quorate/history"});
  s.Holds(events.ok() &&
              absl::StrContains(json::ToText(*events), "the agent restarts it"),
          "they are in the history");
  s.Holds(s.starts() == 4, "Marathon replaces nothing");
}

SCENARIO(Restarts, AnInstanceThatIsDownGetsNoTrafficAndCanBeStopped) {
  KioskSite s(world);
  if (!s.Deploys("ports: ['8001:80'], deploy: {restart_policy: {delay: 20s}}"))
    return;
  Kiosk::Crash(s.latest());
  world.RunFor(3s);
  s.Holds(!s.IsServed() && s.kiosk.Says("show kiosk/web", "restarting"),
          "it is withdrawn");
  if (!s.Holds(world.RunUntil([&] { return s.IsServed(); }, 21s),
               "it is served again"))
    return;
  Kiosk::Crash(s.latest());
  world.RunFor(1s);
  s.Holds(s.kiosk.Run("stop kiosk/web --wait=5secs").status.ok(),
          "it stops at once");
  world.RunFor(1min);
  s.Holds(s.starts() == 2, "a stopped service is not restarted");
}

SCENARIO(Restarts, AreServedWithoutMastersUnlessAPeerIsKnownToBeHealthy) {
  KioskSite s(world);
  std::vector<sim::Node*> masters;
  for (auto* each : s.stack.product.cluster.masters()) masters.push_back(each);
  for (auto* each : s.stack.product.marathon.instances())
    masters.push_back(each);
  const auto servers_in_outage = [&](int replicas, const char* check) {
    if (!s.Deploys(absl::StrCat(
            check, "ports: ['8001:80'], deploy: {replicas: ", replicas,
            ", restart_policy: {delay: 20s}}")))
      return size_t{0};
    world.RunFor(30s);
    Kiosk::Crash(s.latest());
    world.RunFor(3s);
    for (sim::Node* master : masters) master->process()->Terminate();
    world.RunFor(90s);
    const size_t count = s.stack.product.balancer.Servers()[8001].size();
    for (sim::Node* master : masters) master->Restart();
    world.RunFor(90s);
    return count;
  };
  const char* check = "healthcheck: {test: 'true', interval: 2s}, ";
  s.Holds(servers_in_outage(1, check) == 1, "the only instance is tried");
  s.Holds(servers_in_outage(2, check) == 1, "a healthy peer is preferred");
  s.Holds(servers_in_outage(2, "") == 2, "without a check, both are tried");
}

SCENARIO(Restarts, FollowThePolicyAlsoAfterItChanges) {
  KioskSite s(world);
  if (!s.Deploys("restart: always") || !s.Deploys("restart: 'on-failure:2'"))
    return;
  for (const bool is_allowed : {true, true, false}) {
    world.RunFor(15s);
    Kiosk::Crash(s.latest());
    if (!s.Holds(s.kiosk.ComesBack(s.latest(), 30s) == is_allowed,
                 "there are two restarts"))
      return;
  }
  s.Holds(s.starts() == 3, "Marathon does not try again either");
  if (!s.Deploys("restart: 'no'", "sleep 20; exit 1")) return;
  world.RunFor(1min);
  if (!s.Deploys("deploy: {replicas: 2}", "true")) return;
  world.RunFor(1min);
  s.Holds(s.starts() == 6, "each of the others runs once");
}

SCENARIO(Restarts, KeepTheNameAndTheFilesWhileTheDefinitionStays) {
  KioskSite s(world);
  s.stack.instances.on_started = KioskSite::Listen;
  if (!s.Deploys("ports: ['8001:80']")) return;
  const auto identity = [&] { return s.kiosk.IdentityOf(s.latest()); };
  const std::string first = "kiosk-web-1 " + s.latest().spec.id;
  for (const char* line : {"restart kiosk/web", "stop kiosk", "start kiosk",
                           "stop kiosk/web", "restart kiosk/web"})
    s.Holds(s.kiosk.Run(line).status.ok(), line);
  s.Holds(s.starts() == 4 && identity() == first, "commands keep them");
  s.agent().LosePower();
  world.RunFor(30s);
  s.agent().Restart();
  world.RunFor(1min);
  s.Holds(s.starts() == 5 && identity() == first, "a reboot keeps them");
  s.Deploys("environment: [A=1]");
  s.Holds(identity() == "kiosk-web-1 " + s.latest().spec.id,
          "an upgrade has new files");
  s.Holds(s.kiosk.Run("delete --group kiosk").status.ok(), "it is deleted");
  s.Deploys("environment: [A=1]");
  s.Holds(identity() == "kiosk-web-1 " + s.latest().spec.id,
          "a new service has new files");
}

SCENARIO(Restarts, EachInstanceReturnsToTheHostWithItsFiles) {
  KioskSite s(world, /*agents=*/4);
  s.stack.instances.on_started = KioskSite::Listen;
  const auto identities = [&] {
    std::set<std::string> all;
    for (const Instance* each : s.stack.instances.Running("/kiosk/web"))
      all.insert(s.kiosk.IdentityOf(*each));
    return all;
  };
  for (const char* keys :
       {"ports: ['8001:80']", "deploy: {replicas: 3}",
        "deploy: {replicas: 3, update_config: {order: start-first}}"}) {
    if (!s.Deploys(keys)) return;
    const std::set<std::string> before = identities();
    for (const char* line : {"restart kiosk/web", "stop kiosk", "start kiosk"})
      s.Holds(s.kiosk.Run(line).status.ok(), line);
    if (!s.Holds(!before.empty() && identities() == before,
                 "all have their names and files"))
      return;
  }
}

SCENARIO(Restarts, KeepASlotThatHasOutlastedALowerOne) {
  KioskSite s(world, /*agents=*/3);
  if (!s.Deploys("deploy: {replicas: 2}")) return;
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  // Scaling stops the youngest instance, which is then that of the first slot.
  for (const Instance* each : s.stack.instances.Running("/kiosk/web")) {
    if (!s.kiosk.IdentityOf(*each).starts_with("kiosk-web-1")) continue;
    REQUIRE_NOW(s.stack.mesos
                    .Marathon({.method = "DELETE",
                               .target = "/v2/apps/kiosk/web/tasks/" +
                                         each->Variable("MESOS_TASK_ID")})
                    .ok());
  }
  world.RunFor(30s);
  s.kiosk.Run("scale kiosk/web 1");
  REQUIRE_NOW(s.kiosk.Only("web") != nullptr);
  const std::string identity = s.kiosk.IdentityOf(*s.kiosk.Only("web"));
  REQUIRE_NOW(identity.starts_with("kiosk-web-2"));
  for (const char* line : {"restart kiosk/web", "stop kiosk", "start kiosk"})
    s.Holds(s.kiosk.Run(line).status.ok(), line);
  REQUIRE_NOW(s.kiosk.Only("web") != nullptr);
  EXPECT_NOW(s.kiosk.IdentityOf(*s.kiosk.Only("web")) == identity);
}

SCENARIO(Restarts, AnInstanceEndsBeforeItsSuccessorStartsWhileTheOthersRun) {
  KioskSite s(world, /*agents=*/2);
  size_t fewest = 0;
  size_t most = 0;
  s.stack.instances.on_ended = [&](const auto&) {
    const size_t running = s.stack.instances.Running("/kiosk/web").size();
    fewest = std::min(fewest, running);
    most = std::max(most, running);
  };
  s.stack.instances.on_started = [&](const Instance& instance) {
    KioskSite::Listen(instance);
    s.stack.instances.on_ended(instance);
  };
  const auto ranges = [&](const std::string& line, size_t from, size_t to) {
    fewest = most = s.stack.instances.Running("/kiosk/web").size();
    const sim::stack::Exit exit = s.kiosk.Run(line);
    s.Holds(exit.status.ok(), line.c_str());
    s.Holds(
        absl::StrContains(exit.output, "it is down meanwhile") == (from == 0),
        "the command announces an outage, and only a real one");
    return fewest == from && most == to;
  };
  const std::string restart = "restart kiosk/web";
  if (!s.Deploys("ports: ['8001:80']")) return;
  s.Holds(ranges(restart, 0, 1), "a single instance stops first");
  s.Holds(ranges("restart kiosk", 0, 1), "also in a restart of its project");
  s.Deploys("ports: ['8001:80'], read_only: true");
  s.Holds(ranges(restart, 1, 2), "one without files starts first");
  s.Deploys("deploy: {replicas: 3, update_config: {order: start-first}}");
  s.Holds(ranges(restart, 2, 3), "replicas with files take turns");
  s.Deploys(
      "deploy: {replicas: 3, update_config: {order: start-first}}, "
      "labels: {QUORATE_RESTART_ORDER: start-first}");
  s.Holds(ranges(restart, 3, 4), "those that give them up start first");
  s.Deploys("");
  s.Holds(ranges("scale kiosk/web 3", 1, 3) && ranges(restart, 2, 3),
          "those of a service that was scaled take turns");
}

SCENARIO(Restarts, WithoutAPolicyACrashComesBack) {
  KioskSite s(world);
  if (!s.Deploys("")) return;
  Kiosk::Crash(s.latest());
  s.Holds(s.kiosk.ComesBack(s.latest(), 1s), "a crash is restarted");
}

SCENARIO(Restarts, WaitForThePauseOfABackup) {
  KioskSite s(world);
  sim::AddVolumeTasks({&s.agent()});
  const std::string file =
      Kiosk::Service(
          "web", Kiosk::kForever,
          "volumes: ['data:/data'], deploy: {restart_policy: {delay: 60s}}") +
      "\nvolumes: {data: {}}";
  if (!s.Holds(s.kiosk.Deploy(file).status.ok(), "it is deployed")) return;
  const Instance& web = s.latest();
  const auto back_up = [&] {
    s.stack.mesos.login = sim::stack::LoginOf("admin");
    const auto answer = s.stack.mesos.Marathon(
        {.method = "POST",
         .target = "/v2/quorate/transfers/kiosk/data",
         .headers = {{"Content-Type", "application/json"}},
         .body = R"({"kind": "backup", "settings": )"
                 R"({"repository": "s3:backups", "passwordFile": "/key"}})"});
    s.Holds(answer.ok(), "the backup begins");
  };
  // The first backup takes longer, because it creates the repository.
  back_up();
  world.RunFor(2min);
  const io::Instant began = world.now();
  back_up();
  const auto is_frozen = [&] {
    return web.host->containers().IsFrozen(web.spec.id);
  };
  if (!s.Holds(world.RunUntil(is_frozen, 50s), "it is frozen")) return;
  const io::Duration until_pause = world.now() - began;
  world.RunFor(2min);
  Kiosk::Crash(web);
  world.RunFor(59s - until_pause);
  back_up();
  s.Holds(!s.kiosk.ComesBack(web, until_pause + 2s), "the restart waits");
  s.Holds(s.kiosk.ComesBack(web, 15s), "it follows the pause");
}

SCENARIO(Restarts, AnUnhealthyServiceIsRestartedButMayRecoverInPeace) {
  KioskSite s(world);
  if (!s.Deploys("volumes: [/data], healthcheck: {test: 'test -e /ill && exit "
                 "1; true', interval: 2s}"))
    return;
  s.Touch("/ill");
  s.Holds(s.kiosk.ComesBack(s.latest(), 15s), "it is restarted");
  s.RestartAgent();
  world.RunFor(2min);
  s.Holds(s.starts() == 2 && !s.latest().ended, "it is then left running");
}

SCENARIO(Restarts, AFirstDeploymentWaitsForItsDatabase) {
  KioskSite s(world);
  world.After(150s, "the database is ready", [&] { s.Touch("/ready"); });
  const auto exit = s.kiosk.Deploy(
      Kiosk::Service("db", Kiosk::kForever, kSlowDatabase) +
      Kiosk::Service("web", kUntilReady, "restart: always, depends_on: [db]"));
  s.Holds(exit.status.ok() && s.kiosk.Only("web") != nullptr, "it succeeds");
  s.Holds(s.kiosk.Only("db") == &s.stack.instances.history().front(),
          "the database starts once");
}

SCENARIO(Restarts, AFailedFirstDeploymentStopsNothing) {
  KioskSite s(world);
  const std::string two =
      Kiosk::Service("db", Kiosk::kForever, kSlowDatabase) +
      Kiosk::Service("web", kUntilReady, "depends_on: [db]");
  const std::string three =
      two + Kiosk::Service("late", Kiosk::kForever,
                           "depends_on: {db: {condition: service_healthy}}");
  const auto exit = s.kiosk.Deploy(three);
  s.Holds(
      exit.code == 3 && absl::StrContains(exit.output, "nothing was stopped"),
      "it fails");
  s.Holds(s.kiosk.Deploy(two).code == 3, "a repetition is no success");
  world.RunFor(20s);
  s.Holds(s.kiosk.Only("late") == nullptr,
          "a dependant still waits for health");
  s.Touch("/ready");
  world.RunFor(70s);
  s.Holds(s.kiosk.Deploy(three).status.ok() && s.kiosk.Only("late") != nullptr,
          "it can be completed");
  s.Holds(s.kiosk.Only("db") == &s.stack.instances.history().front(),
          "the database starts once");
}

SCENARIO(Restarts, ACrashRollsAnUpgradeBackAndSparesItsNewDatabase) {
  KioskSite s(world);
  if (!s.Deploys("ports: ['8001:80']")) return;
  const Instance& old = s.latest();
  const auto exit =
      s.kiosk.Deploy(Kiosk::Service("db", Kiosk::kForever, kSlowDatabase) +
                     Kiosk::Service("web", kUntilReady,
                                    "ports: ['8001:80'], depends_on: [db]"));
  s.Holds(exit.code == 3 && world.now() - exit.began < 30s, "it fails at once");
  world.RunFor(20s);
  s.Holds(s.kiosk.Only("web") == &old && s.kiosk.Only("db") != nullptr,
          "both run on");
}

SCENARIO(Restarts, ARollbackToAVersionThatNeverWorkedEnds) {
  KioskSite s(world);
  for (const char* keys : {"environment: [A=1]", "environment: [A=2]"})
    s.Holds(s.kiosk.Deploy(Kiosk::Service("web", kUntilReady, keys)).code == 3,
            "the command ends with a failure");
  s.Deploys("");
}

SCENARIO(Restarts, AnExitCountsBeforeASlowCleanup) {
  KioskSite s(world);
  s.stack.product.remote.cni_delete.delay = 20s;
  const auto exit =
      s.kiosk.Deploy(Kiosk::Service("web", "sleep 1; exit 1", "restart: 'no'"));
  s.Holds(exit.code == 3, "it does not pass its minimum uptime meanwhile");
  s.Holds(world.now() - exit.began > 20s, "the cleanup was slow");
}

SCENARIO(Restarts, APlainAppsExitCountsBeforeASlowCleanup) {
  KioskSite s(world);
  s.stack.product.remote.cni_delete.delay = 20s;
  s.stack.mesos.files["/plain.json"] =
      R"({"id": "/kiosk/plain", "cmd": "sleep 1; exit 1", "cpus": 0.01,)"
      R"("mem": 8, "container": {"type": "MESOS", "portMappings": []},)"
      R"("networks": [{"name": "/kiosk/default"}]})";
  const auto exit = s.kiosk.Run("deploy /plain.json");
  s.Holds(exit.code == 3, "it does not pass its minimum uptime meanwhile");
  s.Holds(world.now() - exit.began > 20s, "the cleanup was slow");
}

void DrainSidecarPair(sim::World& world, bool sidecar_has_volume) {
  KioskSite s(world, /*agents=*/2);
  const auto& agents = s.stack.product.cluster.agents();
  sim::AddVolumeTasks({agents.begin(), agents.end()});
  const char* volume = "volumes: ['data:/data']";
  const std::string file =
      Kiosk::Service("vpn", Kiosk::kForever, sidecar_has_volume ? "" : volume) +
      Kiosk::Service("web", Kiosk::kForever,
                     absl::StrCat("network_mode: 'service:vpn', ",
                                  sidecar_has_volume ? volume : "")) +
      "\nvolumes: {data: {}}";
  if (!s.Holds(s.kiosk.Deploy(file).status.ok(), "it is deployed")) return;
  const auto common_host = [&] {
    const Instance* vpn = s.kiosk.Only("vpn");
    const Instance* web = s.kiosk.Only("web");
    return vpn && web && vpn->host == web->host ? vpn->host->ip()
                                                : std::string();
  };
  const std::string first = common_host();
  const auto drain = [&](const char* flags) {
    s.Holds(s.kiosk.Run(absl::StrCat("drain ", flags, " ", first)).status.ok(),
            "the drain command succeeds");
    world.RunFor(1min);
  };
  drain("--wait=2mins");
  drain("--reactivate");
  if (!s.Holds(common_host() == first, "both return to the volume")) return;
  drain("--move_volumes --wait=5mins");
  s.Holds(!common_host().empty() && common_host() != first,
          "both follow the volume");
}

SCENARIO(Restarts, ADrainKeepsAServiceWithItsSidecarsVolume) {
  DrainSidecarPair(world, /*sidecar_has_volume=*/true);
}

SCENARIO(Restarts, ADrainKeepsASidecarWithItsServicesVolume) {
  DrainSidecarPair(world, /*sidecar_has_volume=*/false);
}

SCENARIO(Restarts, HooksPrecedeTrafficAndTheStopSignal) {
  KioskSite s(world);
  world.After(20s, "the hook can pass", [&] {
    s.Holds(s.starts() == 1 && !s.IsServed(), "it runs without traffic");
    s.Touch("/ready");
  });
  if (!s.Deploys("ports: ['8001:80'], post_start: [{command: /bin/sh -c 'test "
                 "-e /ready'}], "
                 "pre_stop: [{command: /bin/sh -c 'sleep 4; touch /stopped'}, "
                 "{command: /bin/sh -c 'sleep 999'}]"))
    return;
  const Instance& web = s.latest();
  s.Holds(s.Has("/ready") && s.IsServed() && s.starts() == 1,
          "only the hook is repeated");
  const auto exit = s.kiosk.Deploy(
      Kiosk::Service("web", Kiosk::kForever,
                     "ports: ['8001:80'], post_start: [{command: /bin/sh -c "
                     "'echo no table; false'}]"));
  s.Holds(
      exit.code == 3 && absl::StrContains(exit.output, "status 1: no table"),
      "a failed hook fails an upgrade, which shows its output");
  s.Holds(!s.Has("/stopped") && s.kiosk.Run("stop kiosk").status.ok(),
          "it stops");
  s.Holds(s.Has("/stopped") && web.wait_status == SIGTERM,
          "the signal follows a hook that hangs");
}

SCENARIO(Restarts, AChangedStepReplacesItsService) {
  KioskSite s(world);
  for (const char* step : {"true", "true", "exit 0"})
    s.Deploys(
        absl::StrCat("pre_start: [{entrypoint: [/bin/sh, -c, '", step, "']}]"));
  s.Holds(std::ranges::count(s.stack.instances.history(), "/kiosk/web",
                             &Instance::app) == 2,
          "it starts twice");
}

}  // namespace
}  // namespace quorate::scenarios
