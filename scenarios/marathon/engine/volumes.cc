// Volumes whose host changes its id or its cluster, and those that apps share.

#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "scenarios/marathon/engine/database.h"
#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;
using Kind = Database::Kind;

constexpr char kNamedRows[] = "/v2/quorate/named-volumes/shop/rows";

void AwaitListed(User& u, const Database& db, size_t count, const Texts& texts,
                 io::Duration within = 20s) {
  u.Await(
      [&] {
        const json::Value all = db.Listed();
        return all.items().size() == count && Mentions(all, texts);
      },
      within,
      StrCat(count, " volumes are listed, with ", absl::StrJoin(texts, " + ")));
}

// An instance waits for its volumes, and says so.
void LoseAVolumesHost(User& u) {
  Database db(u,
              u.OneOf({Kind::kPersistent, Kind::kPersistentPod, Kind::kNamed}));
  const Task& task = u.AnyTask(db.app);
  sim::AgentNode& host = task.agent();
  const std::string id = host.id();
  u.Silence(host, /*power_off=*/true);
  u.world.RunFor(100s);
  AwaitListed(u, db, 1, {"'unreachable'", "hostSilent"});
  const std::string place = (db.is_named() ? "is on " : "are on ") + host.ip();
  const int event = u.Draw(0, 2);
  if (event == 1) {
    u.TellMaster("MARK_AGENT_GONE", host);
    u.AwaitHistory("host:" + host.ip(), "lost", "removed");
    u.AwaitShown(db.app, {place, db.is_named() ? "" : "marked as gone"}, 40s);
  } else if (event == 2 && !db.app.is_pod) {
    u.Accepted("DELETE", db.app.Path() + "/tasks");
    u.AwaitShown(db.app, {place, db.is_named() ? "does not answer"
                                               : "start agent " + id});
  }
  u.RequireQuiet(30s, "no instance starts without its volumes");
  if (u.Toss()) u.RestartMarathon();
  event == 1 || u.Toss() ? u.ReturnWithNewId(host) : u.Heal();
  u.Await([&] { return u.Count(db.app) == 1; }, 3min,
          "an instance returns with its volumes");
  db.Verify();
  AwaitListed(u, db, 1, {"'in-use'", host.id()});
}

// The two halves of a move to another cluster.
void DetachAndAdopt(User& u) {
  Database db(u, Kind::kPersistent);
  sim::AgentNode& host = db.Host();
  const std::string id = u.AnyTask(db.app).instance_id();
  const std::string detach = "/v2/quorate/detach/" + id;
  const std::string adopt = "/v2/quorate/reservations/" + id;
  const std::string resources =
      json::ToText(ItemWith(u.AskMaster("GET", "/slaves")["slaves"],
                            {id})["reserved_resources_full"]["shop"]);
  const auto adoption = [&](const std::string& agent_id,
                            const std::string& all) {
    return StrCat("{'host':'", host.ip(), "','slaveId':'", agent_id,
                  "','resources':", all, "}");
  };
  u.Refused("has a task", "POST", detach);
  App stopped = db.app;
  stopped.instances = 0;
  u.Deploy(stopped);
  u.TellMaster("DEACTIVATE_AGENT", host);
  u.Accepted("POST", detach);
  if (u.Toss()) {
    u.AwaitEnd(u.Submit("DELETE", db.app.Path()));
    AwaitListed(u, db, 0, {});
    u.Refused("import it first", "PUT", adopt, adoption("", resources));
    App larger = stopped;
    u.Deploy(u.Toss() ? larger.Set("mem", "32") : larger.PersistentVolume(16));
    u.Refused("do not fit", "PUT", adopt, adoption("", resources));
    u.AwaitEnd(u.Submit("DELETE", db.app.Path()));
    u.Deploy(stopped);
  }
  u.Refused("not reserved for its role", "PUT", adopt, adoption("", "[]"));
  u.Accepted("PUT", adopt, adoption("", resources));
  u.Put(db.app);
  u.AwaitShown(db.app,
               {"are on " + host.ip(), "has not moved to this cluster"});
  u.Checkpoint();
  u.RequireQuiet(15s, "an adopted instance waits for its agent");
  u.Accepted("PUT", adopt, adoption(host.id(), resources));
  u.Require(db.Listed()[size_t{0}]["agentId"].AsString() == host.id(),
            "a second adoption names the agent");
  u.TellMaster("REACTIVATE_AGENT", host);
  db.Verify();
}

// Apps that share volumes go to one agent, which has room for all of them.
void ShareVolumes(User& u) {
  sim::AgentNode& host = u.AnyAgent();
  const App writer = App("writer").NamedVolume("rows");
  App reader = App("reader").NamedVolume("rows").NamedVolume("wal", "wal");
  const bool exists = u.Toss();
  if (exists) {
    u.Accepted("POST", StrCat(kNamedRows, "?agentId=", host.id()));
  } else {
    reader.DependOn(writer).PinTo(host.ip());
  }
  u.AwaitEnd(u.PutGroup({writer, reader}));
  u.Require(u.CountOn(writer, host) + u.CountOn(reader, host) == 2,
            "the users of a volume run beside it");
  u.Checkpoint();
  sim::AgentNode& other = u.AgentOtherThan(host);
  u.Accepted("POST",
             "/v2/quorate/named-volumes/shop/far?agentId=" + other.id());
  u.world.RunFor(6s);
  u.AwaitEnd(u.Submit("DELETE", reader.Path()));
  const App torn = App("torn").NamedVolume("wal").NamedVolume("far", "far");
  u.Put(torn);
  u.AwaitShown(torn, {"bring them together", host.ip(), other.ip()});
  u.Checkpoint();
  u.Accepted("POST", "/v2/quorate/transfers/shop/far",
             StrCat("{'kind':'move','to':'", host.ip(), "'}"));
  u.AwaitRunning(torn, 1min);
  u.world.RunFor(10s);
}

// Two apps share the middle one of three volumes. A backup has the volumes of
// its own volume's users, and a move takes all three.
void TransferAChain(User& u) {
  const App db = App("db").NamedVolume("rows").NamedVolume("wal", "wal");
  const App archiver =
      App("archiver").NamedVolume("wal", "wal").NamedVolume("logs");
  u.AwaitEnd(u.PutGroup({db, archiver}));
  const auto write = [&](const std::string& row) {
    WriteRows(u, u.AnyTask(db), row);
    WriteRows(u, u.AnyTask(db), row, "wal");
    WriteRows(u, u.AnyTask(archiver), row);
  };
  const auto transfer = [&](const std::string& kind, const std::string& rest) {
    u.world.RunFor(6s);
    u.Accepted("POST", "/v2/quorate/transfers/shop/rows",
               StrCat("{'kind':'", kind, "'", rest, "}"));
    u.AwaitHistory("/shop/rows", "transferred", "volume " + kind, 3min);
    for (const App& app : {db, archiver}) u.AwaitRunning(app);
  };
  const int only = u.Draw(0, 4);  // 0 is for the backup, and 1 for the restore.
  const auto require_rows = [&] {
    u.Require(ReadRows(u, u.AnyTask(db)) == "old" &&
                  ReadRows(u, u.AnyTask(archiver), "wal") ==
                      (only < 2 ? "new" : "old") &&
                  ReadRows(u, u.AnyTask(archiver)) == "new",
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
  const sim::AgentNode& source = u.AnyTask(db).agent();
  transfer("move", "");
  u.Require(u.CountOn(db, source) + u.CountOn(archiver, source) == 0,
            "apps that share a volume move together");
  require_rows();
}

}  // namespace

std::vector<Operation> VolumeOperations() {
  return {{"lost-volume", LoseAVolumesHost},
          {"adoption", DetachAndAdopt},
          {"shared-volumes", ShareVolumes},
          {"volume-chain", TransferAChain}};
}

}  // namespace quorate::scenarios::engine
