// Apps that run once, may end, or run on every agent.

#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

App OneShot(const std::string& script) {
  App app("migrate");
  app.script = script;
  return app.Label("QUORATE_MODE", "once");
}

void RunOneAfterAnother(User& u) {
  App step = OneShot("sleep 8").Label("QUORATE_INDEXED", "true");
  step.instances = u.Draw(1, 3);
  App web = App("web").DependOn(step);
  u.Bound(step, 0, 1);
  for (int release = 1; release <= 2; ++release) {
    step.release = web.release = release;
    const std::string deployment = u.PutGroup({step, web});
    u.AwaitShown(step, {"waiting for its run on"});
    if (step.instances == 1) u.Disturb();
    u.AwaitEnd(deployment);
    u.RequireDeployed(web);
    const TaskList runs = u.tasks.Started(step);
    u.Require(std::ssize(runs) == release * step.instances &&
                  runs.back()->index() == step.instances &&
                  !runs.back()->runs() &&
                  *runs.back()->ended <= u.AnyTask(web).started,
              "each run takes place once, and before the dependant starts");
    u.AwaitShown(step, {"'status':'Completed'"});
    u.AwaitHistory(step.id, "finished");
    u.Checkpoint();
  }
  const size_t changes = u.tasks.changes();
  u.AwaitEnd(u.PutGroup({step, web}));
  u.AwaitEnd(u.Submit("POST", "/v2/quorate/rollback" + step.id));
  u.Require(u.tasks.changes() == changes,
            "neither the same definition nor a rollback runs a one-shot app");
  u.AwaitEnd(u.Submit("POST", step.Path() + "/restart"));
  u.Require(u.tasks.changes() == changes + 2 * step.instances,
            "a restart runs a one-shot app again");
}

void FailAMigration(User& u) {
  App step = OneShot("sleep 1");
  App web = App("web", 2).DependOn(step);
  u.AwaitEnd(u.PutGroup({step, web}));
  const App stable = web;
  const int attempts = u.Draw(1, 3);
  if (attempts > 1) step.Label("QUORATE_MAX_FAILURES", attempts);
  const int ending = u.Draw(0, 3);
  step.script = ending == 0 ? "sleep 2; exit 1" : kForever;
  if (ending == 1) step.Label("QUORATE_DEPLOY_DEADLINE_SECONDS", 20);
  step.release = web.release = 2;
  const std::string deployment = u.PutGroup({step, web});
  u.AwaitShown(step, {"waiting for its run on"});
  if (ending == 2) {
    u.Checkpoint();
    u.Accepted("DELETE", StrCat(step.Path(), "/tasks/", u.AnyTask(step).id));
  } else if (ending == 3) {
    u.Silence(*u.AnyTask(step).agent, /*power_off=*/true);
    u.Heal();
  }
  u.AwaitRollback(deployment, ending == 1 ? "within 20 s" : "one-shot task");
  if (u.world.failure()) return;
  const TaskList runs = u.tasks.Started(step);
  u.Require(std::ssize(runs) == 1 + (ending == 0 ? attempts : 1),
            "only a run that has failed is repeated, up to its limit");
  u.Require(u.Progress(deployment)["taskId"].AsString() == runs.back()->id,
            "the outcome names the run");
  u.AwaitRunning(stable);
  u.RequireDeployed(stable);
  u.Require(std::ranges::count(u.tasks.Started(web), 2, &Task::release) == 0,
            "no dependant starts after a failed run");
}

// No request lets a dependant, direct or not, start before the run has ended.
void InterfereWithAMigration(User& u) {
  App step = OneShot("sleep 1");
  App web = App("web").DependOn(step);
  App front = App("front").DependOn(web);
  if (u.Toss()) {
    for (App* app : {&step, &web, &front}) app->Service();
  }
  u.AwaitEnd(u.PutGroup({step, web, front}));
  const std::vector<App> stable = {web, front};
  step.script = "sleep 120";
  step.release = web.release = front.release = 2;
  std::string deployment = u.PutGroup({step, web, front});
  u.AwaitShown(step, {"waiting for its run on"});
  u.world.RunFor(2s);
  const auto refuse = [&](const App& app) {
    u.Refused("has not succeeded", "PUT", app.Path() + kForce, app.ToJson());
  };
  refuse(App("tool").DependOn(step));
  if (!step.image.empty()) refuse(App("tool").Service().DependOn(front));
  App scaled = web;
  ++scaled.instances;
  refuse(scaled);
  u.Refused("has not succeeded", "DELETE", step.Path() + kForce);
  u.Checkpoint();
  if (u.Toss()) {
    ++step.release;
    deployment = u.Put(step, kForce);
    u.AwaitShown(web, {"waits for deployment " + deployment});
    u.world.RunFor(2s);
  }
  const std::string waiting = TextOf(u.Summary(web)["deploymentId"]);
  const int way = u.Draw(0, 2);
  const std::string path = "/v2/deployments/" + deployment;
  if (way == 0) u.Accepted("DELETE", path + kForce);
  if (way == 1) u.AwaitEnd(u.Submit("DELETE", path));
  u.Await([&] { return u.tasks.Count(step) == 0 && !u.IsRunning(waiting); },
          3min, "a run ends, and with it the deployment that waits");
  u.world.RunFor(15s);
  if (way == 2) {
    for (const App& app : {web, front}) u.RequireDeployed(app);
    return;
  }
  for (const App& app : stable) {
    u.RequireDeployed(app);
    u.Require(u.tasks.Started(app).size() == 1,
              "the dependants of an ended deployment do not change");
  }
}

void LetInstancesEnd(User& u) {
  App app("worker", u.Draw(1, 3));
  if (u.Toss()) app.Service();
  app.script = "sleep 30";
  u.Deploy(app.Label("QUORATE_RESTART", "on-failure"), kVerify);
  u.tasks.Crash(u.AnyTask(app));
  size_t starts = app.instances + 1;
  const auto await_completion = [&] {
    u.AwaitShown(app, {"'status':'Completed'"}, 1min);
    u.Checkpoint();
    u.RequireQuiet(15s, "an instance that has succeeded is not replaced");
    u.Require(u.tasks.Started(app).size() == starts,
              "each instance runs until it succeeds");
  };
  await_completion();
  App bad = app;
  bad.script = "sleep 2; exit 1";
  if (app.image.empty()) {
    bad.instances = 1;
    u.AwaitRollback(u.Put(bad, kVerify), "TASK_FAILED");
    ++starts;
    await_completion();
  }
  u.AwaitEnd(u.Submit("POST", app.Path() + "/restart"));
  starts += app.instances;
  u.world.RunFor(10s);
  App brief = app;
  brief.script = "sleep 2";
  if (u.Toss()) return await_completion();
  u.AwaitRollback(u.Put(brief, kVerify), "right after its start");
}

App OnEveryAgent() {
  return App("shipper").Label("QUORATE_MODE", "every-agent");
}

void RequireCoverage(User& u, const App& app,
                     const std::vector<sim::AgentNode*>& agents) {
  u.Await(
      [&] {
        return u.tasks.Count(app) == std::ssize(agents) &&
               u.tasks.Count(app, app.release) == std::ssize(agents) &&
               std::ranges::all_of(agents, [&](const sim::AgentNode* agent) {
                 return u.tasks.CountOn(app, *agent) == 1;
               });
      },
      20s, "each agent that suits the app has one current instance");
  u.AwaitShown(app, {StrCat("'instances':", agents.size())});
}

void CoverEveryAgent(User& u) {
  App app = OnEveryAgent();
  std::vector<sim::AgentNode*> agents = u.agents();
  if (u.Toss()) {
    app.Set("constraints", "[['rack','IS','r0']]");
    agents = {agents[0], agents[2]};
  }
  const int count = static_cast<int>(agents.size());
  u.AwaitEnd(u.Put(app));
  RequireCoverage(u, app, agents);
  u.Refused("every agent", "DELETE",
            StrCat(app.Path(), "/tasks/", u.AnyTask(app).id, "?scale=true"));
  u.tasks.Crash(u.AnyTask(app));
  u.world.RunFor(1s);
  RequireCoverage(u, app, agents);
  u.Checkpoint();
  u.Bound(app, count - 1, count);
  App bad = app;
  bad.release = 9;
  const bool crashes = u.Toss();
  if (crashes) bad.script = "sleep 2; exit 1";
  if (!crashes)
    bad.Set("cpus", "5").Label("QUORATE_DEPLOY_DEADLINE_SECONDS", 40);
  if (crashes && u.Toss()) {
    const std::string stuck = u.Put(bad);
    u.world.RunFor(20s);
    u.AwaitEnd(u.Submit("DELETE", "/v2/deployments/" + stuck));
  } else {
    const std::string failing = u.Put(bad, kVerify);
    if (!crashes) u.Disturb();
    u.AwaitRollback(failing, crashes ? "TASK_FAILED" : "no instance on");
  }
  RequireCoverage(u, app, agents);
  ++app.release;
  const std::string upgrade = u.Put(app, u.Toss() ? kVerify : "");
  u.Disturb();
  u.AwaitEnd(upgrade);
  u.Require(u.tasks.Count(app, app.release) == count, "an upgrade covers all");
  u.Unbound();
  app.instances = 0;
  u.Deploy(app);
}

// A deployment skips an agent that is full or absent, which catches up later.
void SkipAnAgent(User& u) {
  App app = OnEveryAgent().Set("cpus", "1");
  sim::AgentNode& skipped = u.AnyAgent();
  const App filler = App("filler").Set("cpus", "3.5").PinTo(skipped.ip());
  const bool is_full = u.Toss();
  if (is_full) {
    u.Deploy(filler);
  } else {
    u.AwaitEnd(u.Put(app));
    u.TellMaster("DEACTIVATE_AGENT", skipped);
    u.world.RunFor(5s);
    ++app.release;
  }
  u.AwaitEnd(u.Put(app));
  u.Require(u.tasks.Count(app, app.release) == u.agent_count() - 1,
            "a deployment covers the other agents");
  u.AwaitShown(app, {"'outdated':0",
                     is_full ? "no instance on " + skipped.ip() : "Running"});
  u.Checkpoint();
  if (is_full) u.Submit("DELETE", filler.Path());
  if (!is_full) u.TellMaster("REACTIVATE_AGENT", skipped);
  RequireCoverage(u, app, u.agents());
  App nowhere = app;
  ++nowhere.release;
  u.Put(nowhere.PinTo("nowhere"));
  u.AwaitShown(app, {"no active agent satisfies its constraints"});
}

void GuardLowIndexes(User& u) {
  App app("queue", 3);
  app.Label("QUORATE_INDEXED", "true").HealthCheck(Check::kHttp, 0);
  u.Deploy(app);
  Task& first = u.TaskAt(app, u.Draw(1, 2));
  first.SetHealthy(false);
  u.AwaitShown(app, {"'unhealthy':1"});
  app.instances = 2;
  u.Refused("lower index", "PUT", app.Path(), app.ToJson());
  u.Checkpoint();
  if (u.Toss()) {
    u.Deploy(app, kForce);
    return first.SetHealthy(true);
  }
  u.tasks.Crash(first);
  u.AwaitShown(app, {"'healthy':3"});
  u.Deploy(app);
}

}  // namespace

std::vector<Operation> ModeOperations() {
  return {{"one-shots", RunOneAfterAnother},
          {"failing-migration", FailAMigration},
          {"pending-migration", InterfereWithAMigration},
          {"ending-instances", LetInstancesEnd},
          {"every-agent", CoverEveryAgent},
          {"skipped-agent", SkipAnAgent},
          {"indexes", GuardLowIndexes}};
}

}  // namespace quorate::scenarios::engine
