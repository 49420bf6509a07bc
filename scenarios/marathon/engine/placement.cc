// Where instances go, why they wait, and how they leave an agent.

#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include "core/agent/agent.h"
#include "core/base/json/copy.h"
#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

constexpr char kOperations[] = "/v2/quorate/operations";

// The difference between the agents with the most and the fewest instances.
int Imbalance(User& u, const App& app,
              const std::vector<sim::AgentNode*>& agents) {
  std::vector<int> counts;
  counts.reserve(agents.size());
  for (const sim::AgentNode* agent : agents)
    counts.push_back(u.tasks.CountOn(app, *agent));
  return std::ranges::max(counts) - std::ranges::min(counts);
}

void SpreadInstances(User& u) {
  App app("web");
  const double health = u.OneOf({0.5, 1.0});
  app.Strategy(health, u.OneOf({0.0, 1.0}));
  const bool is_unique = u.Draw(0, 2) == 0;
  if (is_unique) app.Set("constraints", "[['hostname','UNIQUE']]");
  for (int round = 0; round < 5; ++round) {
    const int action = round == 0 ? 0 : u.Draw(0, 3);
    if (action <= 1) app.instances = u.Draw(2, is_unique ? u.agent_count() : 9);
    if (action == 2) ++app.release;
    if (action == 3) {
      u.tasks.Crash(u.AnyTask(app));
      u.world.RunFor(10s);
    }
    u.Deploy(app);
    u.Require(Imbalance(u, app, u.agents()) <= 1,
              "instances are spread evenly");
    const int in_first_rack = u.tasks.CountOn(app, *u.agents()[0]) +
                              u.tasks.CountOn(app, *u.agents()[2]);
    u.Require(round > 0 || (in_first_rack > 0 && in_first_rack < app.instances),
              "new instances use both racks");
  }
}

// The queue and the summary say why instances wait, until they can start.
void ExplainAWait(User& u) {
  App app("web", u.agent_count() + 1);
  const App filler = App("filler", u.agent_count()).Set("cpus", "3.5");
  std::string rejection = "UnfulfilledConstraint";
  int waiting = app.instances;
  switch (u.Draw(0, 3)) {
    case 0:
      app.Set("constraints", "[['hostname','UNIQUE']]");
      waiting = 1;
      break;
    case 1:
      app.Set("constraints", "[['rack','MAX_PER','1']]");
      waiting -= 2;
      break;
    case 2:
      app.Set("mem", "5000");
      rejection = "InsufficientMemory";
      break;
    default:
      u.Deploy(filler);
      app.Set("cpus", "1");
      rejection = "InsufficientCpus";
  }
  const std::string deployment = u.Put(app);
  u.AwaitShown(app, {"'status':'Waiting'", StrCat("'", waiting, " instance"),
                     StrCat(rejection, " on ", u.agent_count(), " agents")});
  u.world.RunFor(1s);
  const json::Value queued =
      u.Get("/v2/queue?embed=lastUnusedOffers")["queue"][size_t{0}];
  u.Require(
      queued["count"].AsInt() == waiting &&
          std::ssize(queued["lastUnusedOffers"].items()) == u.agent_count() &&
          u.tasks.Count(app) == app.instances - waiting,
      "the queue has the instances that do not run");
  u.world.RunFor(20s);
  u.Checkpoint();
  if (rejection == "InsufficientCpus") {
    u.Submit("DELETE", filler.Path());
    u.AwaitEnd(deployment, "succeeded", 10s);
  } else if (waiting < app.instances) {
    u.tasks.Crash(u.AnyTask(app));
    u.world.RunFor(6s);
    u.Require(u.tasks.Count(app) == app.instances - waiting,
              "the place of an instance that has ended is used again");
  }
}

// Deploys `apps` on one agent, and returns it.
sim::AgentNode& Crowd(User& u, const std::vector<App>& apps) {
  sim::AgentNode& crowded = u.AnyAgent();
  const auto tell_others = [&](const char* call) {
    for (sim::AgentNode* agent : u.agents()) {
      if (agent != &crowded) u.TellMaster(call, *agent);
    }
  };
  tell_others("DEACTIVATE_AGENT");
  for (const App& app : apps) u.Deploy(app);
  tell_others("REACTIVATE_AGENT");
  u.world.RunFor(15s);
  return crowded;
}

std::string StartRebalancing(User& u, const App& app) {
  return TextOf(u.Accepted("POST", "/v2/quorate/rebalance" + app.id, "{}")
                    .body["operation"]);
}

void AwaitOperation(User& u, const std::string& id, const Texts& texts) {
  json::Value shown;
  u.Await(
      [&] {
        shown = u.Get(StrCat(kOperations, "?operation=", id));
        return Mentions(shown, texts);
      },
      2min, StrCat(id, " comes to show ", texts.front()));
}

void Rebalance(User& u) {
  const App web = App("web", u.Draw(3, 6)).Strategy(1, u.OneOf({0.0, 1.0}));
  const App api("api", 3);
  const sim::AgentNode& crowded = Crowd(u, {web, api});
  std::vector<sim::AgentNode*> usable = u.agents();
  const int absence = u.Draw(0, 2);
  sim::AgentNode& absent = u.AgentOtherThan(crowded);
  if (absence > 0) std::erase(usable, &absent);
  if (absence == 1) u.TellMaster("DEACTIVATE_AGENT", absent);
  if (absence == 2) u.Silence(absent, /*power_off=*/true);
  u.world.RunFor(15s);
  u.Bound(web, web.instances, 2 * web.instances);
  const Texts ids = {StartRebalancing(u, web), StartRebalancing(u, api)};
  u.Require(ids[0] != ids[1], "each rebalancing has its operation");
  if (absence < 2) u.Disturb();
  for (const std::string& id : ids)
    AwaitOperation(u, id, {"'state':'succeeded'"});
  for (const App& app : {web, api}) {
    u.RequireDeployed(app);
    u.Require(Imbalance(u, app, usable) <= 1, "a rebalancing spreads evenly");
  }
  u.AwaitHistory(web.id, "moving");
  u.Heal();
}

void EndARebalancing(User& u) {
  App web = App("web", 2).ReadinessCheck();
  web.starts_ready = false;
  u.tasks.on_change = [&] {
    for (Task* task : u.tasks.Running(web)) task->ready = true;
  };
  const sim::AgentNode& crowded = Crowd(u, {web});
  u.Unbound();
  const std::string id = StartRebalancing(u, web);
  AwaitOperation(u, id, {"not yet ready", "due to move", "'state':'running'"});
  u.Checkpoint();
  u.RequireQuiet(10s, "an instance moves only when its successor is ready");
  if (u.Draw(0, 2) == 0) {
    for (Task* task : u.tasks.Running(web)) task->ready = true;
    AwaitOperation(u, id, {"'state':'succeeded'"});
    return u.Require(u.tasks.CountOn(web, crowded) == 1, "one instance moves");
  }
  u.Accepted("DELETE", u.Toss() ? StrCat(kOperations, "?operation=", id)
                                : "/v2/quorate/rebalance" + web.id);
  AwaitOperation(u, id, {"'state':'cancelled'"});
  u.AwaitRunning(web);
  u.Require(u.tasks.CountOn(web, crowded) == 2, "a cancelled move is undone");
}

void AwaitDrain(User& u, const Texts& texts, io::Duration within = 3min) {
  u.Await(
      [&] {
        return Mentions(u.AskMaster("GET", "/maintenance/drains"), texts);
      },
      within, "a drain comes to show " + texts.front());
}

std::string DrainOf(sim::AgentNode& agent, const std::string& fields = "") {
  return StrCat("{'agent':'", agent.id(), "'", fields, "}");
}

// Instances move within their strategy, and those that cannot move stop last.
void EmptyAnAgent(User& u) {
  const App web = App("web", u.Draw(1, 3)).Strategy(1, u.OneOf({0.0, 1.0}));
  const bool is_named = u.Toss();
  const App db =
      is_named ? App("db").NamedVolume("rows") : App("db").PersistentVolume();
  const App shipper = App("shipper").Label("QUORATE_MODE", "every-agent");
  sim::AgentNode& agent = Crowd(u, {web, db});
  u.AwaitEnd(u.Put(shipper));
  const Task& resident = u.AnyTask(db);
  u.Bound(web, web.instances, 2 * web.instances);
  const int way = u.Draw(0, 2);
  if (way == 0) {
    u.AskMaster("POST", "/maintenance/drains", DrainOf(agent));
    u.Disturb();
    AwaitDrain(u, {"'state':'succeeded'", "cannot move", "will be down"});
    u.AwaitShown(
        db, {(is_named ? "is on " : "are on ") + agent.ip(), "--reactivate"});
    u.TellMaster("REACTIVATE_AGENT", agent);
  } else if (way == 1) {
    u.AskMaster("POST", "/maintenance/schedule",
                StrCat("{'windows':[{'machine_ids':[{'hostname':'", agent.ip(),
                       "','ip':'", agent.ip(),
                       "'}],'unavailability':{'start':{'nanoseconds':1}}}]}"));
    u.Await([&] { return u.tasks.CountOn(web, agent) == 0; }, 1min,
            "instances leave an agent before its maintenance");
    u.Require(
        resident.runs() && u.tasks.CountOn(shipper, agent) == 1 &&
            Mentions(u.AskMaster("GET", "/maintenance/status"), {"DECLINE"}),
        "what cannot move stays, and declines the maintenance");
    u.AskMaster("POST", "/maintenance/schedule", "{}");
  } else {
    if (agent.role() != nullptr) agent.role()->PrepareForPowerOff();
    u.Await([&] { return u.tasks.CountOn(shipper, agent) == 0; }, 1min,
            "a host that shuts down is emptied");
    u.Require(!resident.runs(), "an app on every agent stops last");
    u.AwaitHistory("host:" + agent.ip(), "stopped");
    u.Silence(agent, /*power_off=*/true);
    u.Heal();
  }
  u.Require(u.tasks.CountOn(web, agent) == 0, "the instances have moved");
  u.AwaitHistory(web.id, "moving");
  for (const App& app : {web, db}) u.AwaitRunning(app, 1min);
  u.Await([&] { return u.tasks.CountOn(shipper, agent) == 1; }, 1min,
          "an agent that is back gets its instance");
}

// A drain waits for a run, for a successor, and for the other replicas.
void HoldUpADrain(User& u) {
  const int obstacle = u.Draw(0, 2);
  App app("app", obstacle == 2 ? 2 : 1);
  app.script = obstacle == 0 ? "sleep 90" : kForever;
  if (obstacle == 0) app.Label("QUORATE_MODE", "once");
  if (obstacle == 1) app.ReadinessCheck().starts_ready = false;
  if (obstacle == 2) app.PersistentVolume().HealthCheck(Check::kHttp, 0);
  const std::string deployment = u.Put(app);
  u.AwaitShown(app, {StrCat("'running':", app.instances)});
  Task& task = u.AnyTask(app);
  task.ready = true;
  if (obstacle > 0) u.AwaitEnd(deployment);
  const auto set_others = [&](bool works) {
    for (Task* other : u.tasks.Running(app)) {
      if (other != &task) other->healthy = other->ready = works;
    }
  };
  set_others(false);
  u.world.RunFor(5s);
  u.AskMaster("POST", "/maintenance/drains", DrainOf(*task.agent));
  const char* const reasons[] = {"waiting for its run", "not yet ready",
                                 "minimumHealthCapacity needs 1"};
  AwaitDrain(u, {reasons[obstacle], "1 left on the agent"}, 20s);
  u.Disturb();
  u.RequireQuiet(20s, "a drain waits");
  if (u.Draw(0, 2) == 0) {
    u.AskMaster("DELETE", "/maintenance/drains?operation=drain-1");
    AwaitDrain(u, {"'state':'cancelled'"});
    u.world.RunFor(5s);
    set_others(true);
    if (obstacle > 0) u.AwaitRunning(app);
    u.Require(task.runs(), "a cancelled drain stops nothing");
    u.AwaitEnd(deployment);
    return;
  }
  set_others(true);
  AwaitDrain(u, {"'state':'succeeded'"});
  u.Require(!task.runs(), "a drain ends its agent's tasks");
  u.AwaitEnd(deployment);
  u.TellMaster("REACTIVATE_AGENT", *task.agent);
  if (obstacle > 0) u.AwaitRunning(app);
}

// An app that runs on every agent also outlasts another framework's tasks.
void DrainASharedAgent(User& u) {
  const App shipper = App("shipper").Label("QUORATE_MODE", "every-agent");
  const App db = App("db").NamedVolume("rows");
  sim::AgentNode& agent = Crowd(u, {db});
  u.AwaitEnd(u.Put(shipper));
  sim::FrameworkNode& other = *u.cluster.frameworks().front();
  other.LaunchOnlyOn(agent.ip());
  other.Launch("slow", "trap '' TERM; sleep 1000000");
  u.cluster.AwaitTask("slow", "TASK_RUNNING", 3min);
  u.cluster.checks().task_truth().KillWanted(other.id(), "slow");
  u.AskMaster("POST", "/maintenance/drains", DrainOf(agent));
  u.Await([&] { return u.tasks.CountOn(shipper, agent) == 0; }, 2min,
          "a drain stops an app that runs on every agent");
  u.Await([&] { return other.Ended("slow"); }, 1s, "it stops that app last");
  AwaitDrain(u, {"'state':'succeeded'"});
  u.TellMaster("REACTIVATE_AGENT", agent);
  u.AwaitRunning(db);
}

}  // namespace

std::vector<Operation> PlacementOperations() {
  return {
      {"spread", SpreadInstances},        {"queue", ExplainAWait},
      {"rebalancing", Rebalance},         {"slow-rebalancing", EndARebalancing},
      {"evacuation", EmptyAnAgent},       {"slow-drain", HoldUpADrain},
      {"shared-drain", DrainASharedAgent}};
}

}  // namespace quorate::scenarios::engine
