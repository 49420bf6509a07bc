// Apps that run on every agent, or whose instances have indexes.

#include <algorithm>
#include <string>
#include <vector>

#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

App OnEveryAgent() {
  return App("shipper").Label("QUORATE_MODE", "every-agent");
}

void RequireCoverage(User& u, const App& app,
                     const std::vector<sim::AgentNode*>& agents) {
  u.Await(
      [&] {
        return u.Count(app) == std::ssize(agents) &&
               u.Count(app, app.release) == std::ssize(agents) &&
               std::ranges::all_of(agents, [&](const sim::AgentNode* agent) {
                 return u.CountOn(app, *agent) == 1;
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
  u.Refused(
      "every agent", "DELETE",
      StrCat(app.Path(), "/tasks/", u.AnyTask(app).task_id(), "?scale=true"));
  u.Crash(u.AnyTask(app));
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
  u.Require(u.Count(app, app.release) == count, "an upgrade covers all");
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
  u.Require(u.Count(app, app.release) == u.agent_count() - 1,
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
  const Task& first = u.TaskAt(app, u.Draw(1, 2));
  SetHealthy(first, false);
  u.AwaitShown(app, {"'unhealthy':1"});
  app.instances = 2;
  u.Refused("lower index", "PUT", app.Path(), app.ToJson());
  u.Checkpoint();
  if (u.Toss()) {
    u.ConsentToKill(u.TaskAt(app, 3));
    u.Deploy(app, kForce);
    return SetHealthy(first, true);
  }
  u.Crash(first);
  u.AwaitShown(app, {"'healthy':3"});
  u.Deploy(app);
}

}  // namespace

std::vector<Operation> ModeOperations() {
  return {{"every-agent", CoverEveryAgent},
          {"skipped-agent", SkipAnAgent},
          {"indexes", GuardLowIndexes}};
}

}  // namespace quorate::scenarios::engine
