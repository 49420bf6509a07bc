// How Marathon deploys changes. The seed selects the store.

#include <algorithm>
#include <map>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

using absl::StrCat;
using absl::StrContains;
using Result = marathon::DeploymentOutcome::Result;

// The fields of a web server with a health check.
std::string Web(int instances, int version, int status) {
  return StrCat("'instances': ", instances, ", 'env': {'V': '", version,
                "', 'STATUS': '", status,
                "'}, 'healthChecks': [{'intervalSeconds': 5}]");
}

// Records the fewest and the most commands that /web had at one time.
struct Extremes {
  explicit Extremes(MarathonCluster& c)
      : fewest(c.Count("/web")), most(fewest) {
    c.on_change = [this, &c] {
      fewest = std::min(fewest, c.Count("/web"));
      most = std::max(most, c.Count("/web"));
    };
  }
  int fewest;
  int most;
};

SCENARIO(Deployment, AnUpgradeStaysWithinItsStrategy) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", Web(10, 1, 200));
  EXPECT_SOON(c.Succeeded(first), 30s);
  Extremes extremes(c);
  const std::string upgrade =
      c.Put("/web", Web(10, 2, 200) +
                        ", 'upgradeStrategy': {'minimumHealthCapacity': 0.8, "
                        "'maximumOverCapacity': 0.1}");
  EXPECT_SOON(c.Succeeded(upgrade), 2min);
  EXPECT_NOW(c.Count("/web", "2") == 10 && c.Count("/web") == 10);
  EXPECT_NOW(extremes.fewest >= 8 && extremes.most <= 11);
}

SCENARIO(Deployment, ASingleInstanceAppNeverRunsTwice) {
  MarathonCluster c(world);
  const std::string strategy =
      ", 'upgradeStrategy': {'minimumHealthCapacity': 0, "
      "'maximumOverCapacity': 0}";
  const std::string first = c.Put("/web", Web(1, 1, 200) + strategy);
  EXPECT_SOON(c.Succeeded(first), 30s);
  Extremes extremes(c);
  const std::string upgrade = c.Put("/web", Web(1, 2, 200));
  EXPECT_SOON(c.Succeeded(upgrade), 1min);
  EXPECT_NOW(extremes.most == 1 && c.Count("/web", "2") == 1);
}

// The old instance returns while a new one is unhealthy, and must not take its
// place.
SCENARIO(Deployment, AnUnreachableInstanceDoesNotOutlastAnUpgrade) {
  MarathonCluster c(world, 2);
  const std::string first =
      c.Put("/web",
            "'env': {'V': '1', 'STATUS': '200'}, 'healthChecks': "
            "[{'intervalSeconds': 5, "
            "'maxConsecutiveFailures': 0}], 'unreachableStrategy': "
            "{'inactiveAfterSeconds': 1, 'expungeAfterSeconds': 3600}");
  REQUIRE_SOON(c.Succeeded(first), 30s);
  sim::AgentNode& lost = *c.Running("/web")[0]->agent;
  c.cluster.Cut({lost}, c.cluster.Others(lost));
  REQUIRE_SOON(c.Count("/web") == 2, 3min);
  const std::string upgrade =
      c.Put("/web", "'env': {'V': '2', 'STATUS': '200'}");
  REQUIRE_SOON(c.Succeeded(upgrade), 1min);
  c.Running("/web", "2")[0]->env["STATUS"] = "500";
  world.RunFor(10s);
  c.cluster.Heal();
  EXPECT_SOON(c.Count("/web", "1") == 0, 3min);
  EXPECT_NOW(c.Count("/web", "2") == 1);
}

SCENARIO(Deployment, AnUpgradeResumesAfterAFailover) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", Web(6, 1, 200));
  EXPECT_SOON(c.Succeeded(first), 30s);
  Extremes extremes(c);
  const std::string upgrade =
      c.Put("/web", Web(6, 2, 200) +
                        ", 'upgradeStrategy': {'minimumHealthCapacity': 1, "
                        "'maximumOverCapacity': 0}");
  EXPECT_SOON(c.Count("/web", "2") == 2, 1min);
  world.RunFor(world.NewRandom("crash")->Between(0s, 2s));
  c.marathon.AwaitLeader().Kill();
  EXPECT_SOON(c.Succeeded(upgrade), 3min);
  EXPECT_NOW(c.Count("/web", "2") == 6 && c.Count("/web") == 6);
  EXPECT_NOW(extremes.fewest == 6 && extremes.most == 7);
}

SCENARIO(Deployment, DependenciesStartFirstAndStopLast) {
  MarathonCluster c(world);
  EXPECT_NOW(
      c.Call("POST", "/v2/groups",
             StrCat("{'id': '/shop', 'apps': [{'id': 'db', ", Web(1, 1, 503),
                    ", 'cmd': 'sleep 1000000', 'cpus': 0.1},"
                    "{'id': 'web', 'cmd': 'sleep 1000000', 'cpus': 0.1, "
                    "'dependencies': ['/shop/db']}]}"))
          .status == 201);
  world.RunFor(1min);
  EXPECT_NOW(c.Count("/shop/db") == 1 && c.Starts("/shop/web").empty());
  c.Running("/shop/db")[0]->env["STATUS"] = "200";
  EXPECT_SOON(c.state().deployments.empty(), 20s);
  EXPECT_NOW(c.Count("/shop/web") == 1);
  bool web_outlived_db = false;
  c.on_change = [&] {
    web_outlived_db |= c.Count("/shop/web") > c.Count("/shop/db");
  };
  EXPECT_NOW(c.Call("DELETE", "/v2/groups/shop").status == 200);
  EXPECT_SOON(c.state().workloads.empty(), 30s);
  EXPECT_NOW(!web_outlived_db && c.Count("/shop/db") == 0);
}

SCENARIO(Deployment, OldInstancesStayUntilNewOnesAreReady) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", Web(2, 1, 200));
  EXPECT_SOON(c.Succeeded(first), 30s);
  const std::string upgrade = c.Put(
      "/web",
      "'env': {'V': '2', 'STATUS': '200', 'READY': '503'}, 'readinessChecks': "
      "[{'path': '/ready', 'portName': 'default', 'intervalSeconds': 3, "
      "'timeoutSeconds': 1, 'preserveLastResponse': true}]");
  world.RunFor(1min);
  EXPECT_NOW(c.Count("/web", "1") == 2 && c.Count("/web", "2") == 2);
  EXPECT_NOW(c.WaitReason("/web") == "2 instances are not yet ready");
  EXPECT_NOW(StrContains(c.Call("GET", "/v2/deployments").body, "READY"));
  for (RunningCommand* command : c.Running("/web", "2")) {
    command->env["READY"] = "200";
  }
  EXPECT_SOON(c.Succeeded(upgrade), 20s);
  EXPECT_NOW(c.Count("/web") == 2 && c.Count("/web", "2") == 2);
}

SCENARIO(Deployment, ALockedAppNeedsForceOrARollback) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", Web(2, 1, 200));
  EXPECT_SOON(c.Succeeded(first), 30s);
  Extremes extremes(c);
  const std::string broken = c.Put("/web", Web(2, 2, 500));
  world.RunFor(30s);
  const http::Response locked = c.Call("PUT", "/v2/apps/web", "{'mem': 32}");
  EXPECT_NOW(locked.status == 409 && StrContains(locked.body, broken));
  EXPECT_NOW(c.Call("DELETE", "/v2/deployments/" + broken).status == 200);
  EXPECT_SOON(c.state().deployments.empty(), 20s);
  EXPECT_NOW(c.Count("/web", "1") == 2 && c.Starts("/web").size() == 4);

  const std::string again = c.Put("/web", Web(2, 3, 500));
  world.RunFor(30s);
  const std::string forced = c.Put("/web", Web(2, 4, 200), "?force=true");
  EXPECT_SOON(c.Succeeded(forced), 1min);
  EXPECT_NOW(c.Ended(again, Result::kCancelled));
  EXPECT_NOW(c.Count("/web", "4") == 2 && c.Count("/web") == 2);
  EXPECT_NOW(extremes.fewest == 2 && extremes.most == 4);
}

SCENARIO(Deployment, AMissedDeadlineRollsBackEvenAfterAFailover) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", Web(3, 1, 200));
  EXPECT_SOON(c.Succeeded(first), 30s);
  const std::string broken = c.Put(
      "/web",
      Web(3, 2, 500) + ", 'labels': {'QUORATE_DEPLOY_DEADLINE_SECONDS': '90'}");
  world.RunFor(20s);
  c.marathon.AwaitLeader().Kill();
  world.RunFor(65s);
  EXPECT_NOW(c.state().deployments.contains(broken));
  EXPECT_SOON(c.Ended(broken, Result::kFailed), 10s);
  const marathon::DeploymentOutcome outcome = *c.state().FindOutcome(broken);
  EXPECT_NOW(StrContains(outcome.reason, "3 instances are not yet healthy"));
  EXPECT_SOON(c.Succeeded(outcome.rollback_id), 20s);
  EXPECT_NOW(c.Count("/web", "1") == 3 && c.Count("/web") == 3);
  EXPECT_NOW(c.Starts("/web").size() == 6);
  EXPECT_NOW(c.Get("/v2/apps/web")["app"]["env"]["V"].AsString() == "1");
}

SCENARIO(Deployment, AMissedDeadlineCanStopInstead) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", Web(3, 1, 200));
  EXPECT_SOON(c.Succeeded(first), 30s);
  const std::string broken =
      c.Put("/web", Web(3, 2, 500) +
                        ", 'labels': {'QUORATE_DEPLOY_DEADLINE_SECONDS': '30', "
                        "'QUORATE_DEPLOY_ON_FAILURE': 'stop'}");
  EXPECT_SOON(c.Ended(broken, Result::kFailed), 31s);
  EXPECT_NOW(c.state().deployments.empty());
  world.RunFor(1min);
  EXPECT_NOW(c.Count("/web", "1") == 3 && c.Count("/web") == 3);
  EXPECT_NOW(c.Get("/v2/apps/web")["app"]["env"]["V"].AsString() == "2");
}

// The command reaches TASK_RUNNING before it fails.
SCENARIO(Deployment, ADeadlineCatchesACrashWithoutHealthChecks) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", "'env': {'V': '1'}");
  EXPECT_SOON(c.Succeeded(first), 30s);
  const std::string broken =
      c.Put("/web",
            "'env': {'V': '2'}, 'cmd': 'sleep 1; exit 1', "
            "'labels': {'QUORATE_DEPLOY_DEADLINE_SECONDS': '30'}");
  EXPECT_SOON(c.Ended(broken, Result::kFailed), 31s);
  EXPECT_SOON(c.state().deployments.empty(), 20s);
  EXPECT_NOW(c.Count("/web", "1") == 1 && c.Count("/web") == 1);
  EXPECT_NOW(c.workload("/web").instances.all().begin()->second.spec->version ==
             c.state().FindOutcome(first)->version);
}

SCENARIO(Deployment, OldVersionsAreDroppedUnlessAnInstanceRunsThem) {
  marathon::MarathonOptions options;
  options.engine.max_versions = 2;
  MarathonCluster c(world, 3, options);
  for (int instances = 1; instances <= 6; ++instances) {
    const std::string scaled =
        c.Put("/web", StrCat("'instances': ", 1 + (instances + 1) % 2));
    EXPECT_SOON(c.Succeeded(scaled), 20s);
  }
  world.RunFor(1s);
  sim::FrameworkHostNode& old = c.marathon.AwaitLeader();
  old.Kill();
  c.marathon.AwaitLeaderOtherThan(old);
  EXPECT_NOW(c.workload("/web").versions.size() == 3);
  EXPECT_NOW(c.workload("/web").instances.all().size() == 2);
  EXPECT_NOW(c.state().changes.size() == 2);
}

SCENARIO(Indexes, OnlyTheHighestCanBeKilledWithScaling) {
  MarathonCluster c(world);
  const std::string first =
      c.Put("/web", "'instances': 2, 'labels': {'QUORATE_INDEXED': 'true'}");
  EXPECT_SOON(c.Succeeded(first) && c.Count("/web") == 2, 30s);
  std::map<std::string, std::string> targets;  // By index.
  for (RunningCommand* each : c.Running("/web")) {
    const std::string task = each->env["MESOS_TASK_ID"];
    targets[each->env["QUORATE_INSTANCE_INDEX"]] =
        StrCat("/v2/apps/web/tasks/", task, "?scale=true");
  }
  EXPECT_NOW(
      StrContains(c.Call("DELETE", targets["1"]).body, "still need index 1"));
  EXPECT_NOW(c.Call("DELETE", targets["2"]).status == 200);
  EXPECT_SOON(c.state().deployments.empty() && c.Count("/web") == 1, 1min);
  EXPECT_NOW(c.Starts("/web").size() == 2);
}

}  // namespace
}  // namespace quorate::scenarios
