// Deployments that fail, are ended, are held or are taken over, and the order
// of their steps.

#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

constexpr char kDeadline[] = "QUORATE_DEPLOY_DEADLINE_SECONDS";

App NextRelease(App app) {
  ++app.release;
  return app;
}

// A release that waits until the user sets `ready` in its tasks.
App Unready(const App& app) {
  App next = NextRelease(app).ReadinessCheck();
  next.starts_ready = false;
  return next;
}

void RequireKept(User& u, const TaskList& tasks) {
  u.Require(std::ranges::all_of(tasks, &Task::runs),
            "the instances that work are left alone");
}

// Returns what the deployment's outcome must say.
std::string Break(User& u, App& app) {
  switch (u.Draw(0, 4)) {
    case 0:
      app.script = "sleep 2; exit 1";
      return "TASK_FAILED";
    case 1:
      app.script = "sleep 2";
      return "right after its start";
    case 2:
      app.starts_healthy = false;
      app.HealthCheck(u.OneOf({Check::kCommand, Check::kHttp}));
      return "TASK_KILLED";
    case 3:
      app.image = StrCat(kImage, "missing");
      return "TASK_FAILED";
    default:
      app = Unready(app).Label(kDeadline, 30);
      return "not deployed within 30 s";
  }
}

// The upgrade of a group also changes a dependant, and omits a subgroup.
void FailAnUpgrade(User& u) {
  const App web("web", u.Draw(1, 3));
  const App front = App("front").DependOn(web);
  const App omitted("tools/old");
  u.AwaitEnd(u.PutGroup({web, front}));
  u.Deploy(omitted);
  TaskList working;
  for (const App& app : {web, front, omitted})
    std::ranges::copy(u.tasks.Running(app), std::back_inserter(working));
  for (const bool stops : {false, u.Toss()}) {
    App bad = NextRelease(web);
    const std::string cause = Break(u, bad);
    if (stops) bad.Label("QUORATE_DEPLOY_ON_FAILURE", "stop");
    const io::Instant since = u.world.now();
    const std::string deployment =
        u.PutGroup({bad, NextRelease(front)}, kVerify);
    if (bad.labels.contains(kDeadline)) u.Disturb();
    const json::Value outcome = u.AwaitEnd(deployment, "failed");
    if (bad.labels.contains(kDeadline))
      u.RequireBetween(u.world.now() - since, 30s, 50s, "a deadline counts");
    u.Require(Mentions(outcome, {web.id, cause}) &&
                  outcome["rollbackId"].is_null() == stops,
              "a failure names its cause and its rollback");
    u.Require(bad.labels.contains(kDeadline) ||
                  Mentions(outcome["taskId"], {"web.instance-"}),
              "a failure names the task whose output explains it");
    u.AwaitHistory(web.id, "not-deployed", cause);
    if (!stops) {
      u.AwaitEnd(TextOf(outcome["rollbackId"]));
      u.AwaitHistory(web.id, "rolled-back");
      for (const App& app : {web, front}) u.RequireDeployed(app);
    }
    u.world.RunFor(15s);
    RequireKept(u, working);
    u.RequireDeployed(omitted);
    u.Accepted("GET", StrCat("/v2/groups", kGroup, "/tools"));
    u.Checkpoint();
  }
}

void EndADeployment(User& u) {
  const App web("web", u.Draw(1, 2));
  const App omitted("tools/old");
  u.Deploy(web);
  u.Deploy(omitted);
  const std::string tools = StrCat("/v2/groups", kGroup, "/tools");
  u.AwaitEnd(u.Submit("PUT", tools, "{'dependencies':['/shop/web']}"));
  const TaskList working = u.tasks.Running(web);
  const std::string deployment = u.PutGroup({Unready(web)});
  u.AwaitShown(web, {"not yet ready", StrCat("'outdated':", web.instances)});
  u.AwaitShown(omitted, {"'status':'Stopping'", "at another step"});
  u.Refused(deployment, "PUT", web.Path(), web.ToJson());
  u.Refused(deployment, "DELETE",
            StrCat(web.Path(), "/tasks/", u.AnyTask(web, 1).id, "?scale=true"));
  u.Checkpoint();
  const std::string path = "/v2/deployments/" + deployment;
  const int way = u.Draw(0, 2);
  std::string rollback;
  if (way == 0) u.Accepted("DELETE", path + kForce);
  if (way == 1) rollback = u.Submit("DELETE", path);
  if (way == 2) rollback = u.Submit("POST", "/v2/quorate/rollback" + web.id);
  u.Disturb();
  u.Require(
      u.AwaitEnd(deployment, "cancelled")["rollbackId"].AsString() == rollback,
      "an outcome names its rollback");
  u.Refused("does not exist", "DELETE", path + (u.Toss() ? kForce : ""));
  if (way > 0) u.AwaitEnd(rollback);
  u.AwaitRunning(web, 1min);
  if (way > 0) u.RequireDeployed(web);
  RequireKept(u, working);
  u.RequireDeployed(omitted);
  u.Require(Mentions(u.Get(tools)["dependencies"], {web.id}),
            "an omitted group keeps its settings");
  if (way < 2) return;
  u.Await(
      [&] {
        return Mentions(u.Get("/v2/quorate/operations"),
                        {"'kind':'rollback'", "'state':'succeeded'", web.id});
      },
      5s, "a rollback is listed as an operation");
}

void LimitDeployments(User& u) {
  std::vector<App> stuck;
  for (int i = 0; i < kMaxDeployments; ++i)
    u.Put(stuck.emplace_back(Unready(App(StrCat("stuck", i)))));
  const App another("another");
  for (const App& app : stuck) u.AwaitShown(app, {"not yet ready"});
  u.Checkpoint();
  u.Refused("Max number", "PUT", another.Path(), another.ToJson());
  if (u.Toss()) {
    u.AnyTask(stuck.front()).ready = true;
    u.AwaitRunning(stuck.front());
  } else {
    stuck.front().starts_ready = true;
    u.Deploy(NextRelease(stuck.front()), kForce);
  }
  u.Deploy(another);
}

// Each app of a chain becomes healthy 5 s after its start.
void FollowDependencies(User& u) {
  std::vector<App> chain;
  const bool awaits_start = u.Toss();
  for (const char* name : {"b", "c", "a"}) {
    App app(name);
    app.starts_healthy = false;
    app.script = StrCat("sleep 5; rm sick; ", kForever);
    app.HealthCheck(Check::kCommand).Label("QUORATE_DRAIN_SECONDS", 2);
    if (!chain.empty()) app.DependOn(chain.back());
    if (chain.size() == 2 && awaits_start)
      app.Label("QUORATE_AWAIT_START", chain.back().id);
    chain.push_back(app);
  }
  for (int round = 0; round < 2; ++round) {
    const std::string deployment = u.PutGroup(chain);
    u.AwaitShown(chain[1], {"at another step"}, 2s);
    u.AwaitShown(chain[0], {"1 instance is not yet healthy"}, 2s);
    if (!awaits_start) u.Disturb();
    u.AwaitEnd(deployment);
    const auto gap = [&](int i) {
      const io::Instant earlier = u.AnyTask(chain[i - 1]).started;
      return u.AnyTask(chain[i]).started - earlier;
    };
    u.RequireBetween(gap(1), 5s, 1min, "an app waits for its dependency");
    u.RequireBetween(gap(2), awaits_start ? 1ms : 5s, awaits_start ? 4s : 1min,
                     "an app waits for a start or for health, as asked");
    for (App& app : chain) {
      u.RequireDeployed(app);
      ++app.release;
    }
  }
  const Task& base = u.AnyTask(chain[0]);
  const Task& dependant = u.AnyTask(chain[1]);
  u.AwaitEnd(u.Submit("DELETE", StrCat("/v2/groups", kGroup)));
  if (u.world.failure()) return;
  u.RequireBetween(*base.ended - *dependant.ended, 2s, 4s,
                   "an app is drained and stopped after its dependants");
}

void EndAHold(User& u, const App& stable, App next, std::string deployment) {
  const std::string promote = "/v2/quorate/promote" + next.id;
  switch (u.Draw(0, 5)) {
    case 0:
      u.tasks.Crash(u.AnyTask(next, next.release));
      u.AwaitRollback(deployment, "TASK_FAILED");
      return u.RequireDeployed(stable);
    case 1:
      u.AwaitEnd(u.Submit("DELETE", "/v2/deployments/" + deployment));
      return u.RequireDeployed(stable);
    case 2:
      ++next.release;
      next.script = "sleep 2; exit 1";
      u.AwaitRollback(u.Put(next, kForce), "TASK_FAILED");
      return u.RequireDeployed(stable);
    case 3:
      ++next.instances;
      deployment = u.Put(next, kForce);
      u.Await([&] { return u.tasks.Count(next, 1) == next.instances; }, 20s,
              "a forced scaling beside canaries adds old instances");
      u.AwaitShown(next, {"'status':'Canary'"});
      break;
    case 4:
      next.instances = 0;
      u.AwaitEnd(u.Put(next, kForce));
      next.release = stable.release;
      return u.RequireDeployed(next);
  }
  u.Accepted("POST", promote);
  u.Disturb();
  u.AwaitEnd(deployment);
  u.RequireDeployed(next);
  u.AwaitHistory(next.id, "requested", "promote");
}

void HoldCanaries(User& u) {
  App app("web", u.Draw(2, 3));
  const int canaries = u.Draw(1, 2);
  const bool is_timed = u.Draw(0, 3) == 0;
  app.Label("QUORATE_CANARY_INSTANCES", canaries).Label(kDeadline, 60);
  if (is_timed) app.Label("QUORATE_CANARY_PROMOTE_SECONDS", 20);
  u.Deploy(app);
  const std::string promote = "/v2/quorate/promote" + app.id;
  u.Refused("no canaries", "POST", promote);
  const App next = NextRelease(app);
  const std::string deployment = u.Put(next);
  u.Refused("not all available", "POST", promote);
  u.AwaitShown(app, {"'status':'Canary'", StrCat("held at ", canaries)});
  if (is_timed) {
    u.RequireQuiet(18s, "canaries are held for their time");
    u.AwaitEnd(deployment, "succeeded", 15s);
    return u.RequireDeployed(next);
  }
  const Task& old = u.AnyTask(app, 1);
  u.tasks.Crash(old);
  u.world.RunFor(15s);
  u.Checkpoint();
  u.RequireQuiet(1min, "a hold lasts, and pauses the deadline");
  u.Require(u.tasks.Count(app, 1) == app.instances &&
                u.tasks.Count(app, 2) == canaries && u.IsRunning(deployment),
            "an old instance beside canaries is replaced by an old one");
  EndAHold(u, app, next, deployment);
}

// The rest of a deployment waits for the change that has taken one app from it.
void ForceAChange(User& u) {
  const App db("db");
  const App web = App("web").DependOn(db).Label(kDeadline, 40);
  u.AwaitEnd(u.PutGroup({db, web}));
  const bool web_hangs = u.Draw(0, 2) == 0;
  const App next_web = web_hangs ? Unready(web) : NextRelease(web);
  const std::string first = u.PutGroup({Unready(db), next_web}, kVerify);
  u.AwaitShown(db, {"not yet ready"});
  App forced_db = Unready(db);
  std::string forced = first;
  for (int i = u.Draw(1, 2); i > 0; --i) {
    ++forced_db.release;
    const std::string former =
        std::exchange(forced, u.Put(forced_db, "?force=true&verify=true"));
    u.Require(Mentions(u.AwaitEnd(former, "cancelled"), {forced}),
              "a superseded deployment names its successor");
    u.AwaitShown(web, {"waits for deployment " + forced});
    u.world.RunFor(5s);
  }
  const std::string rest = TextOf(u.Summary(web)["deploymentId"]);
  u.Checkpoint();
  u.RequireQuiet(45s, "a dependant waits for the forced change");
  Task& task = u.AnyTask(db, forced_db.release);
  const int ending = u.Draw(0, 4);
  if (ending == 1 && !web_hangs) {
    u.Accepted("DELETE", StrCat("/v2/deployments/", forced, kForce));
    u.AwaitEnd(rest);
    u.RequireDeployed(next_web);
    return u.AwaitRunning(db);
  }
  if (ending == 0) {
    u.tasks.Crash(task);
    u.AwaitRollback(forced, "TASK_FAILED");
    u.AwaitRollback(rest, "took over");
    for (const App& app : {db, web}) u.RequireDeployed(app);
    return;
  }
  task.ready = true;
  u.AwaitEnd(forced);
  u.RequireDeployed(forced_db);
  const io::Instant since = u.world.now();
  if (!web_hangs) {
    u.AwaitEnd(rest);
    return u.RequireDeployed(next_web);
  }
  u.AwaitEnd(rest, "failed");
  u.RequireBetween(u.world.now() - since, 38s, 45s,
                   "a deadline begins when the awaited deployment ends");
  u.AwaitRunning(web);
  u.RequireDeployed(web);
}

// A forced scaling does not leave an upgrade half done.
void ScaleDuringAnUpgrade(User& u) {
  const App web("web", 2);
  u.Deploy(web);
  App next = Unready(web);
  u.Put(next, kVerify);
  u.AwaitShown(web, {"2 instances are not yet ready"});
  next.instances = u.OneOf({1, 3});
  const std::string deployment = u.Put(next, kForce);
  u.world.RunFor(10s);
  u.Checkpoint();
  if (u.Toss()) {
    u.tasks.Crash(u.AnyTask(web, 2));
    u.AwaitRollback(deployment, "TASK_FAILED");
    return u.Require(u.tasks.Count(web, 2) == 0 && u.tasks.Count(web, 1) > 0,
                     "the rollback returns to the version that served");
  }
  for (Task* task : u.tasks.Running(web, 2)) task->ready = true;
  u.AwaitEnd(deployment);
  u.RequireDeployed(next);
}

// An omitted app stops early only if that makes room for a new one.
void RenameOnAFullCluster(User& u) {
  const App old = App("old", u.agent_count()).Set("cpus", "3");
  const App small("small");
  u.AwaitEnd(u.PutGroup({old, small}));
  const int obstacle = u.Draw(0, 3);
  App renamed = App("new").Set("cpus", obstacle == 0 ? "5" : "3.5");
  if (obstacle == 1) renamed.Set("cpus", "2").PinTo("nowhere");
  const io::Instant since = u.world.now();
  const std::string deployment = u.PutGroup({renamed});
  if (obstacle <= 1) {
    u.RequireQuiet(45s, "an omitted app runs while its end would not help");
    u.AwaitShown(renamed, {obstacle == 0 ? "InsufficientCpus" : "Constraint"});
    return;
  }
  u.Await([&] { return u.tasks.Count(old) < old.instances; }, 1min,
          "an omitted app makes room");
  u.RequireBetween(u.world.now() - since, 10s, 25s, "it makes room in time");
  u.AwaitEnd(deployment);
  u.RequireDeployed(renamed);
}

// The new app crashes beside its predecessor, as if both bound one port.
void RenameBesideAPort(User& u) {
  App old("old");
  App renamed("new");
  if (u.Draw(0, 3) == 1) renamed.script = StrCat("echo $PORT0; ", kForever);
  const std::string host = u.AnyAgent().ip();
  u.AwaitEnd(u.PutGroup({old.PinTo(host)}));
  const Task& first = u.AnyTask(old);
  const std::string deployment = u.PutGroup({renamed.PinTo(host)}, kVerify);
  u.Await(
      [&] {
        for (const Task* task : u.tasks.Running(renamed)) u.tasks.Crash(*task);
        return !u.IsRunning(deployment);
      },
      1min, "a rename ends");
  u.Require(first.runs(), "an omitted app is not stopped on suspicion");
  u.AwaitRollback(deployment, "TASK_FAILED");
  u.RequireDeployed(old);
}

void PullBeforeAStop(User& u) {
  App app("web", u.Draw(1, 2));
  app.image = StrCat(kImage, 1);
  u.Deploy(app.Strategy(0, 0));
  const TaskList old = u.tasks.Running(app);
  App next = NextRelease(app);
  next.image = StrCat(kImage, 2);
  sim::Remote::Behavior& registry = u.remote.images[next.image].behavior;
  if (u.Toss()) {
    registry.error = absl::NotFoundError("manifest unknown");
    u.AwaitRollback(u.Put(next, kVerify), "manifest unknown");
    RequireKept(u, old);
  }
  registry = {.delay = u.Draw(15, 50) * 1s};
  sim::AgentNode* moved_to = nullptr;
  if (u.Draw(0, 3) == 0 && !u.world.failure()) {
    moved_to = &u.AgentOtherThan(*old.front()->agent);
    next.PinTo(moved_to->ip());
  }
  const std::string deployment = u.Put(next, u.Toss() ? kVerify : "");
  u.AwaitShown(app, {"has the new image"}, 5s);
  u.RequireQuiet(registry.delay - 6s, "an old instance runs during the pull");
  u.AwaitEnd(deployment);
  u.RequireDeployed(next);
  if (moved_to != nullptr || u.world.failure()) return;
  u.RequireBetween(u.tasks.Running(app).back()->started - *old.front()->ended,
                   0s, 6s, "the new instances use the images that were pulled");
}

}  // namespace

std::vector<Operation> DeploymentOperations() {
  return {{"failing-upgrade", FailAnUpgrade},
          {"ended-deployment", EndADeployment},
          {"deployment-limit", LimitDeployments},
          {"dependencies", FollowDependencies},
          {"canaries", HoldCanaries},
          {"forced-change", ForceAChange},
          {"forced-scaling", ScaleDuringAnUpgrade},
          {"rename-without-room", RenameOnAFullCluster},
          {"rename-with-a-port", RenameBesideAPort},
          {"early-pulls", PullBeforeAStop}};
}

}  // namespace quorate::scenarios::engine
