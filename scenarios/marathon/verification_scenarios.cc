// Deployments that must prove their new instances: those with verify=true, and
// those with canaries.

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

constexpr char kVerify[] = "?verify=true";

// The fields of version `v` with three instances and one canary.
std::string WithCanary(int v, absl::string_view more_labels = "") {
  return StrCat(
      "'instances': 3, 'env': {'V': '", v,
      "', 'STATUS': '200'}, 'healthChecks': [{'intervalSeconds': 5}], "
      "'labels': {'QUORATE_CANARY_INSTANCES': '1'",
      more_labels, "}");
}

bool IsHeld(MarathonCluster& c) {
  const auto& canary = c.workload("/web").canary;
  return canary && canary->phase == marathon::Canary::Phase::kHeld;
}

void FailOver(MarathonCluster& c) {
  sim::FrameworkHostNode& old = c.marathon.AwaitLeader();
  old.Kill();
  c.marathon.AwaitLeaderOtherThan(old);
  old.Restart();
}

// The instances of /web that load balancers and name servers are told to use.
int CountServing(MarathonCluster& c) {
  const json::Value answer =
      c.Get("/v2/quorate/services?id=/web&embed=instances");
  int count = 0;
  for (const json::Value& each :
       answer["services"][size_t{0}]["instances"].items()) {
    count += each["state"].AsString() == "serving";
  }
  return count;
}

// Deploys version `v` of /web, which has a canary, together with that of /api.
std::string PutWebAndApi(MarathonCluster& c, int v,
                         absl::string_view api_dependency = "") {
  const char* const small = "'cmd': 'sleep 100000', 'cpus': 0.1, 'mem': 32";
  return c
      .Call("PUT", "/v2/apps?verify=true",
            StrCat("[{'id': '/web', ", small, ", ", WithCanary(v),
                   "}, {'id': '/api', ", small, ", 'env': {'V': '", v,
                   "'}, 'dependencies': [", api_dependency, "]}]"))
      .headers.Get("Marathon-Deployment-Id")
      .value_or("");
}

SCENARIO(Verification, AnInstanceServesThroughoutItsMinimumUptime) {
  MarathonCluster c(world);
  for (const char* checks :
       {"'healthChecks': [{'intervalSeconds': 2}]",
        "'healthChecks': [], 'readinessChecks': [{'portName': 'default', "
        "'intervalSeconds': 2, 'timeoutSeconds': 1}]"}) {
    const int old = c.Count("/web");
    const std::string deployment =
        c.Put("/web",
              StrCat(checks,
                     ", 'env': {'STATUS': '503'}, 'labels': "
                     "{'QUORATE_DEPLOY_MIN_UPTIME_SECONDS': '120'}"),
              kVerify);
    world.RunFor(150s);
    EXPECT_NOW(CountServing(c) == old);
    for (RunningCommand* command : c.Running("/web"))
      command->env["STATUS"] = "200";
    world.RunFor(5s);
    EXPECT_NOW(CountServing(c) == old + 1);
    FailOver(c);
    EXPECT_NOW(CountServing(c) == old + 1);
    world.RunFor(1min);
    EXPECT_NOW(!c.Succeeded(deployment) && c.Count("/web") == old + 1);
    EXPECT_SOON(c.Succeeded(deployment), 2min);
  }
}

SCENARIO(Verification, AForcedScalingFinishesTheUpgrade) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", "'instances': 2, 'env': {'V': '1'}");
  EXPECT_SOON(c.Succeeded(first), 30s);
  c.Put("/web", "'env': {'V': '2'}", kVerify);
  const std::string forced = c.Put("/web", "'instances': 3", "?force=true");
  EXPECT_SOON(c.Succeeded(forced), 1min);
  EXPECT_NOW(c.Count("/web", "2") == 3 && c.Count("/web") == 3);
}

SCENARIO(Verification, APortIsNotAssignedWhileItsDeletionCanBeUndone) {
  MarathonCluster c(world);
  const auto create = [&](const std::string& id) {
    c.Put(id, "'labels': {'QUORATE_DRAIN_SECONDS': '300'}");
    return c.Get("/v2/apps" + id)["app"]["portDefinitions"][size_t{0}]["port"]
        .AsInt();
  };
  EXPECT_NOW(create("/shop") == 10000);
  EXPECT_SOON(c.state().deployments.empty(), 30s);
  c.Call("DELETE", "/v2/apps/shop");
  if (world.seed() % 2 == 0) FailOver(c);
  EXPECT_NOW(create("/test") == 10001);
  EXPECT_SOON(c.state().deployments.empty(), 10min);
  EXPECT_NOW(create("/later") == 10000);
}

SCENARIO(Verification, InstancesThatDoNotStayUpLeaveTheOldOnesRunning) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", "'instances': 2, 'env': {'V': '1'}");
  EXPECT_SOON(c.Succeeded(first), 30s);
  c.on_change = [&] { EXPECT_NOW(c.Count("/web", "1") == 2); };
  for (const char* command : {"exit 127", "sleep 3; exit 1", "sleep 3"}) {
    const std::string broken = c.Put(
        "/web", StrCat("'env': {'V': '2'}, 'cmd': '", command, "'"), kVerify);
    if (StrContains(command, "exit 1")) FailOver(c);
    EXPECT_SOON(c.Ended(broken, Result::kFailed), 1min);
    EXPECT_NOW(StrContains(c.state().FindOutcome(broken)->reason,
                           "/web: the new task web.instance-"));
    EXPECT_SOON(c.state().deployments.empty() && c.Count("/web") == 2, 1min);
    EXPECT_NOW(c.Get("/v2/apps/web")["app"]["env"]["V"].AsString() == "1");
  }
  c.on_change = nullptr;
  const std::string plain = c.Put("/web", "'cmd': 'sleep 3; exit 1'");
  EXPECT_SOON(c.Succeeded(plain), 30s);
}

SCENARIO(Verification, ARollbackSkipsTheUpgradeThatWasSuperseded) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", "'instances': 2, 'env': {'V': '1'}");
  EXPECT_SOON(c.Succeeded(first), 30s);
  c.on_change = [&] { EXPECT_NOW(c.Count("/web", "1") == 2); };
  c.Put("/web", "'env': {'V': '2'}, 'cmd': 'sleep 4; exit 1'", kVerify);
  const std::string forced =
      c.Put("/web", "'env': {'V': '3'}, 'cmd': 'sleep 4; exit 1'",
            "?verify=true&force=true");
  if (world.seed() % 2 == 0) FailOver(c);
  EXPECT_SOON(c.Ended(forced, Result::kFailed), 1min);
  EXPECT_SOON(c.state().deployments.empty() && c.Count("/web") == 2, 1min);
  EXPECT_NOW(c.Get("/v2/apps/web")["app"]["env"]["V"].AsString() == "1");
}

SCENARIO(Verification, ASlowStartAndALostAgentAreNoFailures) {
  MarathonCluster c(world);
  const std::string slow = c.Put(
      "/web",
      "'instances': 2, 'cmd': 'sleep 1000000', 'env': {'STATUS': '503'}, "
      "'healthChecks': [{'intervalSeconds': 5, 'gracePeriodSeconds': 3600}]",
      kVerify);
  world.RunFor(10min);
  REQUIRE_NOW(c.Count("/web") == 2);
  c.Running("/web").front()->agent->Kill();
  EXPECT_SOON(c.Starts("/web").size() > 2, 10min);
  world.RunFor(10s);
  for (RunningCommand* command : c.Running("/web"))
    command->env["STATUS"] = "200";
  EXPECT_SOON(c.Succeeded(slow), 1min);
  EXPECT_NOW(c.state().catalog.FindSpec("/web")->labels.empty());
}

SCENARIO(Verification, ARebootRollsNothingBack) {
  MarathonCluster c(world);
  const std::string app = c.Put("/web", "'instances': 1", kVerify);
  EXPECT_SOON(c.Count("/web") == 1, 30s);
  sim::AgentNode& agent = *c.Running("/web").front()->agent;
  agent.LosePower();
  agent.Restart();
  EXPECT_SOON(c.Succeeded(app), 2min);
  EXPECT_NOW(c.Count("/web") == 1 && c.Starts("/web").size() == 2);
}

SCENARIO(Verification, MaxFailuresToleratesSomeFailures) {
  MarathonCluster c(world);
  const std::string broken =
      c.Put("/web",
            "'cmd': 'sleep 1; exit 1', 'labels': {'QUORATE_MAX_FAILURES': '3'}",
            kVerify);
  EXPECT_SOON(c.Ended(broken, Result::kFailed), 1min);
  EXPECT_SOON(c.state().workloads.empty(), 30s);
  EXPECT_NOW(c.Starts("/web").size() == 3);
}

SCENARIO(Canary, AHoldShowsInTheViewsAndOutlastsTheDeadline) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", WithCanary(1));
  EXPECT_SOON(c.Succeeded(first), 30s);
  EXPECT_NOW(c.Call("POST", "/v2/quorate/promote/web").status == 409);
  EXPECT_NOW(c.Call("POST", "/v2/quorate/promote/other").status == 404);
  const std::string upgrade =
      c.Put("/web", WithCanary(2, ", 'QUORATE_DEPLOY_DEADLINE_SECONDS': '60'"));
  EXPECT_NOW(c.Call("POST", "/v2/quorate/promote/web").status == 409);
  EXPECT_SOON(IsHeld(c), 30s);
  world.RunFor(1s);
  FailOver(c);
  world.RunFor(10min);
  EXPECT_NOW(c.Count("/web", "1") == 3 && c.Count("/web", "2") == 1);
  const json::Value app =
      c.Get("/v2/quorate/deployments/" + upgrade)["actions"][size_t{0}];
  EXPECT_NOW(app["status"].AsString() == "Canary" &&
             app["canary"]["available"].AsInt() == 1);
  EXPECT_NOW(StrContains(app["reason"].AsString(), "'mesos promote /web'"));
  EXPECT_NOW(StrContains(c.Call("GET", "/v2/deployments").body, "\"held\""));
  EXPECT_NOW(c.Call("POST", "/v2/quorate/promote/web").status == 200);
  EXPECT_SOON(c.Succeeded(upgrade), 1min);
  EXPECT_NOW(c.Count("/web", "2") == 3 && c.Count("/web") == 3);
}

SCENARIO(Canary, OnlyAnUnbrokenHealthyPeriodPromotes) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", WithCanary(1));
  EXPECT_SOON(c.Succeeded(first), 30s);
  const std::string upgrade =
      c.Put("/web", WithCanary(2, ", 'QUORATE_CANARY_PROMOTE_SECONDS': '60'"));
  EXPECT_SOON(IsHeld(c), 30s);
  world.RunFor(40s);
  REQUIRE_NOW(c.Count("/web", "2") == 1);
  std::string& status = c.Running("/web", "2").front()->env["STATUS"];
  status = "500";
  world.RunFor(6s);
  status = "200";
  world.RunFor(50s);
  EXPECT_NOW(IsHeld(c));
  EXPECT_SOON(c.Succeeded(upgrade), 1min);
  EXPECT_NOW(c.Count("/web", "2") == 3 && c.Count("/web") == 3);
}

SCENARIO(Canary, AnOldInstanceIsReplacedByTheOldVersion) {
  marathon::MarathonOptions options;
  options.engine.max_versions = 1;
  MarathonCluster c(world, 3, options);
  const std::string first = c.Put("/web", WithCanary(1));
  EXPECT_SOON(c.Succeeded(first), 30s);
  const std::string scaled = c.Put("/web", "'instances': 2");
  EXPECT_SOON(c.Succeeded(scaled), 30s);
  c.Put("/web", WithCanary(2));
  EXPECT_SOON(IsHeld(c), 30s);
  c.on_change = [&] { EXPECT_NOW(c.Count("/web", "2") == 1); };
  c.Running("/web", "1").front()->env["STATUS"] = "500";
  EXPECT_SOON(c.Starts("/web").size() == 5, 1min);
  FailOver(c);
  world.RunFor(1min);
  EXPECT_NOW(IsHeld(c) && c.Count("/web", "1") == 2 &&
             c.Starts("/web").size() == 5);
}

SCENARIO(Canary, AnOldInstanceIsReplacedOnlyAfterTheCanariesArePlaced) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", WithCanary(1));
  EXPECT_SOON(c.Succeeded(first), 30s);
  const std::string upgrade =
      c.Put("/web", StrCat("'disk': 100000000, ",
                           WithCanary(2,
                                      ", 'QUORATE_DEPLOY_DEADLINE_SECONDS': "
                                      "'300'")));
  c.Running("/web", "1").front()->env["STATUS"] = "500";
  world.RunFor(4min);
  EXPECT_NOW(c.Count("/web") == 2);
  EXPECT_SOON(c.Ended(upgrade, Result::kFailed), 2min);
  EXPECT_SOON(c.Count("/web", "1") == 3, 1min);
}

SCENARIO(Canary, AForcedChangeOfAnotherAppKeepsTheHold) {
  MarathonCluster c(world);
  const std::string first = PutWebAndApi(c, 1);
  EXPECT_SOON(c.Succeeded(first), 30s);
  const std::string upgrade = PutWebAndApi(c, 2);
  EXPECT_SOON(IsHeld(c), 30s);
  c.Call("PUT", "/v2/apps/api?force=true", "{'instances': 2}");
  EXPECT_NOW(IsHeld(c) && c.Ended(upgrade, Result::kCancelled));
  if (world.seed() % 2 == 0) FailOver(c);
  c.Running("/web", "1").front()->env["STATUS"] = "500";
  world.RunFor(5min);
  EXPECT_NOW(c.Count("/api") == 2 && c.Count("/api", "2") == 2);
  EXPECT_NOW(IsHeld(c) && c.Count("/web", "1") == 3 &&
             c.Count("/web", "2") == 1);
  EXPECT_NOW(c.Call("POST", "/v2/quorate/promote/web").status == 200);
  EXPECT_SOON(c.state().deployments.empty(), 1min);
  EXPECT_NOW(c.Count("/web", "2") == 3 && c.Count("/web") == 3);
}

SCENARIO(Canary, ADependentFollowsTheUpgradeThatWasTakenOver) {
  MarathonCluster c(world);
  const std::string first = PutWebAndApi(c, 1, "'/web'");
  EXPECT_SOON(c.Succeeded(first), 1min);
  for (const bool promote : {false, true}) {
    PutWebAndApi(c, 2, "'/web'");
    EXPECT_SOON(IsHeld(c), 1min);
    c.Call("PUT", "/v2/apps/web?force=true", "{'instances': 2}");
    c.Call("PUT", "/v2/apps/web?force=true", "{'instances': 4}");
    if (world.seed() % 2 == 0) FailOver(c);
    world.RunFor(2min);
    const std::string forced = c.workload("/web").deployment_id;
    EXPECT_NOW(
        c.Count("/api", "2") == 0 &&
        StrContains(c.WaitReason("/api"), "waits for deployment " + forced));
    promote ? c.Call("POST", "/v2/quorate/promote/web")
            : c.Call("DELETE", "/v2/deployments/" + forced);
    EXPECT_SOON(c.state().deployments.empty(), 1min);
    const std::string v = promote ? "2" : "1";
    EXPECT_NOW(c.Count("/web", v) == 4 && c.Count("/api", v) == 1);
    EXPECT_NOW(c.Get("/v2/apps/api")["app"]["env"]["V"].AsString() == v);
  }
}

SCENARIO(OneShot, AnEarlyExitDoesNotReplaceARunningInstance) {
  MarathonCluster c(world);
  const std::string label = "'labels': {'QUORATE_RESTART': 'on-failure'}";
  const std::string first = c.Put("/web", label + ", 'env': {'V': '1'}");
  EXPECT_SOON(c.Succeeded(first), 30s);
  const std::string second =
      c.Put("/web", label + ", 'env': {'V': '2'}, 'cmd': 'true'", kVerify);
  EXPECT_SOON(c.Ended(second, Result::kFailed), 1min);
  EXPECT_SOON(c.state().deployments.empty(), 1min);
  EXPECT_NOW(c.Count("/web", "1") == 1);
}

SCENARIO(Canary, AForcedChangeNeverSpreadsAVersionThatWasNotPromoted) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", WithCanary(1));
  EXPECT_SOON(c.Succeeded(first), 30s);
  c.on_change = [&] {
    EXPECT_NOW(c.Count("/web", "1") >= 3 && c.Count("/web", "2") <= 1);
  };
  c.Put("/web", WithCanary(2));
  EXPECT_SOON(IsHeld(c), 30s);
  c.Put("/web", "'instances': 4", "?force=true");
  world.RunFor(1min);
  EXPECT_NOW(IsHeld(c));
  EXPECT_NOW(StrContains(
      c.Call("PUT", "/v2/apps/web?dryRun=true", "{'instances': 0}").body,
      "gives up the upgrade"));
  const std::string third = c.Put("/web", WithCanary(3), "?force=true");
  EXPECT_SOON(IsHeld(c) && c.Count("/web", "3") == 1, 30s);
  c.Running("/web", "3").front()->env["STATUS"] = "500";
  EXPECT_SOON(c.Ended(third, Result::kFailed), 1min);
  EXPECT_SOON(c.state().deployments.empty() && c.Count("/web") == 4, 1min);
  EXPECT_NOW(c.Get("/v2/apps/web")["app"]["env"]["V"].AsString() == "1");
}

SCENARIO(Canary, ARestoredVersionThatWasNeverPromotedGetsCanaries) {
  MarathonCluster c(world);
  const std::string first = c.Put("/web", WithCanary(1));
  EXPECT_SOON(c.Succeeded(first), 30s);
  c.Put("/web", WithCanary(2));
  const std::string second(c.Get("/v2/apps/web")["app"]["version"].AsString());
  c.Put("/web", WithCanary(3), "?force=true");
  EXPECT_SOON(IsHeld(c) && c.Count("/web", "3") == 1, 1min);
  c.Put("/web", WithCanary(2), "?force=true&restores=" + second);
  world.RunFor(1min);
  EXPECT_NOW(IsHeld(c) && c.Count("/web", "1") == 3 &&
             c.Count("/web", "2") == 1);
}

}  // namespace
}  // namespace quorate::scenarios
