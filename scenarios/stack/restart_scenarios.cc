// Compose services that crash, start for the first time, or have hooks.

#include <algorithm>
#include <csignal>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/json/copy.h"
#include "scenarios/scenario.h"
#include "sim/containers/containers.h"
#include "sim/containers/script.h"
#include "sim/disk/process_disk.h"
#include "sim/stack/kiosk.h"
#include "sim/stack/stack_swarm.h"
#include "sim/volume_tasks/volume_tasks.h"

namespace quorate::scenarios {
namespace {

using sim::stack::Instance;
using sim::stack::Kiosk;

// Scripts test for files in the root directory of the first agent.
struct KioskSite {
  explicit KioskSite(sim::World& world, int agents = 1)
      : plan(CalmPlan(agents)), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
  }

  static sim::Plan CalmPlan(int agents) {
    const sim::Plan drawn = sim::stack::DrawStackPlan(0);
    sim::Plan plan;
    for (sim::Plan::Knob knob : drawn.knobs()) {
      const std::string name = knob.name;
      if (name == "agents") knob.tame = agents;
      if (name == "init-settings") knob.tame = 1;
      knob.value = knob.tame;
      plan.Add(knob);
    }
    return plan;
  }

  // Lets the program keep its port when the file no longer publishes it.
  static void Listen(const Instance& instance) {
    instance.host->containers().sockets[instance.spec.id].listening = {80};
  }

  bool Holds(bool condition, const char* what) {
    if (!condition) stack.transcript.FailExpectation("expected that ", what);
    return !stack.world.failure();
  }
  bool Deploys(const std::string& keys,
               const std::string& script = Kiosk::kForever) {
    return Holds(kiosk.Deploy(Kiosk::Service("web", script, keys)).status.ok(),
                 "the deployment succeeds");
  }
  const Instance& latest() const { return stack.instances.history().back(); }
  size_t starts() const { return stack.instances.history().size(); }
  sim::AgentNode& agent() { return *stack.product.cluster.agents().front(); }
  void Touch(const std::string& path) {
    sim::AppendToFile(agent().files(), path, "");
  }
  bool Has(const std::string& path) {
    return agent().files().Find(path, true).ok();
  }
  bool IsServed() { return !stack.product.balancer.Servers()[8001].empty(); }
  void RestartAgent() {
    agent().process()->Terminate();
    agent().Restart();
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
  Kiosk kiosk{stack};
};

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

SCENARIO(Restarts, WithoutAPolicyACrashOrADeployedWorkerComesBack) {
  KioskSite s(world);
  if (!s.Deploys("")) return;
  Kiosk::Crash(s.latest());
  s.Holds(s.kiosk.ComesBack(s.latest(), 1s), "a crash is restarted");
  // The first definition is what 3.1 made of the second file.
  if (!s.Deploys("restart: always", "sleep 60") ||
      !s.Deploys("deploy: {replicas: 1}", "sleep 60"))
    return;
  s.Holds(s.kiosk.ComesBack(s.latest(), 70s), "an exit with 0 still is");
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

SCENARIO(Restarts, AChangedUploadOutlastsARestartAndADrainNamesIt) {
  KioskSite s(world, /*agents=*/2);
  s.stack.mesos.files["/kiosk/state"] = "first";
  if (!s.Deploys("volumes: ['./state:/state']")) return;
  sim::Node& home = Kiosk::AgentOf(s.latest());
  sim::ProcessDisk disk(
      home.files(), [](io::Duration) { return absl::OkStatus(); },
      [] { return io::WallTime(); });
  const std::string root = "/var/lib/mesos/provisioner/written";
  const auto names = disk.List(root);
  if (!s.Holds(names.ok() && names->size() == 1, "there is one copy")) return;
  const std::string directory = absl::StrCat(root, "/", names->front());
  s.Holds(disk.WriteFileDurably(directory + "/0", "own").ok(), "it is written");
  const auto is_problem = [&](const char* text) {
    world.RunFor(2min);
    return s.kiosk.Says("status", text);
  };
  s.Holds(is_problem("has changed /state"), "the change is a problem");
  s.Holds(s.kiosk.Run("restart kiosk/web").status.ok() &&
              is_problem("has changed /state") && !is_problem("has left"),
          "the next instance has the change");
  s.Holds(s.kiosk.Says("drain --wait=2mins " + home.ip(),
                       "has changed the uploaded /state"),
          "the drain names the change");
  s.Holds(is_problem("has left its change of /state") &&
              disk.ReadFile(directory + "/0").value_or("") == "own",
          "the problem and the copy outlast the instance");
  s.Holds(disk.RemoveTree(directory).ok() && !is_problem("/state"),
          "the remedy ends the problem");
}

// The service mounts ./app.db and ./conf, and could run on any of three hosts.
struct UploadSite : KioskSite {
  explicit UploadSite(sim::World& world) : KioskSite(world, /*agents=*/3) {
    stack.mesos.files["/kiosk/app.db"] = "rows:";
    stack.mesos.files["/kiosk/conf"] = "one";
  }

  sim::stack::Exit Deploy(int release, const std::string& keys = "",
                          const std::string& flags = "",
                          const std::string& script = Kiosk::kForever) {
    return kiosk.Deploy(
        Kiosk::Service(
            "web", script,
            absl::StrCat("volumes: ['./conf:/conf', './app.db:/app.db'], "
                         "ports: ['8001:80'], environment: {REVISION: ",
                         release, "}, ", keys)),
        flags);
  }
  void Expect(const sim::stack::Exit& exit, int code, const char* text = "") {
    if (exit.code != code || !absl::StrContains(exit.output, text))
      stack.transcript.FailExpectation("expected ", code, " and '", text,
                                       "' of ", exit.command, ": ",
                                       exit.output);
  }
  void Append(const Instance& each, const std::string& row) {
    auto& files = each.host->files();
    const auto path = files.RealPath(stack.SourceOfMount(each, "/app.db"));
    sim::AppendToFile(files, path.value_or(""), row);
  }
  // What the running instances have at `path`, in ascending order.
  void ExpectFiles(const char* expected, const char* path = "/app.db") {
    std::multiset<std::string> all;
    for (const Instance* each : stack.instances.Running("/kiosk/web"))
      all.insert(each->ReadOnHost(stack.SourceOfMount(*each, path)));
    if (absl::StrJoin(all, " ") != expected)
      stack.transcript.FailExpectation(path, " has '", absl::StrJoin(all, " "),
                                       "' instead of '", expected, "'");
  }
};

SCENARIO(Uploads, AnUpgradeContinuesWhatAnInstanceHasJustWritten) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  const Instance& first = s.latest();
  s.Append(first, "a");
  s.stack.mesos.files["/kiosk/conf"] = "two";
  s.Expect(s.Deploy(2), 0, "because it has changed /app.db");
  s.ExpectFiles("rows:a");
  s.ExpectFiles("two", "/conf");
  EXPECT_NOW(first.ended <= s.latest().started);
  s.Expect(s.Deploy(3, "", "", "exit 1"), 3);
  s.ExpectFiles("rows:a");
  // No container of this release can even be created.
  s.Expect(s.Deploy(4, "user: nobody-has-this-name"), 3);
  s.ExpectFiles("rows:a");
  s.Append(s.latest(), "b");
  s.Expect(s.kiosk.Run("rollback kiosk"), 0);
  s.ExpectFiles("rows:ab");
  s.Expect(s.kiosk.Run("stop kiosk"), 0);
  s.stack.product.marathon.Leader()->Kill();
  s.stack.product.marathon.instances().front()->Restart();
  world.RunFor(1min);
  s.stack.mesos.files["/kiosk/app.db"] = "empty";
  s.Expect(s.Deploy(5), 1, "would lose what it has written to /app.db");
  s.stack.mesos.files["/kiosk/app.db"] = "rows:";
  s.Expect(s.Deploy(5), 0);
  s.ExpectFiles("rows:ab");
}

SCENARIO(Uploads, AnUnchangedOneStartsFirstAndPassesOnALateWrite) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  const Instance& first = s.latest();
  s.stack.instances.on_started = [&](const Instance&) {
    EXPECT_NOW(!first.ended);
    s.Append(first, "late");
  };
  s.Expect(s.Deploy(2), 0);
  s.ExpectFiles("rows:late");
}

SCENARIO(Uploads, TwoDefinitionsNeverShareACopy) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  const Instance& first = s.latest();
  s.stack.instances.on_started = [&](const Instance& second) {
    s.Append(first, "old");
    s.Append(second, "new");
  };
  s.Expect(s.Deploy(2), 0);
  s.ExpectFiles("rows:new");
  s.stack.instances.on_started = [](const Instance&) {};
  REQUIRE_SOON(s.kiosk.Says("status", "has left its change of /app.db"), 5min);
  s.Expect(s.Deploy(3), 0);
  s.ExpectFiles("rows:new");
}

SCENARIO(Uploads, AFullOrOlderHomeIsNamed) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  s.Append(s.latest(), "a");
  // An agent of 3.5 sends no Answer.volumes, so they get an unknown tag.
  auto& on_segment = s.stack.product.cluster.network().loses_segment;
  on_segment = [](sim::Process&, sim::Process& to, absl::string_view bytes) {
    const size_t at = bytes.find("\x1a\x09\x12\x07/app.db");
    if (at != bytes.npos && to.name().starts_with("marathon"))
      const_cast<char&>(bytes[at]) = '\x32';
    return false;
  };
  s.Expect(s.Deploy(2), 1, "was older than 4.0");
  on_segment = nullptr;
  s.stack.mesos.files["/hog.json"] = absl::StrCat(
      R"({"id": "/hog", "cmd": "sleep 9999", "mem": 2000, "cpus": 0.1,)",
      R"("constraints": [["hostname", "IS", ")", s.latest().host->ip(),
      R"("]]})");
  s.Expect(s.kiosk.Run("deploy /hog.json"), 0);
  const char* large = "deploy: {resources: {reservations: {memory: 2500M}}}";
  s.Expect(s.Deploy(2, large, "--detach"), 0);
  world.RunFor(30s);
  EXPECT_NOW(s.kiosk.Says("show kiosk/web", "make room there"));
  s.Expect(s.kiosk.Run("delete /hog"), 0);
  world.RunFor(1min);
  s.ExpectFiles("rows:a");
}

SCENARIO(Uploads, EachReplicaContinuesItsOwnCopy) {
  UploadSite s(world);
  constexpr char kFour[] = "deploy: {replicas: 4}";
  s.Expect(s.Deploy(1, kFour), 0);
  int row = 0;
  for (const Instance* each : s.stack.instances.Running("/kiosk/web")) {
    if (++row > 1) s.Append(*each, absl::StrCat(row));
  }
  for (const int release : {2, 3}) {
    s.Expect(s.Deploy(release, kFour), 0);
    s.ExpectFiles("rows: rows:2 rows:3 rows:4");
  }
}

SCENARIO(Uploads, AChangeOnBothSidesNeedsConsent) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  s.Append(s.latest(), "a");
  const std::string elsewhere =
      absl::StrCat("deploy: {placement: {constraints: ['node.hostname != ",
                   s.latest().host->ip(), "']}}");
  s.Expect(s.Deploy(2, elsewhere), 1, "its constraints exclude");
  s.stack.mesos.files["/kiosk/app.db"] = "new:";
  s.Expect(s.Deploy(2, "", "--dry-run"), 1, "--import=FILE");
  s.Expect(s.Deploy(2), 1, "the uploaded file has changed too");
  s.ExpectFiles("rows:a");
  s.Expect(s.Deploy(2, "", "--replace-volumes", "exit 1"), 3, "It loses");
  s.ExpectFiles("rows:a");
  s.Expect(s.Deploy(2, "", "--replace-volumes"), 0);
  s.ExpectFiles("new:");
  s.Append(s.latest(), "b");
  for (const char* line : {"rollback kiosk", "rollback kiosk/web"})
    s.Expect(s.kiosk.Run(line), 1, "to drop it, add --replace-volumes");
}

// Release 3.5 has left the copies of two definitions, of which the later
// counts.
SCENARIO(Uploads, ACopyOfAnEarlierReleaseIsContinued) {
  UploadSite s(world);
  s.Expect(s.Deploy(1), 0);
  const std::string copy = s.stack.SourceOfMount(s.latest(), "/app.db");
  const std::string directory = copy.substr(0, copy.rfind('/'));
  sim::ProcessDisk disk(
      s.latest().host->files(), [](io::Duration) { return absl::OkStatus(); },
      [&] { return io::WallTime() + world.now().time_since_epoch(); });
  const std::string record = disk.ReadFile(copy + ".original").value_or("");
  const std::string task = disk.ReadFile(directory + "/task").value_or("");
  absl::Status status = disk.RemoveTree(directory);
  for (const std::string name : {"b", "a"}) {
    const std::string old =
        directory.substr(0, directory.rfind('.') + 1) + name;
    status.Update(disk.MakeDirectories(old));
    status.Update(disk.WriteFileDurably(old + "/1", "rows:" + name));
    status.Update(disk.WriteFileDurably(old + "/1.original", record));
    status.Update(disk.WriteFileDurably(old + "/task", task));
    world.RunFor(2s);
  }
  REQUIRE_NOW(status.ok());
  s.Expect(s.Deploy(2), 0);
  s.ExpectFiles("rows:a");
}

SCENARIO(Uploads, APrivateKeyBecomesASecret) {
  UploadSite s(world);
  for (sim::AgentNode* agent : s.stack.product.cluster.agents()) {
    sim::stack::AddHeldSecretsDirectory(*agent);
    agent->Kill();
    agent->Restart();
  }
  world.RunFor(30s);
  constexpr char kKey[] = "-----BEGIN PRIVATE KEY-----";
  s.stack.mesos.files["/kiosk/conf"] = kKey;
  s.stack.mesos.files.access["/kiosk/conf"] = {{.mode = 0600, .size = 27}};
  s.Expect(s.Deploy(1), 0, "store secret kiosk/file-conf-");
  s.ExpectFiles(kKey, "/conf");
  s.Expect(s.Deploy(1), 0, "nothing to change");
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
