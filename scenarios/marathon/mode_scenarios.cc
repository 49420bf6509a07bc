// One-shot apps, apps on every agent, and the indexes of instances.

#include <algorithm>
#include <map>
#include <set>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"
#include "sim/models/provisioning/remote.h"
#include "sim/models/provisioning/steps.h"

namespace quorate::scenarios {
namespace {

using absl::StrCat;
using absl::StrContains;

class ModeCluster : public MarathonCluster {
 public:
  explicit ModeCluster(sim::World& world, int agents = 3)
      : MarathonCluster(world, agents), simulation_(world) {}

  // Version `v` of /web, and of the one-shot /migrate that it depends on.
  std::string PutStack(int v, absl::string_view command,
                       absl::string_view labels = "") {
    const std::string common =
        StrCat("'cpus': 0.1, 'mem': 16, 'env': {'V': '", v, "'}");
    return Call("PUT", "/v2/apps?force=true",
                StrCat("[{'id': '/web', 'cmd': 'sleep 1000000', ", common,
                       ", 'dependencies': ['/migrate']}, {'id': '/migrate', ",
                       common, ", 'cmd': '", command,
                       "', 'labels': {'QUORATE_MODE': 'once'", labels, "}}]"))
        .headers.Get("Marathon-Deployment-Id")
        .value_or("");
  }
  std::string PutShipper(int v, absl::string_view fields = "") {
    return Put(
        "/shop/logs",
        StrCat("'labels': {'QUORATE_MODE': 'every-agent'}, 'env': {'V': '", v,
               "'}", fields),
        "?verify=true");
  }
  std::string PutIndexed(int v, int instances, absl::string_view fields = "") {
    return Put("/shop/db",
               StrCat("'labels': {'QUORATE_INDEXED': 'true', "
                      "'QUORATE_TEMPLATES': 'true'}, ",
                      "'env': {'SLOT': '{{.Task.Slot}}', 'V': '", v,
                      "'}, 'instances': ", instances, fields),
               "?verify=true");
  }

  // Waits for the end of `deployment` and of its rollback. Returns "ok", or the
  // reason of its failure.
  std::string Await(const std::string& deployment) {
    if (!simulation_.RunUntil(
            [&] {
              return state().FindOutcome(deployment) &&
                     state().deployments.empty();
            },
            5min))
      return "it does not end";
    return Succeeded(deployment) ? "ok"
                                 : state().FindOutcome(deployment)->reason;
  }
  std::string Summary(const std::string& id, const char* key) {
    return std::string(
        Get("/v2/quorate/apps" + id)["apps"][size_t{0}][key].AsString());
  }
  std::string Indexes() {
    std::multiset<std::string> all;
    for (RunningCommand* each : Running("/shop/db"))
      all.insert(each->env["SLOT"]);
    return absl::StrJoin(all, "");
  }
  int64_t CountOn(const std::string& id, const sim::AgentNode& agent) {
    return std::ranges::count(Running(id), &agent, &RunningCommand::agent);
  }

  void RestartLeaders() {
    for (sim::Node* node :
         {static_cast<sim::Node*>(&marathon.AwaitLeader()),
          static_cast<sim::Node*>(&cluster.AwaitLeader(60s))}) {
      node->Kill();
      node->Restart();
    }
  }
  void CallMaster(const std::string& name, const std::string& fields) {
    const http::Response response =
        client.Call(cluster.AwaitLeader(60s).address(), "POST", "/api/v1",
                    StrCat(R"({"type":")", absl::AsciiStrToUpper(name),
                           R"(",")", name, R"(":{)", fields, "}}"));
    if (response.status != 200) simulation_.FailStuck(response.body);
  }
  void ChangeAgent(const std::string& call, sim::AgentNode& agent) {
    CallMaster(call, StrCat(R"("agent_id":{"value":")", agent.id(), "\"}"));
  }
  void LimitShop(double cpus) {
    CallMaster("update_quota",
               StrCat(R"("force":true,"quota_configs":[{"role":"shop",)",
                      R"("limits":{"cpus":{"value":)", cpus, "}}}]"));
  }

 private:
  sim::World& simulation_;
};

SCENARIO(OneShot, ItRunsOnceBeforeItsDependantsThroughFailovers) {
  ModeCluster c(world);
  const std::string first = c.PutStack(1, "sleep 20");
  c.on_change = [&] { EXPECT_NOW(c.Count("/migrate") + c.Count("/web") <= 1); };
  EXPECT_SOON(StrContains(c.WaitReason("/migrate"), "waiting for its run"),
              30s);
  world.RunFor(world.NewRandom("failovers")->Between(0s, 22s));
  c.RestartLeaders();
  EXPECT_NOW(c.Await(first) == "ok" && c.Count("/web") == 1);
  c.RestartLeaders();
  world.RunFor(2min);
  EXPECT_NOW(c.Await(c.PutStack(1, "sleep 20")) == "ok");
  EXPECT_NOW(c.Starts("/migrate").size() == 1);
  EXPECT_NOW(c.Summary("/migrate", "status") == "Completed");
}

SCENARIO(OneShot, NoKindOfFailureTouchesAnOldInstance) {
  ModeCluster c(world);
  EXPECT_NOW(c.Await(c.PutStack(1, "true")) == "ok");
  EXPECT_NOW(StrContains(c.Await(c.PutStack(2, "exit 7")), "status 7"));
  EXPECT_NOW(c.Starts("/migrate").size() == 2);
  EXPECT_NOW(StrContains(
      c.Await(c.PutStack(3, "exit 7", ", 'QUORATE_MAX_FAILURES': '3'")),
      "status 7"));
  EXPECT_NOW(c.Starts("/migrate").size() == 5);
  EXPECT_NOW(StrContains(
      c.Await(c.PutStack(4, "sleep 99",
                         ", 'QUORATE_DEPLOY_DEADLINE_SECONDS': '20'")),
      "within 20 s"));
  const std::string killed = c.PutStack(5, "sleep 999");
  EXPECT_SOON(c.Count("/migrate") == 1, 30s);
  EXPECT_NOW(StrContains(
      c.Call("PUT", "/v2/apps/web?force=true", "{'instances': 2}").body,
      "has not succeeded"));
  c.Call("DELETE", "/v2/apps/migrate/tasks");
  EXPECT_NOW(StrContains(c.Await(killed), "stopped before its end"));
  EXPECT_NOW(c.Starts("/migrate").size() == 7 && c.Starts("/web").size() == 1);
  const std::string lost =
      c.PutStack(6, "sleep 999", ", 'QUORATE_MAX_FAILURES': '3'");
  EXPECT_SOON(c.Count("/migrate") == 1, 30s);
  c.Running("/migrate").front()->agent->Kill();
  EXPECT_SOON(c.state().FindOutcome(lost) != nullptr, 15min);
  EXPECT_NOW(StrContains(c.Await(lost), "TASK_UNREACHABLE"));
  EXPECT_NOW(c.Starts("/migrate").size() == 8 && c.Count("/web", "6") == 0);
}

SCENARIO(OneShot, ASupersededRunDoesNotCountAsDone) {
  ModeCluster c(world);
  EXPECT_NOW(c.Await(c.PutStack(1, "true")) == "ok");
  c.PutStack(2, "sleep 60");
  EXPECT_SOON(c.Count("/migrate") == 1, 30s);
  c.on_change = [&] { EXPECT_NOW(c.Count("/migrate") <= 1); };
  EXPECT_NOW(StrContains(c.Await(c.PutStack(3, "exit 7")), "status 7"));
  EXPECT_NOW(c.Starts("/web").size() == 1);
  EXPECT_NOW(c.Await(c.PutStack(2, "sleep 60")) == "ok");
  EXPECT_NOW(c.Starts("/migrate").size() == 4 && c.Count("/web", "2") == 1);
}

SCENARIO(OneShot, ItWaitsForQuotaAndADrainWaitsForIt) {
  ModeCluster c(world);
  c.LimitShop(0.05);
  const std::string deployment =
      c.Put("/shop/step",
            "'role': 'shop', 'instances': 2, 'cmd': 'sleep 30', 'labels': "
            "{'QUORATE_MODE': 'once'}");
  world.RunFor(1min);
  EXPECT_NOW(StrContains(c.WaitReason("/shop/step"), "quota"));
  c.LimitShop(1);
  EXPECT_SOON(c.Count("/shop/step") == 1, 3min);
  const std::string agent = c.Running("/shop/step").front()->agent->id();
  EXPECT_NOW(StrContains(c.Call("PUT", "/v2/quorate/drains/" + agent).body,
                         "finishing"));
  EXPECT_NOW(c.Await(deployment) == "ok");
  const auto& starts = c.Starts("/shop/step");
  EXPECT_NOW(starts.size() == 2 && starts[1] - starts[0] > 29s);
}

SCENARIO(OneShot, RestartOnFailureReplacesOnlyWhatFails) {
  ModeCluster c(world);
  const std::string label = "'labels': {'QUORATE_RESTART': 'on-failure'}, ";
  EXPECT_NOW(c.Await(c.Put("/job", label + "'instances': 2, 'cmd': 'true'",
                           "?verify=true")) == "ok");
  EXPECT_NOW(c.Await(c.Put("/flaky", label + "'cmd': 'sleep 20; exit 1'")) ==
             "ok");
  c.RestartLeaders();
  EXPECT_SOON(c.Starts("/flaky").size() == 4, 5min);
  EXPECT_NOW(c.Starts("/job").size() == 2 &&
             c.Summary("/job", "status") == "Completed");
}

SCENARIO(OneShot, ADependencyOnTheStartDoesNotWaitForHealth) {
  ModeCluster c(world);
  c.LimitShop(0.05);
  c.Call("PUT", "/v2/apps",
         "[{'id': '/shop/db', 'role': 'shop', 'cmd': 'sleep 9999', 'env': "
         "{'STATUS': '503'}, "
         "'healthChecks': [{'portIndex': 0}]}, {'id': '/init', 'cmd': 'true', "
         "'dependencies': "
         "['/shop/db'], 'labels': {'QUORATE_MODE': 'once', "
         "'QUORATE_AWAIT_START': '/shop/db'}}]");
  c.RestartLeaders();
  world.RunFor(1min);
  EXPECT_NOW(c.Starts("/init").empty() &&
             c.WaitReason("/init") == "waiting for /shop/db to start");
  c.LimitShop(1);
  EXPECT_SOON(c.Starts("/init").size() == 1, 3min);
  world.RunFor(10s);
  EXPECT_NOW(c.Count("/shop/db") == 1 && !c.state().deployments.empty());
  c.Running("/shop/db").front()->env["STATUS"] = "200";
  EXPECT_SOON(c.state().deployments.empty(), 2min);
}

SCENARIO(OneShot, AServerThatMayEndSurvivesARollbackAndADrain) {
  ModeCluster c(world);
  EXPECT_NOW(
      c.Await(c.Put(
          "/db",
          "'labels': {'QUORATE_RESTART': 'on-failure'}, 'upgradeStrategy': "
          "{'minimumHealthCapacity': 0, 'maximumOverCapacity': 0}")) == "ok");
  EXPECT_NOW(StrContains(
      c.Await(c.Put("/db", "'cmd': 'exit 7'", "?verify=true")), "status 7"));
  EXPECT_NOW(c.Count("/db") == 1);
  sim::AgentNode& agent = *c.Running("/db").front()->agent;
  c.ChangeAgent("drain_agent", agent);
  EXPECT_SOON(c.CountOn("/db", agent) == 0 && c.Count("/db") == 1, 1min);
}

SCENARIO(OneShot, ALaterChangeDoesNotPreventTheRollback) {
  ModeCluster c(world);
  EXPECT_NOW(
      c.Await(c.Put("/web", "'env': {'V': '1'}, 'dependencies': ['/api']")) ==
      "ok");
  const std::string upgrade = c.PutStack(2, "sleep 30; exit 7");
  c.Put("/api", "'dependencies': ['/web']");
  EXPECT_NOW(StrContains(c.Await(upgrade),
                         "from restoring the removed dependencies:"));
  EXPECT_NOW(c.Starts("/web").size() == 1);
  c.RestartLeaders();
  world.RunFor(1min);
  c.Call("DELETE", "/v2/apps/web/tasks");
  EXPECT_SOON(c.Starts("/web").size() == 2 && c.Count("/web", "1") == 1, 1min);
}

SCENARIO(OneShot, AnEarlyExitFailsAnUpgradeThatStopsFirst) {
  ModeCluster c(world);
  EXPECT_NOW(
      c.Await(c.Put(
          "/db",
          "'labels': {'QUORATE_RESTART': 'on-failure'}, 'upgradeStrategy': "
          "{'minimumHealthCapacity': 0, 'maximumOverCapacity': 0}")) == "ok");
  EXPECT_NOW(StrContains(c.Await(c.Put("/db", "'cmd': 'true'", "?verify=true")),
                         "right after its start"));
  EXPECT_NOW(c.Count("/db") == 1);
  EXPECT_NOW(c.Await(c.Put("/db", "'instances': 0")) == "ok");
  EXPECT_NOW(c.Await(c.Put("/db", "'instances': 1, 'cmd': 'true'",
                           "?verify=true")) == "ok");
}

SCENARIO(OneShot, ARollbackDoesNotRepeatAFinishedInstance) {
  ModeCluster c(world);
  const auto put = [&](const std::string& fields) {
    return c.Put("/seed",
                 "'labels': {'QUORATE_RESTART': 'on-failure'}, " + fields,
                 "?verify=true");
  };
  EXPECT_NOW(c.Await(put("'cmd': 'true'")) == "ok");
  EXPECT_NOW(StrContains(c.Await(put("'cmd': 'exit 7'")), "status 7"));
  const std::string stuck = put("'cpus': 99");
  c.RestartLeaders();
  world.RunFor(1min);
  c.Call("DELETE", "/v2/deployments/" + stuck);
  EXPECT_NOW(StrContains(c.Await(stuck), "rolled back"));
  EXPECT_NOW(c.Starts("/seed").size() == 2 &&
             c.Summary("/seed", "status") == "Completed");
  EXPECT_NOW(c.Await(put("'cmd': 'exit 0'")) == "ok" &&
             c.Starts("/seed").size() == 3);
}

SCENARIO(EveryAgent, ADeploymentWaitsForAMatchingAgent) {
  ModeCluster c(world);
  sim::AgentNode& only = *c.cluster.agents()[1];
  only.Kill();
  world.RunFor(15min);
  const std::string first =
      c.PutShipper(1, ", 'constraints': [['rack', 'IS', 'r1']]");
  world.RunFor(1min);
  EXPECT_NOW(c.state().deployments.contains(first));
  EXPECT_NOW(c.Summary("/shop/logs", "status") == "Waiting" &&
             StrContains(c.Summary("/shop/logs", "reason"), "no active agent"));
  only.Restart();
  EXPECT_NOW(c.Await(first) == "ok" && c.Count("/shop/logs") == 1);
}

SCENARIO(EveryAgent, AnUpgradeTakesOneAgentAtATimeAndIsRolledBack) {
  ModeCluster c(world, 4);
  EXPECT_NOW(c.Await(c.PutShipper(1)) == "ok" && c.Count("/shop/logs") == 4);
  c.on_change = [&] {
    EXPECT_NOW(c.Count("/shop/logs") >= 3);
    for (const sim::AgentNode* agent : c.cluster.agents())
      EXPECT_NOW(c.CountOn("/shop/logs", *agent) <= 1);
  };
  const std::string upgrade = c.PutShipper(2);
  world.RunFor(world.NewRandom("failovers")->Between(0s, 20s));
  c.RestartLeaders();
  EXPECT_NOW(c.Await(upgrade) == "ok");
  EXPECT_SOON(c.Count("/shop/logs", "2") == 4, 2min);
  EXPECT_NOW(
      StrContains(c.Await(c.PutShipper(3, ", 'cmd': 'exit 7'")), "status 7"));
  EXPECT_NOW(c.Count("/shop/logs", "2") == 4);
  for (const char* typo :
       {", 'cpus': 99", ", 'constraints': [['rack', 'IS', 'r9']]"}) {
    const std::string stuck = c.PutShipper(4, typo);
    world.RunFor(2min);
    EXPECT_NOW(c.Call("DELETE", "/v2/deployments/" + stuck).status == 200);
    EXPECT_NOW(StrContains(c.Await(stuck), "rolled back") &&
               c.Count("/shop/logs", "2") == 4);
  }
  c.on_change = nullptr;
  EXPECT_NOW(c.Await(c.PutShipper(
                 5, ", 'constraints': [['rack', 'IS', 'r1']]")) == "ok");
  EXPECT_NOW(c.Count("/shop/logs", "5") == 2 && c.Count("/shop/logs") == 2);
  EXPECT_NOW(c.Await(c.Put("/shop/logs", "'instances': 0")) == "ok" &&
             c.Count("/shop/logs") == 0);
}

SCENARIO(EveryAgent, AFullAgentIsNamedAndALaterOneServesItFirst) {
  ModeCluster c(world);
  sim::AgentNode& later = *c.cluster.agents().back();
  later.Kill();
  world.RunFor(15min);
  EXPECT_NOW(c.Await(c.Put("/big", "'cpus': 4")) == "ok");
  const std::string full = c.Running("/big").front()->env["HOST"];
  EXPECT_NOW(c.Await(c.PutShipper(1)) == "ok" &&
             c.Await(c.PutShipper(2)) == "ok");
  EXPECT_NOW(StrContains(c.Summary("/shop/logs", "reason"),
                         "no instance on " + full + ";"));
  c.Put("/big", "'cpus': 4, 'instances': 2");
  later.Restart();
  EXPECT_SOON(c.CountOn("/shop/logs", later) == 1, 1min);
  c.Call("DELETE", "/v2/apps/big?force=true");
  EXPECT_SOON(c.Count("/shop/logs", "2") == 3, 30s);
}

SCENARIO(EveryAgent, ItStaysWithinAQuota) {
  ModeCluster c(world);
  c.LimitShop(2);
  EXPECT_NOW(c.Await(c.PutShipper(1, ", 'role': 'shop', 'cpus': 1")) == "ok");
  EXPECT_NOW(c.Await(c.PutShipper(2, ", 'role': 'shop', 'cpus': 1")) == "ok");
  EXPECT_NOW(c.Count("/shop/logs", "2") == 2);
  EXPECT_SOON(StrContains(c.WaitReason("/shop/logs"), "quota"), 1min);
  c.LimitShop(3);
  EXPECT_SOON(c.Count("/shop/logs") == 3, 3min);
}

SCENARIO(EveryAgent, ItIsDrainedLastAndCatchesUp) {
  ModeCluster c(world);
  EXPECT_NOW(c.Await(c.PutShipper(1)) == "ok");
  EXPECT_NOW(
      c.Await(c.Put("/slow", R"('cmd': 'trap \u0027\u0027 TERM; sleep 9999', )"
                             "'taskKillGracePeriodSeconds': 20")) == "ok");
  sim::AgentNode& agent = *c.Running("/slow").front()->agent;
  c.ChangeAgent("deactivate_agent", agent);
  world.RunFor(5s);
  EXPECT_NOW(c.Await(c.PutShipper(2)) == "ok" &&
             c.Count("/shop/logs", "1") == 1);
  c.ChangeAgent("reactivate_agent", agent);
  EXPECT_SOON(c.Count("/shop/logs", "2") == 3, 30s);
  EXPECT_NOW(!StrContains(
      c.Call("PUT", "/v2/quorate/drains/" + agent.id()).body, "/shop/logs"));
  c.on_change = [&] {
    EXPECT_NOW(c.CountOn("/slow", agent) <= c.CountOn("/shop/logs", agent));
  };
  c.ChangeAgent("drain_agent", agent);
  world.RunFor(10s);
  EXPECT_NOW(c.CountOn("/slow", agent) == 1);
  world.RunFor(30s);
  EXPECT_NOW(c.Count("/shop/logs") == 2 &&
             c.Summary("/shop/logs", "status") == "Running");
  c.ChangeAgent("reactivate_agent", agent);
  EXPECT_SOON(c.Count("/shop/logs") == 3, 30s);
}

SCENARIO(Indexes, EachOneIsServedThroughUpgradesAndDrains) {
  ModeCluster c(world);
  const char* const slowly =
      ", 'upgradeStrategy': {'maximumOverCapacity': 0.5}";
  EXPECT_NOW(c.Await(c.PutIndexed(1, 4, slowly)) == "ok" &&
             c.Indexes() == "1234");
  c.on_change = [&] {
    EXPECT_NOW(std::ranges::includes(c.Indexes(), std::string("1234")));
  };
  const std::string upgrade = c.PutIndexed(2, 4);
  world.RunFor(world.NewRandom("failovers")->Between(0s, 12s));
  c.RestartLeaders();
  EXPECT_NOW(c.Await(upgrade) == "ok" && c.Indexes() == "1234");
  EXPECT_NOW(StrContains(c.Await(c.PutIndexed(3, 4, ", 'cmd': 'exit 7'")),
                         "status 7"));
  sim::AgentNode& agent = *c.Running("/shop/db").front()->agent;
  c.ChangeAgent("deactivate_agent", agent);
  c.Call("PUT", "/v2/quorate/drains/" + agent.id());
  EXPECT_SOON(c.CountOn("/shop/db", agent) == 0 && c.Indexes() == "1234", 1min);
  c.on_change = [&] {
    const std::string indexes = c.Indexes();
    EXPECT_NOW(std::ranges::adjacent_find(indexes) == indexes.end());
  };
  EXPECT_NOW(c.Await(c.PutIndexed(
                 4, 4,
                 ", 'upgradeStrategy': {'minimumHealthCapacity': 0.5, "
                 "'maximumOverCapacity': 0}")) == "ok");
  EXPECT_NOW(c.Await(c.PutIndexed(4, 2)) == "ok" && c.Indexes() == "12");
}

SCENARIO(Indexes, ScalingDownKeepsTheOnlyInstanceThatWorks) {
  ModeCluster c(world);
  EXPECT_NOW(c.Await(c.PutIndexed(1, 2, ", 'role': 'shop'")) == "ok");
  c.LimitShop(0.05);
  world.RunFor(1min);
  std::map<std::string, std::string> tasks;  // By index.
  for (RunningCommand* each : c.Running("/shop/db"))
    tasks[each->env["SLOT"]] = each->env["MESOS_TASK_ID"];
  c.Call("DELETE", "/v2/apps/shop/db/tasks/" + tasks["1"]);
  EXPECT_SOON(c.Indexes() == "2", 1min);
  for (const std::string query : {"?dryRun=true&force=false", ""}) {
    EXPECT_NOW(StrContains(
        c.Call("PUT", "/v2/apps/shop/db" + query, "{'instances': 1}").body,
        "a lower index is not available"));
  }
  world.RunFor(1min);
  EXPECT_NOW(c.Indexes() == "2");
  c.Call("PUT", "/v2/apps/shop/db?force=true", "{'instances': 1}");
  EXPECT_SOON(c.Indexes().empty(), 1min);
}

SCENARIO(Indexes, EachOneStaysWithItsPersistentVolume) {
  sim::Remote remote;
  ModeCluster c(world);
  for (sim::AgentNode* agent : c.cluster.agents()) {
    agent->ChangeFlags([&](agent::AgentOptions& flags) {
      sim::AddProvisioningSteps(*agent, remote, {}, &flags);
    });
    agent->Kill();
    agent->Restart();
  }
  c.cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  std::map<std::string, std::string> index_of;  // By reservation.
  c.on_change = [&] {
    for (RunningCommand* each : c.Running("/shop/db")) {
      const std::string& task = each->env["MESOS_TASK_ID"];
      const auto first =
          index_of.emplace(task.substr(0, task.rfind('.')), each->env["SLOT"])
              .first;
      EXPECT_NOW(first->second == each->env["SLOT"]);
    }
  };
  EXPECT_NOW(c.Await(c.PutIndexed(
                 1, 3,
                 ", 'role': 'shop', 'container': {'type': 'MESOS', 'volumes': "
                 "[{'containerPath': 'data', "
                 "'mode': 'RW', 'persistent': {'size': 8}}]}")) == "ok");
  EXPECT_NOW(c.Await(c.PutIndexed(1, 1)) == "ok" && c.Indexes() == "1");
  c.RestartLeaders();
  world.RunFor(1min);
  EXPECT_NOW(c.Await(c.PutIndexed(1, 2)) == "ok" && c.Indexes() == "12");
  EXPECT_NOW(c.Await(c.PutIndexed(2, 3)) == "ok" && c.Indexes() == "123");
  EXPECT_NOW(index_of.size() == 3);
}

}  // namespace
}  // namespace quorate::scenarios
