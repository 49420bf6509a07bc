// Where instances go, why they wait, and how they leave an agent.

#include <algorithm>
#include <string>
#include <vector>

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
    counts.push_back(u.CountOn(app, *agent));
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
      u.Crash(u.AnyTask(app));
      u.world.RunFor(10s);
    }
    u.Deploy(app);
    u.Require(Imbalance(u, app, u.agents()) <= 1,
              "instances are spread evenly");
    const int in_first_rack =
        u.CountOn(app, *u.agents()[0]) + u.CountOn(app, *u.agents()[2]);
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
          u.Count(app) == app.instances - waiting,
      "the queue has the instances that do not run");
  u.world.RunFor(20s);
  u.Checkpoint();
  if (rejection == "InsufficientCpus") {
    u.Submit("DELETE", filler.Path());
    u.AwaitEnd(deployment, "succeeded", 10s);
  } else if (waiting < app.instances) {
    u.Crash(u.AnyTask(app));
    u.world.RunFor(6s);
    u.Require(u.Count(app) == app.instances - waiting,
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
  const App web = App("web", 2).ReadinessCheck();
  const sim::AgentNode& crowded = Crowd(u, {web});
  u.unready_from = u.world.now();
  const std::string id = StartRebalancing(u, web);
  AwaitOperation(u, id, {"not yet ready", "due to move", "'state':'running'"});
  u.Checkpoint();
  u.RequireQuiet(10s, "an instance moves only when its successor is ready");
  if (u.Draw(0, 2) == 0) {
    u.unready_from.reset();
    AwaitOperation(u, id, {"'state':'succeeded'"});
    return u.Require(u.CountOn(web, crowded) == 1, "one instance moves");
  }
  u.Accepted("DELETE", u.Toss() ? StrCat(kOperations, "?operation=", id)
                                : "/v2/quorate/rebalance" + web.id);
  AwaitOperation(u, id, {"'state':'cancelled'"});
  u.AwaitRunning(web);
  u.Require(u.CountOn(web, crowded) == 2, "a cancelled move is undone");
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
  u.AskMaster("POST", "/maintenance/drains",
              StrCat("{'agent':'", agent.id(), "'}"));
  u.Await([&] { return u.CountOn(shipper, agent) == 0; }, 2min,
          "a drain stops an app that runs on every agent");
  u.Await([&] { return other.Ended("slow"); }, 1s, "it stops that app last");
  u.Await(
      [&] {
        return Mentions(u.AskMaster("GET", "/maintenance/drains"),
                        {"'state':'succeeded'"});
      },
      3min, "a drain succeeds");
  u.TellMaster("REACTIVATE_AGENT", agent);
  u.AwaitRunning(db);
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
  u.Await([&] { return u.Count(old) < old.instances; }, 1min,
          "an omitted app makes room");
  u.RequireBetween(u.world.now() - since, 10s, 25s, "it makes room in time");
  u.AwaitEnd(deployment);
  u.RequireDeployed(renamed);
}

}  // namespace

std::vector<Operation> PlacementOperations() {
  return {{"spread", SpreadInstances},
          {"queue", ExplainAWait},
          {"rebalancing", Rebalance},
          {"slow-rebalancing", EndARebalancing},
          {"shared-drain", DrainASharedAgent},
          {"rename-without-room", RenameOnAFullCluster}};
}

}  // namespace quorate::scenarios::engine
