// Moves, backups and restores of both kinds of volume.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "scenarios/marathon/engine/database.h"
#include "scenarios/marathon/engine/user.h"
#include "sim/world/script.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

constexpr char kTransfers[] = "/v2/quorate/transfers";
constexpr char kLatest[] = "'kind':'restore','backup':'latest'";

// A database with one instance, and the transfers of its volumes.
class Transfers {
 public:
  explicit Transfers(User& user)
      : db(user,
           user.OneOf({Database::Kind::kPersistent,
                       Database::Kind::kPersistentPod, Database::Kind::kNamed,
                       Database::Kind::kTwoNamed})),
        path(kTransfers + db.Volume()),
        u_(user) {
    u_.Bound(db.app, 0, 1);
    u_.world.RunFor(6s);
  }

  // Returns the transfer's id.
  std::string Start(const std::string& fields) {
    return TextOf(u_.Accepted("POST", path, StrCat("{", fields, "}"))
                      .body["transfers"][size_t{0}]["id"]);
  }
  json::Value Find(const std::string& id) {
    return ItemWith(u_.Get(path)["transfers"], {StrCat("'id':'", id, "'")});
  }
  void AwaitStep(const std::string& id, const std::string& step) {
    u_.Await([&] { return Find(id)["step"].AsString() == step; }, 1min,
             "a transfer reaches the step " + step);
  }
  // It must fail with `error`, or succeed if that is empty.
  json::Value AwaitEnd(const std::string& id, const std::string& error = "") {
    u_.Await([&] { return !Find(id)["finishedAt"].is_null(); }, 3min,
             "a transfer ends");
    json::Value record = Find(id);
    u_.Require(
        Mentions(record, {error.empty() ? "'succeeded'" : "'failed'", error}),
        StrCat("a transfer ends with '", error, "': ", json::ToText(record)));
    u_.AwaitHistory(db.Volume(), error.empty() ? "transferred" : "failed",
                    "volume " + TextOf(record["kind"]));
    return record;
  }
  json::Value Run(const std::string& fields, const std::string& error = "") {
    return AwaitEnd(Start(fields), error);
  }
  std::string BackUp(const std::string& settings = "") {
    return TextOf(
        Run(StrCat("'kind':'backup','settings':{'repository':'s3:b',"
                   "'passwordFile':'/key'",
                   settings, "}"))["id"]);
  }
  json::Value Plan() { return u_.Get(path)["backups"][size_t{0}]; }

  // The number of copies of the first volume in that state.
  int64_t Count(const std::string& state) {
    const json::Value all = db.Listed();
    return std::ranges::count_if(all.items(), [&](const json::Value& each) {
      return each["state"].AsString() == state &&
             !Mentions(each["name"], {"wal"});
    });
  }
  void AwaitCount(const std::string& state, int count,
                  io::Duration within = 15s) {
    u_.Await([&] { return Count(state) == count; }, within,
             StrCat(count, " copies are listed as ", state));
  }

  Database db;
  const std::string path;

 private:
  User& u_;
};

std::string MoveTo(const sim::AgentNode& agent) {
  return StrCat("'kind':'move','to':'", agent.ip(), "'");
}

void MoveAndRevert(User& u) {
  Transfers t(u);
  sim::AgentNode& source = t.db.Host();
  sim::AgentNode& target = u.AgentOtherThan(source);
  u.Refused("already", "POST", t.path, StrCat("{", MoveTo(source), "}"));
  const bool names_target = u.Toss();
  const std::string id =
      t.Start(names_target ? MoveTo(target) : "'kind':'move'");
  t.AwaitStep(id, "copying");
  u.Refused("has not ended", "POST", t.path, "{'kind':'move'}");
  u.world.RunFor(2500ms);
  t.db.Write();
  const Database::Rows moved = t.db.rows;
  if (t.db.is_named()) u.AwaitShown(t.db.app, {"is closed"});
  u.AwaitShown(t.db.app, {"has stopped it"});
  const json::Value move = t.AwaitEnd(id);
  u.Require(u.tasks.Count(t.db.app) == 1 && &t.db.Host() != &source &&
                (!names_target || &t.db.Host() == &target) &&
                move["to"].AsString() == t.db.Host().ip() &&
                move["switched"].AsBool() &&
                move["stoppedSeconds"].AsDouble() > 0,
            "a move has ended when its user runs on the target");
  t.db.Verify();
  t.AwaitCount("replaced", 1);
  u.Checkpoint();
  u.Refused(
      "no such", "POST", t.path,
      StrCat("{'kind':'revert','copy':'",
             TextOf(ItemWith(
                 t.db.Listed(),
                 {"'in-use'",
                  t.db.Volume()})[t.db.is_named() ? "copyId" : "instanceId"]),
             "'}"));
  const std::string revert =
      StrCat("'kind':'revert','copy':'", TextOf(move["source"]), "'");
  if (u.Toss()) {
    t.Run(revert);
    u.Require(&t.db.Host() == &source, "a revert returns to the kept copy");
    t.db.rows = moved;
  } else if (u.Toss()) {
    t.Run(revert + ",'as':'/shop/former'");
  }
  t.AwaitCount("replaced", 0, 2 * kVolumeRetention + 30s);
  t.db.Verify();
}

void InterruptAMove(User& u) {
  Transfers t(u);
  sim::AgentNode& source = t.db.Host();
  sim::AgentNode& target = u.AgentOtherThan(source);
  const int way = u.OneOf({0, 1, 2, 2, 2, 3});
  const App filler = App("filler").Set("cpus", "3.95").PinTo(target.ip());
  u.Deploy(filler);
  t.Run(MoveTo(target), "no agent fits");
  u.AwaitEnd(u.Submit("DELETE", filler.Path()));
  const std::string id = t.Start(MoveTo(target));
  t.AwaitStep(id,
              u.Toss() ? "copying" : "copying the last changes and verifying");
  if (way == 0) u.Accepted("DELETE", t.path);
  if (way == 1) u.Accepted("DELETE", "/v2/quorate/operations?operation=" + id);
  if (way == 2) {
    u.RestartMarathon();
    t.AwaitEnd(id);
    t.db.Verify();
    u.Require(&t.db.Host() == &target, "a move goes on after a failover");
    return t.AwaitCount("incomplete", 0, 2 * kVolumeRetention + 30s);
  }
  if (way == 3) {
    u.Silence(target, /*power_off=*/true);
    u.Heal();
  }
  t.AwaitEnd(id, way == 3 ? "the" : "cancel");
  t.db.Verify();
  u.Require(&t.db.Host() == &source, "a move that fails leaves the volume");
  t.AwaitCount("incomplete", 0);
  u.Checkpoint();
  t.Run(MoveTo(target));
  t.db.Verify();
}

// A move or a restore is undone if its user keeps failing on the new copy.
void FailOnTheNewCopy(User& u) {
  Transfers t(u);
  const sim::AgentNode& source = t.db.Host();
  const bool restores = u.Toss();
  if (restores) {
    t.BackUp();
    t.db.Write();
  }
  const std::string id = t.Start(restores ? kLatest : "'kind':'move'");
  const size_t working = u.tasks.Started(t.db.app).size();
  u.tasks.on_change = [&] {
    const TaskList all = u.tasks.Started(t.db.app);
    if (all.size() > working) all.back()->healthy = false;
  };
  t.AwaitStep(id, "waiting for its users");
  u.Await(
      [&] {
        if (!t.Find(id)["finishedAt"].is_null()) return true;
        for (const Task* task : u.tasks.Running(t.db.app)) u.tasks.Crash(*task);
        return false;
      },
      2min, "a transfer notices that its user fails");
  u.Bound(t.db.app, 0, 1);
  for (Task* task : u.tasks.Running(t.db.app)) task->healthy = true;
  t.AwaitEnd(TextOf(t.AwaitEnd(id, "keeps failing")["undoneBy"]));
  t.db.Verify();
  u.Require(&t.db.Host() == &source, "the volume is back");
}

void BackUpAndRestore(User& u) {
  Transfers t(u);
  u.Refused("No repository", "POST", t.path, "{'kind':'backup'}");
  const int keep = u.Draw(1, 2);
  const std::string method = u.OneOf<std::string>(
      {"", ",'stop':true", ",'live':true", ",'before':'true'"});
  const bool is_ambiguous = t.db.app.is_pod && method.starts_with(",'before");
  const std::string settings =
      StrCat(",'keep':", keep, method, is_ambiguous ? ",'in':'main'" : "");
  Texts ids;
  std::vector<Database::Rows> rows;
  for (int i = 0; i <= keep; ++i) {
    const size_t starts = u.tasks.Started(t.db.app).size();
    ids.push_back(t.BackUp(settings));
    u.Require(
        u.tasks.Started(t.db.app).size() == starts + (method == ",'stop':true"),
        "a backup stops its user only on request");
    rows.push_back(t.db.rows);
    t.db.Verify();
  }
  const json::Value plan = t.Plan();
  u.Require(std::ssize(plan["ids"].items()) == keep &&
                Mentions(plan, {ids.back(), "lastSuccess"}),
            "the latest backups are kept");
  u.Checkpoint();
  const auto restore = [&](int i) {
    return StrCat("'kind':'restore','backup':'", ids[i], "'");
  };
  t.Run(restore(0), ids[0]);
  t.Run(restore(1) + ",'settings':{'passwordFile':'/wrong'}", "password");
  const Database::Rows latest = t.db.rows;
  const int chosen = u.Draw(1, keep);
  const json::Value restored =
      t.Run(chosen == keep ? kLatest : restore(chosen));
  t.db.rows = rows[chosen];
  t.db.Verify();
  u.Checkpoint();
  t.Run(StrCat("'kind':'revert','copy':'", TextOf(restored["source"]), "'"));
  t.db.rows = latest;
  t.db.Verify();
}

// The instances of an app are moved, backed up and restored one at a time.
void TransferSeveralInstances(User& u) {
  Database db(u, Database::Kind::kPersistent, 2);
  const std::string path = kTransfers + db.Volume();
  const auto await_all = [&](size_t count) {
    u.Await(
        [&] {
          const json::Value all = u.Get(path)["transfers"];
          return all.items().size() == count &&
                 std::ranges::all_of(all.items(), [](const json::Value& each) {
                   return each["state"].AsString() == "succeeded";
                 });
        },
        3min, "the transfers of all instances succeed");
  };
  u.Bound(db.app, 1, 2);
  u.Refused("--instance or --all", "POST", path, "{'kind':'move'}");
  u.Accepted("POST", path,
             "{'kind':'backup','settings':{'repository':'s3:b',"
             "'passwordFile':'/key','stop':true}}");
  await_all(2);
  const Database::Rows saved = db.rows;
  db.Verify();
  Task& sick = u.AnyTask(db.app);
  sick.SetHealthy(false);
  u.world.RunFor(3s);
  u.Accepted("POST", path, "{'kind':'move','all':true}");
  u.world.RunFor(1min);
  u.Require(!sick.runs() || u.tasks.Started(db.app).size() == 4,
            "a move stops no instance while another is down");
  sick.healthy = true;
  await_all(4);
  db.Verify();
  u.Accepted("POST", path, StrCat("{", kLatest, ",'all':true}"));
  await_all(6);
  db.rows = saved;
  db.Verify();
}

void RestoreALostHost(User& u) {
  Transfers t(u);
  t.BackUp();
  const Database::Rows saved = t.db.rows;
  t.db.Write();
  sim::AgentNode& host = t.db.Host();
  u.Silence(host, /*power_off=*/true);
  u.world.RunFor(u.OneOf({5s, 100s}));
  t.Run(kLatest, "--host_is_off");
  t.Run(StrCat(kLatest, ",'hostIsOff':true"));
  t.db.rows = saved;
  t.db.Verify();
  u.Heal();
  u.world.RunFor(20s);
  u.Checkpoint();
  u.world.RunFor(kVolumeRetention + 30s);
  u.Require(Mentions(t.db.Listed(), {"laterWrites", host.ip()}),
            "a copy with later writes does not expire");
  t.db.Verify();
}

void ScheduleBackups(User& u) {
  constexpr io::Duration kPeriod = 80s;
  Transfers t(u);
  const auto count = [&](const std::string& state) {
    const json::Value all = u.Get(t.path)["transfers"];
    return std::ranges::count_if(all.items(), [&](const json::Value& each) {
      return each["state"].AsString() == state;
    });
  };
  t.BackUp(StrCat(",'everySeconds':", kPeriod / 1s,
                  ",'before':'test -e stop && exit 1; true'",
                  t.db.app.is_pod ? ",'in':'main'" : ""));
  if (u.Toss()) u.RestartMarathon();
  u.world.RunFor(2 * kPeriod + 20s);
  u.Require(count("succeeded") == 3 && count("failed") == 0 &&
                !t.Plan()["overdue"].AsBool(),
            "each period has one backup");
  sim::AppendToFile(t.db.Host().files(),
                    u.AnyTask(t.db.app).spec.directory + "/stop", "");
  u.world.RunFor(2 * kPeriod);
  u.Require(count("failed") >= 2 && count("failed") <= 6 &&
                Mentions(t.Plan(), {"'overdue':true", "exited with 1"}),
            "a backup that fails is shown, and tried a few times in a period");
  u.Accepted("DELETE", "/v2/quorate/backup-schedules" + t.db.Volume());
  u.world.RunFor(20s);
  const int64_t failed = count("failed");
  u.Checkpoint();
  u.world.RunFor(kPeriod);
  u.Require(count("failed") == failed, "a schedule that is deleted ends");
}

// Neither an app nor another volume's user takes the room of a database that is
// stopped for a while.
void StopOnAFullHost(User& u) {
  App rival = App("rival").NamedVolume("logs").Set("cpus", "3");
  u.Deploy(rival);
  const std::string host = u.AnyTask(rival).agent->ip();
  rival.instances = 0;
  u.Deploy(rival);
  const App db = App("db").NamedVolume("rows").Set("cpus", "3").PinTo(host);
  u.Deploy(db);
  if (u.Toss()) rival = App("rival").Set("cpus", "3").PinTo(host);
  rival.instances = 1;
  u.Put(rival);
  u.world.RunFor(10s);
  const Task& first = u.AnyTask(db);
  if (u.Toss()) {
    u.tasks.Crash(first);
  } else {
    u.Accepted("POST", StrCat(kTransfers, kGroup, "/rows"),
               "{'kind':'backup','settings':{'repository':'s3:b',"
               "'passwordFile':'/key','stop':true}}");
  }
  u.Await([&] { return !first.runs() && u.tasks.Count(db) == 1; }, 2min,
          "a database gets its room back");
  u.Require(u.tasks.Count(rival) == 0, "the other app goes on waiting");
  u.world.RunFor(30s);
  u.AwaitEnd(u.Submit("DELETE", rival.Path() + kForce));
}

// Two apps share the middle one of three volumes. A backup has the volumes of
// its own volume's users, and a move takes all three.
void TransferAChain(User& u) {
  const App db = App("db").NamedVolume("rows").NamedVolume("wal", "wal");
  const App archiver =
      App("archiver").NamedVolume("wal", "wal").NamedVolume("logs");
  u.AwaitEnd(u.PutGroup({db, archiver}));
  const auto write = [&](const std::string& row) {
    absl::Status status = u.AnyTask(db).Write(row);
    status.Update(u.AnyTask(db).Write(row, "wal"));
    status.Update(u.AnyTask(archiver).Write(row));
    u.Require(status.ok(), "a task can write: " + status.ToString());
  };
  const auto transfer = [&](const std::string& kind, const std::string& rest) {
    u.world.RunFor(6s);
    u.Accepted("POST", StrCat(kTransfers, kGroup, "/rows"),
               StrCat("{'kind':'", kind, "'", rest, "}"));
    u.AwaitHistory("/shop/rows", "transferred", "volume " + kind, 3min);
    for (const App& app : {db, archiver}) u.AwaitRunning(app);
  };
  const int only = u.Draw(0, 4);  // 0 is for the backup, and 1 for the restore.
  const auto require_rows = [&] {
    u.Require(
        u.AnyTask(db).Read() == "old" &&
            u.AnyTask(archiver).Read("wal") == (only < 2 ? "new" : "old") &&
            u.AnyTask(archiver).Read() == "new",
        "a restore sets back exactly the volumes that belong together");
    u.Checkpoint();
  };
  write("old");
  transfer("backup",
           StrCat(",'settings':{'repository':'s3:b','passwordFile':'/key'",
                  only == 0 ? ",'only':true}" : "}"));
  write("new");
  transfer("restore",
           StrCat(",'backup':'latest'", only == 1 ? ",'only':true" : ""));
  require_rows();
  const sim::AgentNode& source = *u.AnyTask(db).agent;
  transfer("move", "");
  u.Require(
      u.tasks.CountOn(db, source) + u.tasks.CountOn(archiver, source) == 0,
      "apps that share a volume move together");
  require_rows();
}

}  // namespace

std::vector<Operation> TransferOperations() {
  return {{"move", MoveAndRevert},
          {"interrupted-move", InterruptAMove},
          {"failing-copy", FailOnTheNewCopy},
          {"backups", BackUpAndRestore},

          {"several-transfers", TransferSeveralInstances},

          {"restore-elsewhere", RestoreALostHost},
          {"backup-schedule", ScheduleBackups},

          {"full-host", StopOnAFullHost},
          {"volume-chain", TransferAChain}};
}

}  // namespace quorate::scenarios::engine
