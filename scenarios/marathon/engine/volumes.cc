// Persistent and named volumes, through the changes of their apps and hosts.

#include <algorithm>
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

Kind AnyPersistentKind(User& u) {
  return u.OneOf({Kind::kPersistent, Kind::kPersistent, Kind::kPersistentPod});
}

void AwaitReserved(User& u, const char* resource, double amount) {
  u.Await([&] { return Reserved(u, resource) == amount; }, 30s,
          StrCat("the agents reserve ", amount, " of ", resource));
}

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

void Resize(User& u, Database& db) {
  const int mem = u.OneOf({16, 32, 64});
  const int disk = 8 * static_cast<int>(u.tasks.changes());
  db.app.Set("mem", StrCat(mem)).PersistentVolume(disk);
  const std::string deployment = u.Put(db.app, kVerify);
  u.Disturb();
  u.AwaitEnd(deployment);
  if (db.app.is_pod) return;
  AwaitReserved(u, "mem", mem * db.app.instances);
  AwaitReserved(u, "disk", disk * db.app.instances);
}

void Wipe(User& u, Database& db) {
  const Task& task = u.AnyTask(db.app);
  db.rows.erase(task.Read());
  db.rows.insert("");
  u.Accepted("DELETE",
             StrCat(db.app.Path(),
                    db.app.is_pod ? "::instances/" + task.instance_id()
                                  : "/tasks/" + task.id,
                    "?wipe=true"));
  u.Await([&] { return !task.runs(); }, 10s, "a wiped instance ends");
}

void ChangeAResident(User& u) {
  Database db(u, AnyPersistentKind(u), 2);
  for (int round = 0; round < 3; ++round) {
    App other = db.app;
    switch (u.Draw(0, 4)) {
      case 0:
        Resize(u, db);
        break;
      case 1:
        Wipe(u, db);
        break;
      case 2:
        other.instances = u.Draw(0, 1);
        u.Deploy(other);
        AwaitListed(u, db, 2, {"'idle'"});
        u.Checkpoint();
        u.Deploy(db.app);
        break;
      case 3:
        u.AwaitRollback(u.Put(other.Set("mem", "5000"), kVerify),
                        "has no room");
        break;
      default:
        u.Refused("lose its persistent volumes", "PUT", other.Path(),
                  other.is_pod ? App(other).PersistentVolume(0).ToJson()
                               : other.Set("role", "'*'").ToJson());
        u.tasks.Crash(u.AnyTask(db.app));
        u.world.RunFor(1s);
    }
    db.Verify();
    AwaitListed(u, db, 2, {"'in-use'"});
    u.Checkpoint();
  }
}

// The volumes are kept, and nothing else, until they are purged or expire.
void DeleteAResident(User& u) {
  const Kind kind = AnyPersistentKind(u);
  Database db(u, kind, u.Draw(1, 2));
  const std::string path = "/v2/quorate/volumes" + db.app.id;
  u.Refused("still has its volumes", "DELETE", path);
  for (const int ending : {u.Draw(0, 1), u.Draw(2, 3)}) {
    const sim::AgentNode& host = db.Host();
    u.AwaitEnd(u.Submit("DELETE", db.app.Path()));
    const io::Instant since = u.world.now();
    AwaitListed(u, db, db.app.instances, {"'kept'", "expiresAt"});
    AwaitReserved(u, "mem", 0);
    AwaitReserved(u, "disk", 8 * db.app.instances);
    const App greedy = App("greedy").Set("cpus", "5");
    u.Put(greedy);
    u.AwaitShown(greedy, {"InsufficientCpus"});
    u.Require(!Mentions(u.Summary(greedy), {"keeps the volumes"}),
              "a kept volume is blamed only for a lack of disk space");
    u.AwaitEnd(u.Submit("DELETE", greedy.Path() + kForce));
    if (ending == 2) {
      App big = App("big").Set("disk", "4090").PinTo(host.ip());
      const bool is_same_team = u.Toss();
      u.Put(big.Set("role", is_same_team ? "'shop'" : "'*'"));
      u.AwaitShown(big,
                   {is_same_team ? "keeps the volumes of the deleted /shop/db"
                                 : "keeps the volumes of a deleted app;"});
      u.Accepted("DELETE", path);
      u.AwaitRunning(big, 1min);
    }
    if (ending != 3 || u.Toss()) u.Checkpoint();
    if (ending == 0) u.AwaitEnd(u.Submit("POST", path + "::restore"));
    if (ending == 1) u.Deploy(db.app);
    if (ending <= 1) {
      u.world.RunFor(u.Toss() ? kVolumeRetention + 10s : 0s);
      db.Verify();
      continue;
    }
    AwaitListed(u, db, 0, {}, 2 * kVolumeRetention);
    u.Require(ending == 2 || u.world.now() - since >= kVolumeRetention - 2s,
              "a volume is kept for --volume_retention_seconds");
    AwaitReserved(u, "disk", 0);
  }
  u.Await(
      [&] {
        return u.Get("/v2/quorate/reservations")["reservations"]
            .items()
            .empty();
      },
      10min, "the records of destroyed volumes are forgotten");
}

// An instance waits for its volumes, and says so.
void LoseAVolumesHost(User& u) {
  Database db(u,
              u.OneOf({Kind::kPersistent, Kind::kPersistentPod, Kind::kNamed}));
  const Task& task = u.AnyTask(db.app);
  sim::AgentNode& host = *task.agent;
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
  u.Await([&] { return u.tasks.Count(db.app) == 1; }, 3min,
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

void DeleteANamedVolume(User& u) {
  Database db(u, Kind::kNamed);
  u.Bound(db.app, 0, 1);
  ++db.app.release;
  u.Deploy(db.app, kVerify);
  db.Verify();
  u.AwaitRollback(u.Put(App(db.app).Set("mem", "5000"), kVerify),
                  "has no room");
  u.Require(u.tasks.Started(db.app).size() == 2,
            "a size that cannot fit stops nothing");
  u.Refused("A task is using", "DELETE", StrCat(kNamedRows, kForce));
  for (const int ending : {0, u.Draw(1, 2)}) {
    u.AwaitEnd(u.Submit("DELETE", db.app.Path()));
    AwaitListed(u, db, 1, {"'idle'"});
    u.Accepted("DELETE", StrCat(kNamedRows, ending == 1 ? "" : "?keep=true"));
    const io::Instant since = u.world.now();
    if (ending != 1) AwaitListed(u, db, 1, {"'deleted'", "expiresAt"});
    u.Checkpoint();
    if (ending == 0) {
      u.Accepted("POST", StrCat(kNamedRows, "::restore"));
    } else {
      AwaitListed(u, db, 0, {}, 2 * kVolumeRetention);
      u.Require(ending == 1 || u.world.now() - since >= kVolumeRetention,
                "a deleted volume is kept for --volume_retention_seconds");
      db.rows = {""};
    }
    u.Deploy(db.app);
    db.Verify();
  }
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
  u.Require(u.tasks.CountOn(writer, host) + u.tasks.CountOn(reader, host) == 2,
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

void OperateReplicas(User& u) {
  Database db(u, Kind::kReplicas, 3);
  const std::string replace =
      StrCat("/v2/quorate/replicas", db.app.id, "::replace");
  for (const sim::AgentNode* agent : u.agents())
    u.Require(u.tasks.CountOn(db.app, *agent) <= 1, "replicas share no host");
  u.Bound(db.app, 2, 3);
  ++db.app.release;
  const std::string upgrade = u.Put(db.app, kVerify);
  u.Disturb();
  u.AwaitEnd(upgrade);
  db.Verify();
  Task& sick = u.TaskAt(db.app, u.Draw(1, 2));
  sick.SetHealthy(false);
  u.AwaitShown(db.app, {"'unhealthy':1"});
  u.Refused("is needed", "POST", replace + "?index=3");
  u.Checkpoint();
  db.rows.erase(sick.Read());
  db.rows.insert("");
  u.Accepted("POST", StrCat(replace, "?index=", sick.index()));
  u.Await([&] { return !sick.runs(); }, 20s, "a replaced replica ends");
  db.Verify();
  u.Unbound();
  App other = db.app;
  other.instances = u.Toss() ? 1 : u.agent_count() + 1;
  const std::string scaling = u.Put(other);
  if (other.instances == 1) u.AwaitEnd(scaling);
  if (other.instances > 1)
    u.AwaitShown(other, {"needs a host without the volume"}, 40s);
  u.Deploy(db.app, kForce);
  db.Verify();
}

// An upgrade stops at the first replica that does not become healthy, but waits
// for one that has been healthy, and may be catching up.
void FailAReplica(User& u) {
  App db = App("db", 3).Service().Label("QUORATE_INDEXED", "true");
  db.NamedVolume("rows-{{.Task.Slot}}").HealthCheck(Check::kCommand);
  u.Deploy(db, kVerify);
  u.Bound(db, 2, 3);
  App bad = db;
  bad.release = 2;
  bad.starts_healthy = false;
  if (u.Draw(0, 2) == 0) {
    bad.starts_healthy = true;
    bad.script = StrCat("sleep 3; touch sick; sleep 20; rm sick; ", kForever);
    u.Deploy(bad, kVerify);
    return u.AwaitRunning(bad, 1min);
  }
  u.AwaitRollback(u.Put(bad, kVerify), "has not become healthy");
  u.RequireDeployed(db);
  u.Require(std::ranges::count(u.tasks.Started(db), 2, &Task::release) == 1,
            "only one replica gets a version that fails");
}

}  // namespace

std::vector<Operation> VolumeOperations() {
  return {{"residents", ChangeAResident},
          {"deleted-resident", DeleteAResident},
          {"lost-volume", LoseAVolumesHost},
          {"adoption", DetachAndAdopt},
          {"named-volume", DeleteANamedVolume},
          {"shared-volumes", ShareVolumes},
          {"replicas", OperateReplicas},
          {"failing-replica", FailAReplica}};
}

}  // namespace quorate::scenarios::engine
