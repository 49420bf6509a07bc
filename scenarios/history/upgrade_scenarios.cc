// Upgrades that fail, or that other commands meet, in a project with a
// database.

#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "scenarios/scenario.h"
#include "sim/cluster/stack/stack.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/world/script.h"

namespace quorate::scenarios {
namespace {

constexpr char kData[] = "volumes: ['rows:/data']";
constexpr char kCheckedData[] =
    "volumes: ['rows:/data'], healthcheck: {test: 'true', interval: 1s}";
constexpr char kAfterHealthyDb[] =
    "depends_on: {db: {condition: service_healthy}}";
constexpr char kAfterDb[] = "depends_on: [db]";
constexpr char kSlow[] = "deploy: {update_config: {monitor: 90s}}";
constexpr char kCanary[] =
    "labels: {QUORATE_CANARY_INSTANCES: '1'}, "
    "deploy: {replicas: 2, update_config: {order: start-first}}";

// What the programs do before they serve. Paths are those of the only host.
constexpr char kWorks[] = "true";
constexpr char kCrashes[] = "exit 1";
constexpr char kConverts[] = "touch /converted";
constexpr char kReadsOldFormat[] = "test -e /converted && exit 1";

// The project "mill", in which each release of a service has its own image.
struct Mill {
  explicit Mill(sim::World& world)
      : plan(sim::stack::CalmStackPlan(/*agents=*/1)), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
    stack.mesos.login = sim::stack::LoginOf("admin");
  }

  std::string Service(const std::string& name, int release,
                      const std::string& script, const std::string& keys = "") {
    const std::string image =
        absl::StrCat("registry.test/", name, ":", release);
    stack.product.remote.images[image].command =
        absl::StrCat("echo ", release, "; ", script, "; sleep 1000000");
    return absl::StrCat("\n  ", name, ": {image: '", image,
                        "', environment: [REVISION=", release, "], ", keys,
                        "}");
  }
  sim::stack::Exit Deploy(const std::string& services, int code,
                          const std::string& text = "",
                          const std::string& flags = "") {
    stack.mesos.files["/mill/compose.yaml"] =
        "volumes: {rows: {}}\nservices:" + services;
    return Does("deploy /mill" + flags, code, text);
  }
  sim::stack::Exit Does(const std::string& line, int code,
                        const std::string& text = "") {
    sim::stack::Exit exit = stack.mesos.Run(line);
    if (exit.code != code || exit.was_interrupted() ||
        !absl::StrContains(exit.output, text))
      stack.transcript.FailExpectation("expected status ", code, " with '",
                                       text, "' of '", line, "', but got ",
                                       exit.code, ": ", exit.output);
    return exit;
  }

  // Requires that within `time` the processes are as in "db 8, web 1 1", and
  // then stay so.
  void Runs(const std::string& expected, io::Duration time = 30s) {
    stack.world.RunUntil([&] { return Releases() == expected; }, time);
    if (stack.world.RunUntil([&] { return Releases() != expected; }, 20s))
      stack.transcript.FailExpectation("expected ", expected, ", but got ",
                                       Releases());
  }
  std::string Releases() const {
    std::string text;
    for (const std::string name : {"cache", "db", "store", "web", "worker"}) {
      std::multiset<int> releases;
      for (const auto* each : stack.instances.Running("/mill/" + name))
        releases.insert(each->revision);
      if (!releases.empty())
        absl::StrAppend(&text, text.empty() ? "" : ", ", name);
      for (const int each : releases) absl::StrAppend(&text, " ", each);
    }
    return text;
  }
  // The number of rows of `mesos ps` that have this image and this word.
  int CountRows(const std::string& image, const std::string& word) {
    int count = 0;
    const std::string table = Does("ps mill", 0).output;
    for (const absl::string_view row : absl::StrSplit(table, '\n'))
      count += absl::StrContains(row, image) && absl::StrContains(row, word);
    return count;
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
};

SCENARIO(Upgrades, ABrokenServiceDoesNotDowngradeTheDatabase) {
  Mill m(world);
  m.Deploy(m.Service("db", 7, kReadsOldFormat, kCheckedData) +
               m.Service("web", 1, kWorks, kAfterHealthyDb),
           0);
  const std::string db = m.Service("db", 8, kConverts, kCheckedData);
  m.Deploy(db + m.Service("web", 2, kCrashes, kAfterHealthyDb), 3,
           "/mill/db stays on its new image");
  m.Runs("db 8, web 1");
  m.Does("history mill", 0, "from 1: /mill/db");
  m.Does("rollback mill --dry-run", 0, "data: /mill/db: It returns");
  m.Deploy(db + m.Service("web", 3, kWorks, kAfterHealthyDb), 0);
  m.Runs("db 8, web 3");
}

SCENARIO(Upgrades, ADatabaseThatHasOnlyStartedIsStillVerified) {
  Mill m(world);
  m.Deploy(m.Service("db", 7, kReadsOldFormat, kData) +
               m.Service("web", 1, kWorks, kAfterDb),
           0);
  const std::string web = m.Service("web", 2, kCrashes, kAfterDb);
  m.Deploy(m.Service("db", 9, "sleep 3; exit 1", kData) + web, 3, "goes on");
  m.Runs("db 7, web 1");
  m.Deploy(m.Service("db", 8, kConverts, kData) + web, 3, "goes on");
  m.Runs("db 8, web 1");
}

SCENARIO(Upgrades, ADatabaseKeepsItsImageOnceItWasReady) {
  Mill m(world);
  const std::string slow_web = absl::StrCat(kAfterHealthyDb, ", ", kSlow);
  m.Deploy(m.Service("db", 7, kReadsOldFormat, kCheckedData) +
               m.Service("web", 1, kWorks, kAfterHealthyDb),
           0);
  m.Deploy(m.Service("db", 9, kCrashes, kCheckedData) +
               m.Service("web", 2, kWorks, slow_web),
           3, "the rollback succeeded");
  m.Runs("db 7, web 1");
  const std::string crashes_once =
      "test -e /converted && sleep 1000000; touch /converted; sleep 30; exit 1";
  m.Deploy(m.Service("db", 8, crashes_once, kCheckedData) +
               m.Service("web", 2, kWorks, slow_web),
           3, "stays on its new image");
  m.Runs("db 8, web 1");
}

SCENARIO(Upgrades, ANewImageKeepsItsDependenciesAndItsNewName) {
  Mill m(world);
  m.Deploy(
      m.Service("db", 7, kReadsOldFormat, kData) + m.Service("web", 1, kWorks),
      0);
  m.Deploy(m.Service("cache", 1, kWorks) +
               m.Service("store", 8, kConverts,
                         absl::StrCat(kData, ", depends_on: [cache]")) +
               m.Service("web", 2, kCrashes, "depends_on: [store]"),
           3, "/mill/cache, /mill/db", " --remove-orphans");
  m.Runs("cache 1, store 8, web 1");
}

SCENARIO(Upgrades, ARequestedDowngradeThatCrashesIsTakenBack) {
  Mill m(world);
  m.Deploy(m.Service("db", 7, kReadsOldFormat, kCheckedData) +
               m.Service("web", 1, kWorks, kAfterHealthyDb),
           0);
  m.Deploy(m.Service("db", 8, kConverts, kCheckedData) +
               m.Service("web", 2, kWorks,
                         absl::StrCat(kAfterHealthyDb, ", ", kSlow)),
           0, "", " --detach");
  m.Runs("db 8, web 2");
  const sim::stack::Exit undone =
      m.Does("rollback mill", 3, "returns to its newer image");
  EXPECT_NOW(absl::StrContains(undone.output, "data: /mill/db: It returns"));
  EXPECT_NOW(absl::StrContains(undone.output, "the last output"));
  m.Runs("db 8, web 1");
  m.Does("rollback mill 1", 3, "the rollback succeeded");
  m.Runs("db 8, web 1");
}

SCENARIO(Upgrades, APlainDependencyStopsAfterItsDependant) {
  Mill m(world);
  const std::string services =
      m.Service("db", 1, kWorks) +
      m.Service("web", 1, "trap '' TERM",
                absl::StrCat(kAfterDb, ", stop_grace_period: 6s"));
  for (const char* command : {"stop mill", "down mill"}) {
    m.Deploy(services, 0);
    const auto db = m.stack.instances.Running("/mill/db");
    const auto web = m.stack.instances.Running("/mill/web");
    REQUIRE_NOW(db.size() + web.size() == 2);
    m.Does(command, 0);
    REQUIRE_NOW(web[0]->ended.has_value());
    EXPECT_NOW(db[0]->ended >= web[0]->ended);
  }
}

SCENARIO(Upgrades, ABrokenReleaseAfterAStopIsRolledBack) {
  Mill m(world);
  const std::string others = m.Service("db", 1, kWorks, kData) +
                             m.Service("worker", 1, kWorks,
                                       "depends_on: {web: {condition: "
                                       "service_healthy}}");
  const std::string keys =
      "healthcheck: {test: 'true', interval: 1s}, depends_on: [db]";
  m.Deploy(others + m.Service("web", 1, kWorks, keys), 0);
  m.Does("stop mill", 0);
  const sim::stack::Exit failed =
      m.Deploy(others + m.Service("web", 2, kCrashes, keys), 3,
               "the rollback succeeded");
  EXPECT_NOW(world.now() - failed.began < 1min);
  m.Runs("db 1, web 1, worker 1", /*time=*/0s);
  EXPECT_NOW(!absl::StrContains(m.Does("history mill", 0).output, "from"));
}

SCENARIO(Upgrades, AReleaseAfterAStopMayWaitForItsDatabase) {
  Mill m(world);
  const std::string db = m.Service(
      "db", 1, kWorks,
      absl::StrCat(kData,
                   ", healthcheck: {test: 'test -e /ready', interval: "
                   "1s, start_period: 200s}"));
  sim::FileSystem& files = m.stack.product.cluster.agents().front()->files();
  sim::AppendToFile(files, "/ready", "");
  m.Deploy(db + m.Service("web", 1, kWorks, kAfterDb), 0);
  m.Does("stop mill", 0);
  files.Link(*files.root(), "ready", nullptr);
  world.After(100s, "the database has recovered",
              [&] { sim::AppendToFile(files, "/ready", ""); });
  m.Deploy(db + m.Service("web", 2, "test -e /ready && sleep 1000000; exit 1",
                          kAfterDb),
           0);
  m.Runs("db 1, web 2");
}

SCENARIO(Upgrades, AStoppedReleaseIsNotStartedOnAMigratedSchema) {
  Mill m(world);
  const std::string keys =
      "depends_on: {migrate: {condition: service_completed_successfully}}";
  m.Deploy(
      m.Service("migrate", 1, "exit 0") + m.Service("web", 1, kWorks, keys), 0);
  m.Does("stop mill", 0);
  m.Deploy(
      m.Service("migrate", 2, "exit 0") + m.Service("web", 2, kCrashes, keys),
      3, "stays stopped, because /mill/migrate");
  m.Runs("");
  m.Does("start mill", 0);
  m.Runs("web 1");
}

SCENARIO(Upgrades, AForcedScalingStaysInTheRollback) {
  Mill m(world);
  const std::string first =
      m.Service("web", 1, kWorks) + m.Service("worker", 1, kWorks);
  const std::string worker = m.Service("worker", 2, kWorks);
  m.Deploy(first, 0);
  m.Deploy(m.Service("web", 2, kWorks, kSlow) + worker, 0, "", " --detach");
  m.Runs("web 2, worker 2");
  m.Does("scale mill/worker 2", 1, "while it goes on");
  m.Does("scale mill/worker 2 --force", 0, "goes on with its other services");
  m.Does("rollback mill", 0);
  m.Runs("web 1, worker 1 1");

  m.Deploy(first, 0);
  m.Deploy(m.Service("web", 3, "sleep 80; exit 1", kSlow) + worker, 0, "",
           " --detach");
  m.Runs("web 3, worker 2");
  m.Does("scale mill/worker 3 --force", 0);
  m.stack.product.marathon.Leader()->LosePower();
  m.Runs("web 1, worker 1 1 1", 3min);
}

SCENARIO(Upgrades, AForcedScalingDoesNotEndTheDeployment) {
  Mill m(world);
  m.Deploy(m.Service("web", 1, kWorks) + m.Service("worker", 1, kWorks), 0);
  const std::string second =
      m.Service("web", 2, kWorks, "deploy: {update_config: {monitor: 40s}}") +
      m.Service("worker", 2, kWorks);
  const std::string output = m.Deploy(second, 0, "", " --detach").output;
  const std::string id = output.substr(output.rfind("deployment "), 47);
  m.Does("scale mill/worker 2 --force", 0, id);
  m.Deploy(second, 0, id + " succeeded", " --keep-instances");
  m.Runs("web 2, worker 2 2");
}

SCENARIO(Upgrades, AForcedRestartBesideACanaryStaysInTheRollback) {
  Mill m(world);
  m.Deploy(
      m.Service("web", 1, kWorks, kCanary) + m.Service("worker", 1, kWorks), 0);
  m.Deploy(
      m.Service("web", 2, kWorks, kCanary) + m.Service("worker", 2, kWorks), 0,
      "is held");
  const auto before = m.stack.instances.Running("/mill/worker");
  m.Does("restart mill/worker --force", 0);
  EXPECT_NOW(before.at(0)->ended.has_value());
  m.Does("scale mill/web 3 --force", 0, "is held");
  m.Runs("web 1 1 1 2, worker 2");
  m.Does("rollback mill", 0);
  m.Runs("web 1 1 1, worker 1");
}

SCENARIO(Upgrades, EachContainerIsListedWithItsOwnImage) {
  Mill m(world);
  const std::string schedule = "x-schedule: {cron: '0 0 1 1 *'}";
  m.Deploy(m.Service("web", 1, kWorks, kCanary) +
               m.Service("job", 1, "exit 0", schedule),
           0);
  m.Does("scale mill/web 3", 0);
  EXPECT_NOW(m.CountRows("web:1", "outdated") == 0);
  m.Deploy(m.Service("web", 2, kWorks, kCanary) +
               m.Service("job", 2, "exit 0", schedule),
           0, "is held");
  EXPECT_NOW(m.CountRows("web:1", ", outdated") == 2);
  EXPECT_NOW(m.CountRows("web:2", "/mill/web") == 1);
  EXPECT_NOW(m.CountRows("web:2", ", canary") == 1);
  EXPECT_NOW(m.CountRows("job:1", ", outdated") == 1);
  m.Does("promote mill/web", 0);
  EXPECT_NOW(m.CountRows("web:2", "/mill/web") == 2);
  EXPECT_NOW(m.CountRows("job:2", "/mill/job") == 1);
  EXPECT_NOW(m.CountRows("/mill/", "outdated") == 0);
}

}  // namespace
}  // namespace quorate::scenarios
