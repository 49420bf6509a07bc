// A backup holds all that its user believes, and nothing removes or passes over
// a good one.

#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/value.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/restored_marathon.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/world/script.h"

namespace quorate::scenarios {
namespace {

constexpr char kToBucket[] = " --repository=s3:b --password_file=/key";
constexpr char kTwoReplicas[] = "scale: 2, environment: {N: '{{.Task.Slot}}'}";
constexpr char kVolumeOfEach[] = "{name: 'kiosk_rows-{{.Task.Slot}}'}";

// The service /kiosk/db has its rows in the volume /kiosk/rows, or in one for
// each replica.
struct RowSite {
  using Instance = sim::stack::Instance;

  explicit RowSite(sim::World& world)
      : plan(sim::stack::CalmStackPlan(3)), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
    const auto& agents = stack.product.cluster.agents();
    sim::AddVolumeTasks({agents.begin(), agents.end()}, nullptr,
                        [this] { return fate(); });
  }

  void Deploys(const std::string& keys = "environment: {N: '1'}",
               const std::string& volume = "{}",
               const std::string& others = "") {
    Check(kiosk.Deploy(
              absl::StrCat(kiosk.Service("db", kiosk.kForever,
                                         "volumes: ['rows:/data'], " + keys),
                           others, "\nvolumes: {rows: ", volume, "}")),
          true, "");
  }
  // These return the output, which must have `text`.
  std::string Does(const std::string& line, const std::string& text = "") {
    return Check(kiosk.Run(line), true, text);
  }
  std::string Fails(const std::string& line, const std::string& text) {
    return Check(kiosk.Run(line), false, text);
  }
  std::string Check(const sim::stack::Exit& exit, bool succeeds,
                    const std::string& text) {
    if (exit.status.ok() != succeeds || !absl::StrContains(exit.output, text))
      stack.transcript.FailExpectation("'", exit.command, "' should ",
                                       succeeds ? "succeed" : "fail", " with '",
                                       text, "': ", exit.output);
    return exit.output;
  }

  std::map<std::string, const Instance*> Replicas() {
    std::map<std::string, const Instance*> all;
    for (const Instance* each : stack.instances.Running("/kiosk/db"))
      all[std::string(each->Variable("N"))] = each;
    return all;
  }
  std::string FileOf(const Instance& replica) {
    return stack.SourceOfMount(replica, "/data") + "/rows";
  }
  // Each replica appends `row` and its own number.
  void Write(const std::string& row) {
    for (const auto& [number, each] : Replicas())
      sim::AppendToFile(each->host->files(), FileOf(*each), row + number);
  }
  std::string Rows() {
    std::vector<std::string> rows;
    for (const auto& [number, each] : Replicas())
      rows.push_back(each->ReadOnHost(FileOf(*each)));
    return absl::StrJoin(rows, ",");
  }
  std::vector<std::string> BackupsOf(const std::string& name) {
    const json::Value list = json::Parse(Does("volume backups --json " + name))
                                 .value_or(json::Value());
    std::vector<std::string> ids;
    for (const json::Value& each : list["backups"][size_t{0}]["ids"].items())
      ids.emplace_back(each.AsString());
    return ids;
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
  sim::stack::Kiosk kiosk{stack};
  std::function<sim::TaskFate()> fate = [] { return sim::TaskFate::kRuns; };
};

SCENARIO(Backups, ReplicasWithoutAPrimaryReturnTogetherToTheirOwnRows) {
  RowSite s(world);
  s.Deploys(kTwoReplicas, kVolumeOfEach);
  s.Write("old");
  s.Does("stop kiosk/db");
  s.Does(absl::StrCat("volume backup kiosk/db --every=1d", kToBucket));
  s.Does("scale kiosk/db 2");
  s.Write("new");
  int tasks = 0;
  s.fate = [&] {
    return ++tasks == 1 ? sim::TaskFate::kIsSlow : sim::TaskFate::kRuns;
  };
  const auto before = s.Replicas();
  s.Does("volume restore kiosk/db --backup=latest");
  REQUIRE_NOW(s.Rows() == "old1,old2");
  for (const auto& [number, former] : before) {
    for (const auto& [other, restored] : s.Replicas()) {
      EXPECT_NOW(former->ended <= restored->started);
      EXPECT_NOW(former->ended > restored->started - 15s);
    }
  }
}

// Release 3.5 stored the same schedule for a service without a primary.
SCENARIO(Backups, AScheduleOfOneReplicaGoesOnToTakeAll) {
  RowSite s(world);
  s.Deploys(absl::StrCat(kTwoReplicas, ", x-primary: {command: 'true'}"),
            kVolumeOfEach);
  s.Write("old");
  s.Does(absl::StrCat("volume backup kiosk --every=1d", kToBucket));
  const std::vector<std::string> ids = s.BackupsOf("kiosk/db");
  REQUIRE_NOW(ids.size() == 1);
  s.Write("new");
  s.Deploys(kTwoReplicas, kVolumeOfEach);
  world.RunFor(1min);

  const std::string restore = "volume restore kiosk/db --backup=";
  s.Fails(restore + ids[0], "has only one replica");
  s.Does(restore + ids[0] + " --force", "keep their data");
  EXPECT_NOW(s.Rows() == "old1,old2new2" || s.Rows() == "old1new1,old2");
  s.Does(restore + ids[0] + " --no-all", "start empty");
  EXPECT_NOW(s.Rows() == "old1," || s.Rows() == ",old2");
  s.Does(restore + "latest");
  EXPECT_NOW(s.Rows() == "old1new1,old2new2");
}

SCENARIO(Backups, ABackupNamesTheChangedUploadThatItLacks) {
  RowSite s(world);
  s.stack.mesos.files["/kiosk/app.db"] = "rows:";
  s.Deploys("environment: {N: '1'}", "{}",
            s.kiosk.Service("web", s.kiosk.kForever,
                            "volumes: ['./app.db:/app.db']"));
  const RowSite::Instance* web = s.kiosk.Only("web");
  REQUIRE_NOW(web != nullptr);
  sim::AppendToFile(web->host->files(), s.stack.SourceOfMount(*web, "/app.db"),
                    "a");
  REQUIRE_SOON(s.kiosk.Says("status", "has changed /app.db"), 2min);
  s.Does(absl::StrCat("volume backup kiosk", kToBucket),
         "/kiosk/web has changed its upload /app.db");
}

SCENARIO(Backups, ALostReplicaIsNeitherPassedOverNorSetBackUnasked) {
  RowSite s(world);
  s.Deploys(kTwoReplicas, kVolumeOfEach);
  s.Write("old");
  s.Does(absl::StrCat("volume backup kiosk", kToBucket));
  s.Write("new");
  REQUIRE_NOW(s.Replicas().size() == 2);
  s.stack.faults.PowerOff(s.kiosk.AgentOf(*s.Replicas().at("2")), 1h);
  world.RunFor(15min);
  s.Fails("volume restore --lost --host_is_off", "the others may rely on");
  const std::string line =
      "volume restore /kiosk/rows-2 --force --backup=latest --host_is_off";
  s.Fails("status", line);
  s.Does(line);
  EXPECT_NOW(s.Rows() == "old1new1,old2");
}

SCENARIO(Backups, OfAProjectNameThePathsOfHostsThatTheyLack) {
  RowSite s(world);
  s.Deploys("environment: {N: '1'}", "{}",
            s.kiosk.Service("web", s.kiosk.kForever, "volumes: ['/:/host']"));
  s.Does(absl::StrCat("volume backup kiosk", kToBucket),
         "/, to which /kiosk/web may write, is no volume");
}

SCENARIO(Backups, ARestoredClusterLeavesThoseOfItsOriginalForTheirSpan) {
  RowSite s(world);
  s.Deploys();
  s.Write("old");
  const std::string backup = "volume backup /kiosk/rows --keep=3 --every=";
  s.Does(backup + "5mins" + kToBucket);
  const std::vector<std::string> original = s.BackupsOf("/kiosk/rows");
  REQUIRE_NOW(original.size() == 1);
  RestoreMarathon(s.stack, [] {});
  s.Does(backup + "30secs");
  world.RunFor(12min);
  EXPECT_NOW(s.BackupsOf("/kiosk/rows").size() == 4);
  EXPECT_NOW(std::ranges::count(s.BackupsOf("/kiosk/rows"), original[0]) == 1);
  world.RunFor(3min);
  EXPECT_NOW(std::ranges::count(s.BackupsOf("/kiosk/rows"), original[0]) == 0);
}

SCENARIO(Backups, TheLatestIsRefusedAfterAVolumeHasBegunEmpty) {
  RowSite s(world);
  s.Deploys();
  s.Write("old");
  const std::string backup = "volume backup /kiosk/rows --keep=1";
  const std::string restore = "volume restore /kiosk/rows --backup=";
  s.Does(backup + kToBucket);
  s.Does("down kiosk");
  s.Does("volume delete /kiosk/rows");
  s.Deploys();
  s.Does(backup);
  s.Fails(restore + "latest", "has no files");
  // A database fills an empty volume with files of its own.
  s.Write("initial");
  s.Does(backup);
  const std::vector<std::string> ids = s.BackupsOf("/kiosk/rows");
  REQUIRE_NOW(ids.size() == 3);
  s.Fails(restore + "latest",
          absl::StrCat("--backup=", ids[0],
                       " restores its earlier data, and --backup=", ids[2]));
  s.Does(restore + ids[0]);
  EXPECT_NOW(s.Rows() == "old1");
}

SCENARIO(Backups, ARefusedReplicaHoldsTheOthersBackUntilForced) {
  RowSite s(world);
  s.Deploys(kTwoReplicas, kVolumeOfEach);
  s.Write("old");
  s.Does(absl::StrCat("volume backup kiosk", kToBucket));
  s.Does("down kiosk");
  s.Does("volume delete /kiosk/rows-2");
  s.Deploys(kTwoReplicas, kVolumeOfEach);
  s.Does(absl::StrCat("volume backup kiosk", kToBucket));
  s.Write("new");
  const auto before = s.Replicas();
  const std::string restore = "volume restore kiosk --backup=latest";
  const std::string refusal = s.Fails(restore, "or --force the latest");
  EXPECT_NOW(absl::StrContains(refusal, "restore of /kiosk/rows-2 has failed"));
  world.RunFor(1min);
  EXPECT_NOW(s.Replicas() == before);
  EXPECT_NOW(s.Rows() == "old1new1,new2");
  s.Does(restore + " --force", "has no files");
  EXPECT_NOW(s.Rows() == "old1,");
}

SCENARIO(Backups, OnlyForceRestoresReplicasBesideOneThatHasNone) {
  RowSite s(world);
  s.Deploys(kTwoReplicas, kVolumeOfEach);
  s.Write("old");
  s.Does(absl::StrCat("volume backup kiosk", kToBucket));
  s.Does("scale kiosk/db 3");
  s.Write("new");
  const std::string restore =
      absl::StrCat("volume restore kiosk --backup=latest", kToBucket);
  s.Fails(restore, "--force restores those that have a backup");
  EXPECT_NOW(s.Rows() == "old1new1,old2new2,new3");
  s.Fails(restore + " --force", "/kiosk/rows-3 is unchanged");
  EXPECT_NOW(s.Rows() == "old1,old2,new3");
}

SCENARIO(Backups, CancellingTheRestoreOfOneReplicaCancelsAll) {
  RowSite s(world);
  s.Deploys(kTwoReplicas, kVolumeOfEach);
  s.Write("old");
  s.Does(absl::StrCat("volume backup kiosk", kToBucket));
  s.Write("new");
  s.fate = [] { return sim::TaskFate::kIsSlow; };
  s.Does("volume restore kiosk --backup=latest --detach");
  s.Does("volume cancel /kiosk/rows-1");
  world.RunFor(10min);
  EXPECT_NOW(s.Rows() == "old1new1,old2new2");
}

SCENARIO(Backups, ATransferIsCancelledByItsServiceOrProject) {
  RowSite s(world);
  s.Deploys(kTwoReplicas, kVolumeOfEach);
  s.fate = [] { return sim::TaskFate::kIsSlow; };
  for (const std::string name : {"/kiosk/db", "/kiosk"}) {
    s.Does(absl::StrCat("volume backup /kiosk/rows-1 --detach", kToBucket));
    s.Does("volume cancel " + name);
    world.RunFor(1min);
    s.Fails("volume cancel " + name, "No transfer");
  }
}

SCENARIO(Backups, AServiceServesWhileATransferWaitsForAJob) {
  RowSite s(world);
  s.Deploys("environment: {N: '1'}", "{}",
            s.kiosk.Service("report", "sleep 900",
                            "x-schedule: '* * * * *', "
                            "volumes: ['rows:/data:ro']"));
  s.Does(absl::StrCat("volume backup /kiosk/rows", kToBucket));
  const auto runs = [&] { return s.stack.instances.Running("report@kiosk"); };
  for (const char* line : {"backup /kiosk/rows --stop", "move /kiosk/rows",
                           "restore /kiosk/rows --backup=latest"}) {
    REQUIRE_SOON(runs().size() == 1, 2min);
    const sim::stack::Instance* const db = s.kiosk.Only("db");
    s.Does(absl::StrCat("volume ", line, " --detach"));
    world.RunFor(11min);
    EXPECT_NOW(s.kiosk.Only("db") == db);
    s.Does("volume transfers", "'mesos stop job:report@kiosk' ends");
    s.Does("stop job:report@kiosk");
    // A run that is due at once must not hold the transfer up again.
    s.kiosk.Run("run --detach report@kiosk");
    EXPECT_SOON(s.kiosk.Only("db") && s.kiosk.Only("db") != db, 1min);
    world.RunFor(30s);
  }
  EXPECT_NOW(!s.kiosk.Says("volume transfers", "failed"));
}

SCENARIO(Backups, AMoveSaysThatThoseInADirectoryStayBehind) {
  RowSite s(world);
  s.Deploys();
  s.Write("old");
  const std::string host = s.kiosk.Only("db")->host->ip();
  s.Does(absl::StrCat("volume backup /kiosk/rows --password_file=/key ",
                      "--repository=", sim::kUnsharedDirectory));
  s.Write("new");
  const std::string move = s.Does("volume move /kiosk/rows");
  EXPECT_NOW(move.find("are in a directory of " + host) < move.find("copying"));
  const std::string restore = "volume restore /kiosk/rows --backup=latest";
  s.Fails("volume backup /kiosk/rows", "that directory on " + host);
  s.Fails(restore, "--to=" + host);
  s.Does(restore + " --to=" + host);
  EXPECT_NOW(s.Rows() == "old1");
}

SCENARIO(Backups, ARestoredPersistentVolumeMissesALaterMigration) {
  RowSite s(world);
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  const auto deploy = [&](const std::string& id, const std::string& keys) {
    s.Check(s.stack.mesos.Deploy(
                "app", absl::StrCat(R"({"id":"/m/)", id, R"(",)", keys, "}")),
            true, "");
  };
  deploy("db", R"("cmd":"sleep 1000000","role":"m","container":{"type":"MESOS",
      "volumes":[{"containerPath":"d","mode":"RW","persistent":{"size":8}}]})");
  s.Does(absl::StrCat("volume backup /m/db", kToBucket));
  deploy("migrate", R"("cmd":"sleep 2","labels":{"QUORATE_MODE":"once"})");
  const char* const lack = "/m/db is older than the last run of /m/migrate";
  s.Does("volume restore /m/db --backup=latest", lack);
  s.Does("volume move /m/db");
  sim::Node& leader = *s.stack.product.marathon.Leader();
  leader.Kill();
  leader.Restart();
  world.RunFor(30s);
  EXPECT_NOW(s.kiosk.Says("status", lack));
  s.Does("restart /m/migrate");
  EXPECT_NOW(!s.kiosk.Says("status", lack));
}

}  // namespace
}  // namespace quorate::scenarios
