// Compose projects and their services.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/substitute.h"
#include "core/base/json/copy.h"
#include "core/protocol/volumes/archive.h"
#include "scenarios/marathon/engine/user.h"
#include "sim/world/script.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

constexpr char kProject[] = "/v2/quorate/projects/shop";
constexpr char kProjectRollback[] = "/v2/quorate/rollback/shop";
constexpr char kRemoveOrphans[] = ",'removeOrphans':true";

json::Value ShownProject(User& u) {
  return u.Get(kProject)["projects"][size_t{0}];
}

// A rollback returns to the numbers that ran, whether a file or a command chose
// them.
void RollBackAScaledProject(User& u) {
  std::vector<App> ran = {App("web").Service(), App("cache").Service()};
  u.AwaitEnd(u.PutProject(ran));
  for (App& service : ran) {
    service.instances = u.Draw(1, 2);
    u.Deploy(service);
  }
  if (u.Toss()) u.AwaitEnd(u.Submit("POST", StrCat(kProject, "::stop")));
  u.Checkpoint();
  App next = App("web", 3).Service();
  next.release = u.Draw(1, 2);
  const std::string deployment = u.PutProject({next}, kRemoveOrphans);
  u.Disturb();
  u.AwaitEnd(deployment);
  u.RequireDeployed(next);
  u.Checkpoint();
  u.AwaitEnd(u.Submit("POST", kProjectRollback));
  for (const App& service : ran) u.RequireDeployed(service);
}

void KeepUploads(User& u) {
  const std::string files = "/v2/quorate/files/shop/web";
  const auto upload = [&](const std::string& data) {
    const std::string archive = volumes::EncodeArchive({{"", {.data = data}}});
    return TextOf(u.Accepted("POST", files, archive).body["digest"]);
  };
  const auto is_kept = [&](const std::string& digest) {
    return u.Ask("GET", StrCat(files, "/", digest)).status == 200;
  };
  App web("web");
  if (u.Toss()) web.Service();
  const int releases = u.Toss() ? 2 : 12;
  // The first file needs several messages to reach its agent.
  const auto content = [](int release) {
    return StrCat(release, std::string(release == 1 ? 300'000 : 0, 'x'));
  };
  std::vector<std::string> digests;
  for (int release = 1; release <= releases; ++release) {
    web.release = release;
    web.volumes = {
        absl::Substitute("{'containerPath':'$0data/rows','mode':'RO',"
                         "'external':{'provider':'files','name':'$1'}}",
                         web.image.empty() ? "" : "/",
                         digests.emplace_back(upload(content(release))))};
    u.Deploy(web);
    u.Require(u.AnyTask(web).Read() == content(release), "a task has its file");
  }
  u.Require(
      web.image.empty() || std::ssize(ShownProject(u)["versions"].items()) ==
                               std::min(releases, 10),
      "a project keeps ten versions");
  const std::string unused = upload("unused");
  u.Checkpoint();
  u.world.RunFor(21min);
  u.Require(!is_kept(unused) && is_kept(digests.front()) == (releases == 2) &&
                is_kept(digests[releases - 2]),
            "exactly the files of the kept versions stay");
  u.AwaitEnd(u.Submit("POST", "/v2/quorate/rollback" + web.id));
  u.Require(u.AnyTask(web).Read() == content(releases - 1),
            "a rollback restores the file");
}

// A new instance is ready when it listens where the old one does.
void AwaitPorts(User& u) {
  App web = App("web").Service();
  u.Deploy(web, kVerify);
  const Task& old = u.AnyTask(web);
  old.sockets().listening = {80, 81};
  ++web.release;
  u.tasks.on_change = [&] {
    for (const Task* task : u.tasks.Running(web, 2))
      task->sockets().listening.clear();
  };
  const std::string deployment = u.Put(web, kVerify);
  u.AwaitShown(web, {"not yet listening on port 80"});
  u.Unbound();
  if (u.Toss()) u.RestartMarathon();
  u.RequireQuiet(20s, "an old instance runs until the new one listens");
  const int ports = u.Draw(0, 2);
  if (ports == 0) {
    u.AwaitRollback(deployment, "does not listen on port 80");
    return u.Require(old.runs(), "the instance that listens is kept");
  }
  const io::Instant since = u.world.now();
  u.AnyTask(web, 2).sockets().listening = {80};
  if (ports == 2) u.AnyTask(web, 2).sockets().listening.push_back(81);
  u.AwaitEnd(deployment);
  u.RequireBetween(u.world.now() - since, ports == 2 ? 0s : 30s,
                   ports == 2 ? 10s : 45s, "a further port is awaited briefly");
  if (ports == 1) u.AwaitHistory(web.id, "check-failed", "port 81");
  u.RequireDeployed(web);
}

void AwaitConnections(User& u) {
  App web = App("web").Service().Set("taskKillGracePeriodSeconds", "30");
  const bool has_drain_time = u.Draw(0, 2) == 0;
  if (has_drain_time) web.Label("QUORATE_DRAIN_SECONDS", 12);
  u.Deploy(web);
  const Task& old = u.AnyTask(web);
  old.sockets().connections = 1;
  ++web.release;
  const std::string deployment = u.Put(web);
  u.AwaitShown(web, {"1 instance is stopping"});
  const io::Instant since = u.world.now();
  const io::Duration lasts = u.OneOf({5s, 20s, 60s});
  u.world.RunUntil([&] { return !old.runs(); }, lasts);
  old.sockets().connections = 0;
  u.AwaitEnd(deployment);
  const io::Duration wanted =
      has_drain_time ? 12s : std::min<io::Duration>(lasts, 30s);
  u.RequireBetween(old.ended.value_or(since) - since, wanted - 1s, wanted + 2s,
                   "a stop waits for connections, or for the drain time");
}

void RestartInPlace(User& u) {
  App web = App("web", u.Draw(1, 2)).Service();
  u.Deploy(web.HealthCheck(u.OneOf({Check::kNone, Check::kHttp})), kVerify);
  const std::string id = u.AnyTask(web).id;
  const auto crash = [&] {
    for (const Task* task : u.tasks.Running(web)) {
      if (task->id == id) u.tasks.Crash(*task);
    }
    u.world.RunFor(3s);
  };
  const int crashes = u.Draw(1, 2);
  for (int i = 1; i <= crashes; ++i) {
    crash();
    u.AwaitRunning(web);
    u.Require(
        ItemWith(u.Get("/v2/tasks")["tasks"], {id})["restarts"].AsInt() == i,
        "a service's process is restarted in its task");
    u.AwaitHistory(web.id, "failed", "the agent restarts it");
    u.AwaitShown(web, {"'taskId':'" + id});
    u.Checkpoint();
  }
  const size_t changes = u.tasks.changes();
  u.Deploy(web.Label("QUORATE_MAX_FAILURES", 1), kVerify);
  u.Require(u.tasks.changes() == changes, "a new policy replaces no instance");
  u.Checkpoint();
  crash();
  u.AwaitShown(web, {"'status':'Failed'", "Suspended after"});
}

// The containers of a service return to the hosts that have their files.
void ReturnHome(User& u) {
  App web = App("web", 2).Service();
  // With this parameter, a restart starts each successor first.
  if (u.Toss()) {
    web.Strategy(1, 0).docker_fields =
        ",'parameters':[{'key':'read-only','value':'true'}]";
  }
  const auto hosts = [&] {
    std::multiset<std::string> all;
    for (const Task* task : u.tasks.Running(web)) all.insert(task->agent->ip());
    return all;
  };
  sim::AgentNode& late = u.AnyAgent();
  u.TellMaster("DEACTIVATE_AGENT", late);
  u.AwaitEnd(u.PutProject({web}));
  u.TellMaster("REACTIVATE_AGENT", late);
  const std::multiset<std::string> homes = hosts();
  u.Deploy(App("filler").Set("cpus", "2").PinTo(u.AnyTask(web).agent->ip()));
  for (const bool stops : {u.Toss(), u.Toss()}) {
    if (stops) u.AwaitEnd(u.Submit("POST", StrCat(kProject, "::stop")));
    u.Checkpoint();
    u.AwaitEnd(
        u.Submit("POST", StrCat(kProject, stops ? "::start" : "::restart")));
    u.Require(hosts() == homes, "a service returns to its hosts");
  }
}

// A service may crash at its first start, while its database is not up.
void StartAProject(User& u) {
  const App db = App("db").Service();
  App web = App("web").Service();
  web.script = StrCat("sleep 2; test -e /up && ", kForever);
  const io::Instant since = u.world.now();
  const std::string deployment = u.PutProject({db, web});
  u.AwaitHistory(web.id, "failed", "the agent restarts it", 20s);
  u.Disturb();
  u.world.RunFor(u.Draw(5, 40) * 1s);
  u.Require(u.IsRunning(deployment), "a first start waits for its services");
  const bool recovers = u.Draw(0, 2) > 0;
  if (!recovers) {
    const json::Value outcome = u.AwaitEnd(deployment, "failed", 7min);
    u.RequireBetween(u.world.now() - since, 5min, 6min, "it has five minutes");
    u.Require(Mentions(outcome, {"has not settled", "stay deployed"}),
              "a failed first start says what it leaves");
    u.RequireDeployed(db);
  }
  for (sim::AgentNode* agent : u.agents())
    sim::AppendToFile(agent->files(), "/up", "");
  if (recovers) u.AwaitEnd(deployment);
  u.world.RunFor(70s);
  for (const App& service : {db, web}) u.RequireDeployed(service);
  std::set<std::string> hosts;
  for (const Task& task : u.tasks.all()) hosts.insert(task.agent->ip());
  u.Require(hosts.size() == 2, "the services of a project are spread");
}

void LeaseAOneOff(User& u) {
  const App kept = App("web").Service();
  const App shell = App("shell").Service().Label("QUORATE_ONE_OFF", "true");
  u.Deploy(kept);
  u.Deploy(shell);
  u.Refused("no one-off app", "POST", "/v2/quorate/leases" + kept.id);
  for (int i = u.Draw(0, 2); i > 0; --i) {
    u.RequireQuiet(50s, "a one-off app runs while it has a lease");
    u.Accepted("POST", "/v2/quorate/leases" + shell.id);
  }
  if (u.Toss()) u.RestartMarathon();
  u.RequireQuiet(55s, "a lease lasts a minute");
  u.Await([&] { return u.Summary(shell).is_null(); }, 15s, "a lease expires");
  u.Require(u.tasks.Count(shell) == 0, "an expired one-off app is stopped");
  u.RequireDeployed(kept);
}

json::Value LookUp(User& u, const char* kind, const App& app, int number) {
  json::Value result;
  u.Await(
      [&] {
        result =
            u.Accepted("POST",
                       StrCat("/v2/quorate/", kind, kGroup, "?lookup=", number),
                       StrCat("{'services':[", app.ToJson(), "]}"))
                .body["results"][size_t{0}];
        return result["state"].AsString() != "pending";
      },
      30s, "a lookup ends");
  return result;
}

void LookUpImages(User& u) {
  App web = App("web").Service();
  if (u.Toss()) u.Deploy(web);
  web.image = StrCat(kImage, 2);
  if (u.Toss()) u.Silence(*u.agents()[u.Draw(0, 1)], /*power_off=*/false);
  const auto look_up = [&](int number, const Texts& texts) {
    const json::Value result = LookUp(u, "images", web, number);
    u.Require(Mentions(result, texts),
              "a lookup is right: " + json::ToText(result));
  };
  u.remote.images[web.image].volumes = {"/rows"};
  look_up(1, {"'found'", "sha256:", "/rows"});
  web.image = StrCat(kImage, "missing");
  look_up(2, {"'refused'", "on 10."});
  web.image = StrCat(kImage, "foreign");
  u.remote.images[web.image].architecture = "arm64";
  look_up(3, {"'foreign'"});
  u.Heal();
  u.world.RunFor(20s);
}

void MoveATag(User& u) {
  App app("web", u.Draw(1, 2));
  app.image = StrCat(kImage, 1);
  app.docker_fields = ",'forcePullImage':true";
  const auto layers = [&] {
    u.world.RunFor(10s);
    std::set<std::string> all;
    for (const auto& [bundle, each] : u.remote.mounts)
      all.insert(each.begin(), each.end());
    return all;
  };
  u.Deploy(app.Strategy(0, 0));
  const std::set<std::string> first = layers();
  const std::string statuses = json::ToText(u.AskMaster("GET", "/tasks"));
  const size_t digest = statuses.find("sha256:");
  const bool keeps_digest = digest != statuses.npos && u.Draw(0, 2) > 0;
  if (keeps_digest) {
    constexpr size_t kDigestBytes = 71;
    u.remote
        .images["registry.test/app@" + statuses.substr(digest, kDigestBytes)] =
        u.remote.images[app.image];
  }
  u.remote.images[app.image].layers = {"moved"};
  App next = App(app).ReadinessCheck();
  next.starts_ready = false;
  const std::string deployment = u.Put(next);
  u.AwaitShown(app, {"not yet ready"});
  u.Require(layers() != first, "an upgrade follows a tag");
  u.Checkpoint();
  u.AwaitEnd(u.Submit("DELETE", "/v2/deployments/" + deployment));
  u.RequireDeployed(app);
  u.Require(!keeps_digest || layers() == first,
            "a rollback returns to the image that ran");
}

void LookUpHostPaths(User& u) {
  App web = App("web").Service();
  web.volumes = {"{'containerPath':'/a','hostPath':'/srv/a','mode':'RW'}",
                 "{'containerPath':'/b','hostPath':'/srv/b','mode':'RW'}"};
  const auto fill = [&](sim::AgentNode& agent, const std::string& path) {
    u.Require(agent.files().MakeDirectories(path + "/rows", {}).ok(),
              "a directory can be made");
  };
  const auto look_up = [&](int number, const Texts& texts) {
    const json::Value result = LookUp(u, "host-paths", web, number);
    u.Require(Mentions(result, texts),
              "a lookup is right: " + json::ToText(result));
  };
  look_up(1, {"'agentIds':[]"});
  sim::AgentNode& holder = u.AnyAgent();
  sim::AgentNode& other = u.AgentOtherThan(holder);
  fill(holder, "/srv/a");
  look_up(2, {StrCat("'agentIds':['", holder.id(), "']")});
  if (u.Toss()) {
    fill(other, "/srv/b");
    look_up(3, {"'refused'", "lacks another of the paths"});
  } else {
    u.Silence(other, /*power_off=*/false);
    look_up(3, {"'refused'", other.ip(), "does not answer"});
    u.Heal();
  }
  fill(holder, "/srv/b");
  look_up(4, {StrCat("'agentIds':['", holder.id(), "']")});
  web.PinTo(u.AgentOtherThan(holder).ip());
  look_up(5, {"'agentIds':[]"});
}

// The instances of a first start are replaced until its deadline, which may be
// earlier or later than the default.
void StartWithinADeadline(User& u) {
  App web = App("web").Service().HealthCheck(Check::kHttp, 20);
  web.starts_healthy = false;
  const int seconds = u.OneOf({120, 420, 480});
  web.Label("QUORATE_DEPLOY_DEADLINE_SECONDS", seconds);
  const io::Instant deadline = u.world.now() + seconds * 1s;
  const std::string deployment = u.PutProject({web});
  u.Disturb();
  u.world.RunFor(deadline - 20s - u.world.now());
  u.Require(u.IsRunning(deployment) && u.tasks.Started(web).size() > 1,
            "a first start is tried again until its deadline");
  const bool recovers = u.Toss();
  if (!recovers) {
    u.Require(Mentions(u.AwaitEnd(deployment, "failed", 25s),
                       {StrCat("within ", seconds, " s")}),
              "a first start fails at its deadline");
  }
  u.tasks.on_change = [&] {
    for (Task* task : u.tasks.Running(web)) task->healthy = true;
  };
  u.tasks.on_change();
  if (recovers) u.AwaitEnd(deployment);
  u.AwaitRunning(web);
  u.Unbound();
}

// A rollback removes the apps that are new, except those that have data.
void FailBesideNewData(User& u) {
  const bool is_project = u.Draw(0, 3) > 0;
  std::vector<App> apps = {App("web"), App("cache"), App("db")};
  if (is_project) {
    for (App& app : apps) app.Service();
  }
  const App web = apps[0];
  const App& cache = apps[1];
  const App& db =
      is_project ? apps[2].NamedVolume("rows") : apps[2].PersistentVolume();
  u.AwaitEnd(is_project ? u.PutProject({web}) : u.PutGroup({web}));
  apps[0].script = "sleep 3; exit 1";
  const std::string deployment =
      is_project ? u.PutProject(apps) : u.PutGroup(apps, kVerify);
  u.AwaitRollback(deployment, db.id);
  u.AwaitRunning(db);
  for (const App& app : {web, db}) u.RequireDeployed(app);
  u.Require(u.tasks.Started(db).size() == 1 && u.tasks.Count(cache) == 0,
            "a rollback spares exactly the new apps that have data");
}

// Services with one instance avoid each other, but not the other modes.
void SpreadAProject(User& u) {
  App shipper = App("shipper").Service().Label("QUORATE_MODE", "every-agent");
  shipper.Set("constraints", StrCat("[['rack','IS','r", u.Draw(0, 1), "']]"));
  u.AwaitEnd(u.Put(shipper));
  std::set<std::string> hosts;
  for (int i = 1; i <= u.agent_count(); ++i) {
    const App service = App(StrCat("web", i)).Service();
    u.Deploy(service);
    u.Require(hosts.insert(u.AnyTask(service).agent->ip()).second,
              "each single service gets a host of its own");
    u.Checkpoint();
  }
}

}  // namespace

std::vector<Operation> ServiceOperations() {
  return {{"scaled-project", RollBackAScaledProject},
          {"uploads", KeepUploads},
          {"ports", AwaitPorts},
          {"connections", AwaitConnections},
          {"restarts-in-place", RestartInPlace},
          {"homes", ReturnHome},
          {"first-start", StartAProject},
          {"one-offs", LeaseAOneOff},
          {"image-lookups", LookUpImages},
          {"moved-tag", MoveATag},
          {"path-lookups", LookUpHostPaths},
          {"first-deadline", StartWithinADeadline},
          {"new-data", FailBesideNewData},
          {"spread-project", SpreadAProject}};
}

}  // namespace quorate::scenarios::engine
