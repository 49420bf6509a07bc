// A Compose service whose replicas have their own data, under real commands.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/value.h"
#include "glog/logging.h"
#include "scenarios/scenario.h"
#include "sim/cluster/stack/ledger.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/world/script.h"

namespace quorate::scenarios {
namespace {

using sim::stack::Exit;
using sim::stack::Instance;
using sim::stack::Ledger;

constexpr char kLedgerBackup[] =
    "volume backup /ledger --repository=s3:b --password_file=/key ";

bool Says(const Exit& exit, const char* text) {
  return absl::StrContains(exit.output, text);
}

struct LedgerSite {
  LedgerSite(sim::World& world, int agents)
      : plan(sim::stack::CalmStackPlan(agents)), stack(world, plan) {
    const auto& all = stack.product.cluster.agents();
    sim::AddVolumeTasks({all.begin(), all.end()});
    stack.instances.on_started = [this](const Instance& each) {
      db.OnStarted(each);
    };
    stack.instances.on_ended = [this](const Instance& each) {
      if (each.app == Ledger::kApp)
        fewest_ready = std::min(fewest_ready, db.CountReady());
    };
    Tick();
  }

  void Tick() {
    stack.Tick();
    db.Tick();
    stack.world.After(250ms, "the database looks", [this] { Tick(); });
  }

  bool Does(const std::string& line) { return db.Run(line).status.ok(); }

  // Deploys the project, and makes the first replica its primary.
  bool Start() {
    if (!db.Deploy().status.ok() || !db.IsWhole()) return false;
    db.Promote(db.Member(1));
    return stack.world.RunUntil([this] { return RoutesTo(db.primary()); }, 10s);
  }

  sim::Node& HostOf(int index) {
    const auto& agents = stack.product.cluster.agents();
    // An extra fault may have ended the member, and any host then serves.
    if (db.Member(index) == nullptr) return *agents.front();
    return **std::find(agents.begin(), agents.end(), db.Member(index)->host);
  }

  bool RoutesTo(const Instance* member) {
    return db.Leads(HostOf(3), "db", member) && db.PortLeadsTo(member);
  }

  void Write(int index, const std::string& row) {
    const Instance& member = *db.Member(index);
    sim::AppendToFile(member.host->files(),
                      stack.SourceOfMount(member, "/data") + "/rows", row);
  }
  // The rows of the three members, separated by commas.
  std::string Rows() {
    std::vector<std::string> rows;
    for (int index = 1; index <= Ledger::kReplicas; ++index) {
      const Instance* member = db.Member(index);
      rows.push_back(member
                         ? member->ReadOnHost(
                               stack.SourceOfMount(*member, "/data") + "/rows")
                         : "none");
    }
    return absl::StrJoin(rows, ",");
  }

  // The entry of the first plan at or below `id`.
  json::Value Backups(const std::string& id) {
    const json::Value list =
        json::Parse(db.Run("volume backups --json " + id).output)
            .value_or(json::Value());
    return list["backups"][size_t{0}];
  }
  std::vector<std::string> BackupIds(const std::string& id) {
    const json::Value plan = Backups(id);
    std::vector<std::string> ids;
    for (const json::Value& each : plan["ids"].items())
      ids.emplace_back(each.AsString());
    return ids;
  }

  // The latest transfer of that kind.
  json::Value Latest(const std::string& kind) {
    const json::Value list =
        json::Parse(db.Run("volume transfers --json /ledger").output)
            .value_or(json::Value());
    json::Value latest;
    for (const json::Value& each : list["transfers"].items()) {
      if (each["kind"].AsString() == kind) latest = each;
    }
    return latest;
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
  Ledger db{stack};
  int fewest_ready = Ledger::kReplicas;
};

SCENARIO(Replicas, EachHasAHostAVolumeAndANameBeforeItIsHealthy) {
  LedgerSite site(world, 3);
  Ledger& db = site.db;
  REQUIRE_NOW(db.Deploy("--detach").status.ok());
  REQUIRE_SOON(db.Member(1) && db.Member(2) && db.Member(3), 30s);
  EXPECT_SOON(db.Leads(site.HostOf(1), "db-2", db.Member(2)), 3s);
  EXPECT_NOW(db.CountReady() == 0 && site.RoutesTo(nullptr));
  world.RunFor(1min);

  // A fourth replica has no host. Others leave in turn, and keep their data.
  db.Promote(db.Member(3));
  REQUIRE_NOW(site.Does("scale ledger/db 4 --detach"));
  world.RunFor(20s);
  EXPECT_NOW(Says(db.Run("replicas ledger/db"), "db-4 needs a host"));
  const Instance& second = *db.Member(2);
  const Instance& third = *db.Member(3);
  REQUIRE_NOW(site.Does("scale ledger/db 1 --force") && second.ended);
  EXPECT_NOW(third.ended > *second.ended + 500ms);
  EXPECT_SOON(db.Resolve(site.HostOf(1), "db-3").empty(), 5s);
  EXPECT_NOW(site.Does("scale ledger/db 3") && db.IsWhole());
}

SCENARIO(Replicas, AnUpgradeTakesOneAtATimeAndThePrimaryLast) {
  LedgerSite site(world, 3);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  const int promotions = db.promotions();
  EXPECT_NOW(db.Deploy().status.ok() && db.IsWhole());
  EXPECT_NOW(db.promotions() == promotions + 1);

  // A release that never becomes healthy costs one standby, until its rollback.
  db.broken_releases.insert(db.release() + 1);
  EXPECT_NOW(!db.Deploy().status.ok());
  EXPECT_SOON(db.CountReady() == 3, 1min);
  EXPECT_NOW(site.fewest_ready == 2 && db.promotions() == promotions + 1);
}

SCENARIO(Replicas, ThoseThatNeverFormedAQuorumAreUpgradedTogether) {
  LedgerSite site(world, 3);
  Ledger& db = site.db;
  db.broken_releases = {1, 2};
  REQUIRE_NOW(db.Deploy("--detach").status.ok());
  world.RunFor(20s);
  REQUIRE_NOW(db.Deploy("--detach --force").status.ok());
  EXPECT_SOON(std::ranges::count(site.stack.instances.Running(Ledger::kApp), 2,
                                 &Instance::revision) == 3,
              25s);
}

SCENARIO(Replicas, AnUpgradeAMoveAndADrainTakeTurns) {
  LedgerSite site(world, 4);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  const std::string first = site.HostOf(1).ip();
  const std::string third = site.HostOf(3).ip();
  EXPECT_NOW(Says(db.Run("volume move /ledger/db-3 --to=" + first),
                  "another replica"));
  REQUIRE_NOW(db.Deploy("--detach").status.ok());
  REQUIRE_NOW(site.Does("volume move /ledger/db-3 --detach"));
  EXPECT_NOW(site.Does("drain --require_marathon " + first));
  REQUIRE_NOW(db.Deploy("--detach --force").status.ok());
  world.RunFor(1min);
  EXPECT_NOW(site.Does("drain --reactivate " + first));
  EXPECT_SOON(db.IsWhole() && site.HostOf(3).ip() != third, 5min);
  EXPECT_NOW(site.fewest_ready == 2);
}

SCENARIO(Replicas, TheNameAndThePortFollowThePrimary) {
  LedgerSite site(world, 3);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  db.elects = false;
  sim::stack::Product& product = site.stack.product;
  site.stack.faults.PowerOff(*product.cluster.Leader(), 1h);
  site.stack.faults.PowerOff(*product.marathon.Leader(), 1h);
  site.stack.faults.PowerOff(site.HostOf(1), 1h);
  world.RunFor(15s);
  db.Promote(db.Member(2));
  EXPECT_SOON(site.RoutesTo(db.Member(2)), 10s);

  // The last result of the lost primary does not count again.
  world.RunFor(30s);
  db.Promote(nullptr);
  EXPECT_SOON(site.RoutesTo(nullptr), 5s);
  db.Promote(db.Member(3));
  EXPECT_SOON(site.RoutesTo(db.Member(3)), 5s);
}

SCENARIO(Replicas, OneCommandReplacesALostMember) {
  LedgerSite site(world, 4);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  EXPECT_NOW(Says(db.Run("replace ledger/db-1"), "the latest data"));
  EXPECT_NOW(Says(db.Run("replace ledger/db-4"), "has 3 replicas"));
  EXPECT_NOW(site.Does("replace ledger/db-3 --dry-run"));
  const std::string address = db.Resolve(site.HostOf(1), "db-2");
  site.stack.faults.PowerOff(site.HostOf(2), 4min);
  if (world.NewRandom(kScenarioStream)->Below(2) == 0) {
    world.RunFor(2min);
    EXPECT_NOW(
        Says(db.Run("replicas ledger/db"), "mesos volume show /ledger/db-2"));
    const Exit status = db.Run("status");
    EXPECT_NOW(Says(status, "mesos replace /ledger/db-2") &&
               !Says(status, "--backup"));
  } else {
    // The next master takes ten minutes to report the host as unreachable.
    site.stack.faults.PowerOff(*site.stack.product.cluster.Leader(), 1h);
    world.RunFor(2min);
  }
  EXPECT_NOW(Says(db.Run("replace ledger/db-3"), "another replica is down"));
  REQUIRE_NOW(db.Replace(2).status.ok() && db.IsWhole());
  const Instance* successor = db.Member(2);
  EXPECT_NOW(Says(db.Run("volume list --deleted"), "/ledger/db-2"));

  // The return of the host changes nothing.
  world.RunFor(2min);
  EXPECT_NOW(db.IsWhole() && !successor->ended && site.fewest_ready == 2);
  EXPECT_NOW(db.Resolve(site.HostOf(1), "db-2") == address &&
             db.Leads(site.HostOf(1), "db-2", successor));
}

SCENARIO(Replicas, OneIsSetBackOnlyByForceAndWithAllItsVolumes) {
  LedgerSite site(world, 3);
  Ledger& db = site.db;
  site.stack.product.remote.images["registry.test/queue:1"].command =
      "sleep 1000000";
  site.stack.mesos.files["/pair/compose.yaml"] = R"(
services:
  queue:
    image: registry.test/queue:1
    volumes: ['rows:/rows', 'log:/log']
    deploy: {replicas: 2}
volumes:
  rows: {name: 'pair_rows-{{.Task.Slot}}'}
  log: {name: 'pair_log-{{.Task.Slot}}'}
)";
  const auto copy_of = [&](const std::string& name) {
    const auto list = json::Parse(db.Run("volume list --json " + name).output);
    return list.ok()
               ? std::string(
                     (*list)["volumes"].items().at(0)["copyId"].AsString())
               : "";
  };
  REQUIRE_NOW(site.Does("deploy /pair"));
  const std::string rows = copy_of("/pair/rows-2");
  const std::string log = copy_of("/pair/log-2");
  REQUIRE_NOW(site.Does("replace pair/queue-2") &&
              copy_of("/pair/log-2") != log);
  const std::string undo = "volume restore /pair/rows-2 --copy=" + rows;
  EXPECT_NOW(Says(db.Run(undo), "the others may rely on"));
  EXPECT_NOW(site.Does(undo + " --force"));
  EXPECT_NOW(copy_of("/pair/rows-2") == rows && copy_of("/pair/log-2") == log);
}

// A deployment removes a service last, so its replicas run on meanwhile.
SCENARIO(Replicas, OneIsNotSetBackWhileItsServiceAwaitsRemoval) {
  LedgerSite site(world, 3);
  REQUIRE_NOW(site.Start());
  REQUIRE_NOW(site.Does(kLedgerBackup));
  site.stack.product.remote.images["registry.test/big:1"].command = "sleep 999";
  site.stack.mesos.files["/ledger/compose.yaml"] = R"(
services:
  big:
    image: registry.test/big:1
    healthcheck: {test: 'false', start_period: 10m}
)";
  REQUIRE_NOW(site.Does("deploy /ledger --remove-orphans --force --detach"));
  const Exit restore = site.db.Run(
      "volume restore /ledger/db-2 --backup=latest --repository=s3:b "
      "--password_file=/key");
  EXPECT_NOW(Says(restore, "the others may rely on"));
  EXPECT_NOW(site.db.IsWhole());
}

SCENARIO(Replicas, AProjectsScheduleTakesAHealthyOneAndEachNewVolume) {
  LedgerSite site(world, 4);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  REQUIRE_NOW(site.Does(
      absl::StrCat(kLedgerBackup, "--every=10mins --at=00:05 --keep=2")));
  EXPECT_NOW(
      Says(db.Run("volume unschedule /ledger/db"), "schedule of /ledger"));
  REQUIRE_NOW(
      site.Does("volume create /ledger/later --host=" + site.HostOf(2).ip()));
  world.RunFor(1min);
  EXPECT_NOW(site.BackupIds("/ledger/later").size() == 1);

  // The backups go on, at their minute, without the replica that gave the
  // first.
  site.stack.faults.PowerOff(site.HostOf(1), 30min);
  world.RunFor(28min);
  const std::vector<std::string> scheduled = site.BackupIds("/ledger/db");
  REQUIRE_NOW(scheduled.size() == 2);
  EXPECT_NOW(scheduled.back().at(std::string_view("20260101T000").size()) ==
             '5');
  EXPECT_NOW(!site.Backups("/ledger/db")["overdue"].AsBool());

  REQUIRE_NOW(site.Does("volume unschedule /ledger"));
  world.RunFor(10min);
  const std::vector<std::string> last = site.BackupIds("/ledger/db");
  world.RunFor(11min);
  EXPECT_NOW(site.BackupIds("/ledger/db") == last);
}

SCENARIO(Replicas, ABrokenOneDoesNotHoldUpTheBackupsOfAnother) {
  LedgerSite site(world, 4);
  REQUIRE_NOW(site.Start());
  const bool all = world.NewRandom(kScenarioStream)->Below(2) == 0;
  const std::string plan = all ? "/ledger/db-1" : "/ledger/db";
  REQUIRE_NOW(site.Does(absl::StrCat(kLedgerBackup, "--every=1mins --keep=50",
                                     all ? " --all" : "")));
  const auto backups_in = [&](io::Duration time) {
    const size_t before = site.BackupIds(plan).size();
    world.RunFor(time);
    return site.BackupIds(plan).size() - before;
  };
  site.stack.faults.PowerOff(site.HostOf(2), 9min);
  world.RunFor(30s);
  EXPECT_NOW(backups_in(200s) >= 3);

  REQUIRE_NOW(site.Does("volume move /ledger/db-1 --detach"));
  EXPECT_NOW(backups_in(200s) >= 3);
  EXPECT_NOW(site.Does("volume backup " + plan));
  EXPECT_NOW(site.Latest("move")["step"].AsString() ==
             "waiting for the other instances");
  world.RunFor(3min);
  EXPECT_NOW(site.Latest("move")["state"].AsString() == "succeeded");
}

SCENARIO(Replicas, ABackupAndAMoveOfOneBothSucceed) {
  LedgerSite site(world, 4);
  REQUIRE_NOW(site.Start());
  // Both want to stop the first replica as soon as the second is back.
  site.stack.faults.PowerOff(site.HostOf(2), 90s);
  world.RunFor(30s);
  REQUIRE_NOW(site.Does("volume move /ledger/db-1 --detach"));
  world.RunFor(30s);
  EXPECT_NOW(site.Does(absl::StrCat(kLedgerBackup, "--stop")));
  EXPECT_NOW(site.Latest("backup")["from"].AsString() ==
             site.Latest("move")["from"].AsString());
  world.RunFor(1min);
  EXPECT_NOW(site.Latest("move")["state"].AsString() == "succeeded");

  // A move that works goes first, and the backup then reads its target.
  site.db.Promote(site.db.Member(1));
  world.RunFor(10s);
  REQUIRE_NOW(site.Does("volume move /ledger/db-1 --detach"));
  EXPECT_NOW(site.Does(kLedgerBackup));
  EXPECT_NOW(site.Latest("backup")["from"].AsString() ==
             site.Latest("move")["to"].AsString());
}

SCENARIO(Replicas, OnlyAGoodBackupDisplacesAGoodOne) {
  LedgerSite site(world, 3);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  site.Write(1, "good");
  REQUIRE_NOW(site.Does(absl::StrCat(kLedgerBackup, "--every=4mins --keep=1")));
  const std::string good = site.BackupIds("/ledger/db").at(0);
  const auto keeps_it = [&] {
    return std::ranges::count(site.BackupIds("/ledger/db"), good) == 1;
  };
  REQUIRE_NOW(site.Does("volume backup /ledger/db --keep=1"));
  EXPECT_NOW(keeps_it());

  db.broken_releases = {db.release()};
  world.RunFor(10s);
  site.Write(1, " and broken");
  world.RunFor(10min);
  EXPECT_NOW(keeps_it() && site.BackupIds("/ledger/db").size() == 3);
  EXPECT_NOW(Says(db.Run("status"), "its replica was not healthy"));
  REQUIRE_NOW(db.Restore("/ledger/db --backup=latest --detach").status.ok());
  world.RunFor(40s);
  EXPECT_NOW(site.Rows() == "good,,");

  for (int index = 1; index <= Ledger::kReplicas; ++index) {
    db.Run("volume cancel /ledger/db");
    REQUIRE_NOW(db.Replace(index, "--force --detach").status.ok());
  }
  world.RunFor(20s);
  db.broken_releases.clear();
  world.RunFor(10min);
  EXPECT_NOW(site.Rows() == ",," && keeps_it());
  EXPECT_NOW(site.Backups("/ledger/db")["lastError"].AsString().empty());
  EXPECT_NOW(Says(db.Run("volume restore /ledger/db --backup=latest --as=/t"),
                  "restores its earlier data"));
}

SCENARIO(Replicas, AWrongClockDisplacesNoBackup) {
  LedgerSite site(world, 3);
  REQUIRE_NOW(site.Start());
  REQUIRE_NOW(
      site.Does(absl::StrCat(kLedgerBackup, "--every=10mins --keep=2")));
  world.RunFor(11min);
  const std::vector<std::string> before = site.BackupIds("/ledger/db");
  REQUIRE_NOW(before.size() == 2);

  // Each of the two jumps makes a backup due.
  site.stack.faults.ShiftClock(*site.stack.product.marathon.Leader(),
                               world.seed() % 2 == 0 ? 10min : 5h, 2min);
  world.RunFor(5min);
  EXPECT_NOW(site.BackupIds("/ledger/db").size() == 4);
  EXPECT_NOW(site.BackupIds("/ledger/db").front() == before[0]);
  world.RunFor(6min);
  EXPECT_NOW(site.BackupIds("/ledger/db").front() == before[1]);
  world.RunFor(10min);
  EXPECT_NOW(site.BackupIds("/ledger/db").size() == 2);
}

SCENARIO(Replicas, AScheduleCreatesNoRepositoryInAnEmptyDirectory) {
  LedgerSite site(world, 3);
  REQUIRE_NOW(site.Start());
  const std::string flags = " --password_file=/key --every=1days --repository=";
  REQUIRE_NOW(site.Does("volume backup /ledger/db" + flags + "s3:b"));
  REQUIRE_NOW(site.Does("volume backup /ledger" + flags + "/mnt/share"));
  const std::string host = " --host=" + site.HostOf(2).ip();
  REQUIRE_NOW(site.Does("volume create /ledger/first" + host));
  world.RunFor(1min);
  EXPECT_NOW(Says(site.db.Run("status"), "has no other repository"));
  EXPECT_NOW(site.BackupIds("/ledger/first").empty());

  REQUIRE_NOW(site.Does("volume backup /ledger --every=1days"));
  REQUIRE_NOW(site.Does("volume create /ledger/second" + host));
  world.RunFor(1min);
  EXPECT_NOW(site.BackupIds("/ledger/second").size() == 1);
}

SCENARIO(Replicas, TheBackupOfOneThatWasScaledAwayGoesToTheFirst) {
  LedgerSite site(world, 3);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  const Instance& third = *db.Member(3);
  db.Promote(&third);
  world.RunFor(10s);
  site.Write(3, "rows");
  // Without this file, the data names no member.
  const auto owner = third.host->files().Locate(
      site.stack.SourceOfMount(third, "/data") + "/owner");
  third.host->files().Link(*owner->directory, owner->name, nullptr);
  REQUIRE_NOW(site.Does(world.seed() % 2 == 0
                            ? kLedgerBackup
                            : "volume backup /ledger/db-3 --repository=s3:b "
                              "--password_file=/key"));
  REQUIRE_NOW(site.Does("scale ledger/db 1 --force"));
  const Exit restore = db.Restore("/ledger/db --backup=latest");
  EXPECT_NOW(restore.status.ok());
  EXPECT_NOW(Says(restore, "goes to /ledger/db-1"));
  EXPECT_NOW(site.Rows() == "rows,none,none");
}

SCENARIO(Replicas, NobodyIsToldToStartAHostThatWasRemoved) {
  LedgerSite site(world, 4);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  sim::Node& lost = site.HostOf(2);
  site.stack.faults.PowerOff(lost, 1h);
  world.RunFor(15min);
  EXPECT_NOW(Says(db.Run("status"), "start it or"));
  const json::Value list =
      json::Parse(db.Run("volume list --json /ledger/db-2").output).value();
  REQUIRE_NOW(site.Does(
      absl::StrCat("drain ", list["volumes"][size_t{0}]["agentId"].AsString(),
                   " --mark_gone --leave_volumes --now")));
  world.RunFor(1min);
  EXPECT_NOW(!Says(db.Run("replicas ledger/db"), "start it"));
  for (const char* command : {"status", "volume show /ledger/db-2"}) {
    const Exit exit = db.Run(command);
    EXPECT_NOW(Says(exit, "is not in the cluster"));
    EXPECT_NOW(Says(exit, "mesos replace /ledger/db-2"));
    EXPECT_NOW(!Says(exit, "start it"));
  }
}

SCENARIO(Replicas, OneCommandSetsAllBackAndAnotherUndoesThat) {
  LedgerSite site(world, 3);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  db.Promote(db.Member(2));
  world.RunFor(10s);
  site.Write(2, "old");
  // Release 3.2 knew only the backups of one replica's volume.
  REQUIRE_NOW(site.Does(world.seed() % 2 == 0
                            ? kLedgerBackup
                            : "volume backup /ledger/db-2 --repository=s3:b "
                              "--password_file=/key"));
  for (int index = 1; index <= Ledger::kReplicas; ++index)
    site.Write(index, "new");
  REQUIRE_NOW(db.Restore("/ledger --backup=latest --detach").status.ok());
  world.RunFor(world.NewRandom(kScenarioStream)->Between(0s, 12s));
  site.stack.faults.PowerOff(*site.stack.product.marathon.Leader(), 10s);
  world.RunFor(2min);
  EXPECT_NOW(site.Rows() == ",old,");
  const json::Value list =
      json::Parse(db.Run("volume transfers --json").output).value();
  const json::Value& restore = list["transfers"].items().back();
  EXPECT_NOW(restore["state"].AsString() == "succeeded");
  EXPECT_NOW(site.Does(absl::StrCat("volume restore /ledger/db --copy=",
                                    restore["source"].AsString())));
  EXPECT_NOW(site.Rows() == "new,oldnew,new");
}

SCENARIO(Replicas, TheStatusNamesTheCommandThatUndoesTheLossOfAll) {
  LedgerSite site(world, 6);
  Ledger& db = site.db;
  REQUIRE_NOW(site.Start());
  site.Write(1, "rows");
  REQUIRE_NOW(site.Does(absl::StrCat(kLedgerBackup, "--every=1days")));
  EXPECT_NOW(Says(db.Run("volume restore --lost"), "No volume is lost"));
  for (sim::Node* host : {&site.HostOf(1), &site.HostOf(2), &site.HostOf(3)})
    site.stack.faults.PowerOff(*host, 2h);
  world.RunFor(15min);
  const Exit status = db.Run("status");
  EXPECT_NOW(Says(status, "mesos volume restore --lost"));
  EXPECT_NOW(Says(status, site.BackupIds("/ledger/db").at(0).c_str()));
  EXPECT_NOW(!Says(status, "mesos replace"));
  EXPECT_NOW(!Says(status, "NoCorrespondingReservationFound"));
  EXPECT_NOW(Says(db.Run("replace ledger/db-1"), "volume restore /ledger/db "));
  EXPECT_NOW(Says(db.Run("volume restore --lost"), "--host_is_off"));
  REQUIRE_NOW(db.Restore("--lost --host_is_off").status.ok());
  EXPECT_NOW(db.IsWhole());
  EXPECT_NOW(site.Rows() == "rows,,");
  // Any of the three may have had the newest rows, so none expires.
  const json::Value copies =
      json::Parse(db.Run("volume list --deleted --json").output).value();
  EXPECT_NOW(std::ranges::count_if(copies["volumes"].items(),
                                   [](const json::Value& each) {
                                     return each["laterWrites"].AsBool() &&
                                            each["expiresAt"].is_null();
                                   }) == Ledger::kReplicas);
}

}  // namespace
}  // namespace quorate::scenarios
