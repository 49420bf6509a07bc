// The policies of Compose services, in the definitions that 3.1 wrote for them.

#include <memory>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/containerizer/launch_step.h"
#include "core/base/json/copy.h"
#include "core/cli/workloads/workload_views.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/client/decode.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

constexpr char kShopWeb[] = "/shop/web";
constexpr char kServiceStopsFirst[] =
    "'upgradeStrategy': {'minimumHealthCapacity': 0, 'maximumOverCapacity': 0}";

// Returns the id of the verified deployment.
std::string PutService(MarathonCluster& c, const std::string& id,
                       const std::string& fields,
                       const std::string& label = "") {
  return c.Put(
      id,
      absl::StrCat(fields, ", 'labels': {'QUORATE_COMPOSE_SERVICE': 's'",
                   label.empty() ? "" : ", ", label, "}"),
      "?verify=true");
}

void DeployService(sim::World& world, MarathonCluster& c, const std::string& id,
                   const std::string& fields, const std::string& label = "") {
  const std::string deployment = PutService(c, id, fields, label);
  EXPECT_SOON(c.Succeeded(deployment), 2min);
}

marathon::MarathonOptions ReplacingOnSuspicion() {
  marathon::MarathonOptions options;
  options.engine.replace_on_suspicion = true;
  return options;
}

SCENARIO(Service, ALimitOnRestartsDoesNotExcuseACrashingRelease) {
  MarathonCluster c(world);
  const auto release = [](const char* command, int version) {
    return absl::StrCat(
        "'instances': 3, 'upgradeStrategy': {'maximumOverCapacity': 0}, 'cmd': "
        "'",
        command, "', 'env': {'V': '", version, "'}");
  };
  const std::string limit =
      "'QUORATE_MAX_FAILURES': '6', 'QUORATE_DRAIN_SECONDS': '7'";
  DeployService(world, c, kShopWeb, release("sleep 9999", 1), limit);
  const std::string broken =
      PutService(c, kShopWeb, release("sleep 25; exit 1", 2), limit);
  EXPECT_SOON(c.Ended(broken, marathon::DeploymentOutcome::Result::kFailed),
              30s);
  EXPECT_SOON(c.Count(kShopWeb, "1") == 3 && c.Count(kShopWeb) == 3, 1min);
}

SCENARIO(Service, RunningInstancesAdoptPoliciesAndRoutes) {
  MarathonCluster c(world);
  const auto routes = [&] {
    return json::ToText(c.Get("/v2/quorate/services"));
  };
  DeployService(world, c, kShopWeb, kServiceStopsFirst,
                "'HAPROXY_0_VHOST': 'old.test'");
  const std::string labels =
      "'HAPROXY_0_VHOST': 'new.test', 'QUORATE_DRAIN_SECONDS': '60'";
  DeployService(
      world, c, kShopWeb,
      "'instances': 2, 'upgradeStrategy': {'minimumHealthCapacity': 1}",
      labels);
  // This change cannot finish, and is undone with its route.
  const std::string stuck =
      PutService(c, kShopWeb, "'instances': 3",
                 "'HAPROXY_0_VHOST': 'old.test', "
                 "'QUORATE_DEPLOY_MIN_UPTIME_SECONDS': '999'");
  EXPECT_SOON(c.Count(kShopWeb) == 3, 30s);
  EXPECT_NOW(!absl::StrContains(routes(), "new.test"));
  c.Call("DELETE", "/v2/deployments/" + stuck);
  EXPECT_SOON(c.state().deployments.empty(), 2min);
  sim::FrameworkHostNode& leader = c.marathon.AwaitLeader();
  leader.Kill();
  c.marathon.AwaitLeaderOtherThan(leader);
  world.RunFor(20s);
  EXPECT_NOW(absl::StrContains(routes(), "new.test") &&
             !absl::StrContains(routes(), "old.test"));
  EXPECT_NOW(c.Starts(kShopWeb).size() == 3);
  PutService(c, kShopWeb, "'env': {'V': '2'}", labels);
  world.RunFor(50s);
  EXPECT_NOW(c.Count(kShopWeb) == 4);
  EXPECT_SOON(c.Count(kShopWeb) == 2 && c.Count(kShopWeb, "2") == 2, 1min);
}

SCENARIO(Service, TheCrashOfAnEarlierInstanceDoesNotUndoANewPolicy) {
  MarathonCluster c(world);
  DeployService(world, c, kShopWeb, "'cmd': 'sleep 100; exit 1'");
  world.RunFor(80s);
  DeployService(world, c, kShopWeb,
                "'cmd': 'sleep 100; exit 1', 'instances': 2",
                "'QUORATE_DEPLOY_MIN_UPTIME_SECONDS': '30'");
  EXPECT_NOW(c.Starts(kShopWeb).size() == 3);
}

SCENARIO(Service, ALongerDeadlineFinishesTheUpgradeThatMissedIt) {
  MarathonCluster c(world);
  DeployService(world, c, kShopWeb, "'instances': 2");
  const std::string next = "'instances': 2, 'env': {'V': '2'}";
  const std::string labels =
      "'QUORATE_DEPLOY_ON_FAILURE': 'stop', "
      "'QUORATE_DEPLOY_MIN_UPTIME_SECONDS': '20', "
      "'QUORATE_DEPLOY_DEADLINE_SECONDS': ";
  PutService(c, kShopWeb, next, labels + "'5'");
  world.RunFor(30s);
  EXPECT_NOW(c.state().deployments.empty() && c.Count(kShopWeb, "2") == 0);
  DeployService(world, c, kShopWeb, next, labels + "'90'");
  EXPECT_NOW(c.Count(kShopWeb) == 2 && c.Count(kShopWeb, "2") == 2);
}

SCENARIO(Service, ANewPolicyHoldsACancelledUpgradeAtItsCanariesAgain) {
  MarathonCluster c(world);
  const std::string canary = "'QUORATE_CANARY_INSTANCES': '1'";
  DeployService(world, c, kShopWeb, "'instances': 3, 'env': {'V': '1'}",
                canary);
  const std::string next = "'instances': 3, 'env': {'V': '2'}";
  const std::string upgrade = PutService(c, kShopWeb, next, canary);
  world.RunFor(30s);
  c.Call("DELETE", "/v2/deployments/" + upgrade + "?force=true");
  world.RunFor(30s);
  const std::string policy =
      PutService(c, kShopWeb, next, canary + ", 'team': 'a'");
  world.RunFor(1min);
  EXPECT_NOW(c.state().deployments.contains(policy) &&
             c.Count(kShopWeb, "1") >= 2);
  c.Call("POST", "/v2/quorate/promote/shop/web");
  EXPECT_SOON(c.Succeeded(policy), 2min);
  EXPECT_NOW(c.Count(kShopWeb) == 3 && c.Count(kShopWeb, "2") == 3);
  const size_t starts = c.Starts(kShopWeb).size();
  DeployService(world, c, kShopWeb, next, canary);
  EXPECT_NOW(c.Starts(kShopWeb).size() == starts);
}

SCENARIO(Service, OneThatHasEndedRunsAgainOnlyIfItsPolicySaysSo) {
  MarathonCluster c(world);
  const std::string command = "'cmd': 'sleep 20'";
  const std::string may_end = "'QUORATE_RESTART': 'on-failure'";
  DeployService(world, c, kShopWeb, command, may_end);
  world.RunFor(30s);
  DeployService(world, c, kShopWeb, command, may_end + ", 'team': 'a'");
  EXPECT_NOW(c.Starts(kShopWeb).size() == 1);
  DeployService(world, c, kShopWeb, command);
  EXPECT_NOW(c.Count(kShopWeb) == 1);
}

SCENARIO(Service, SingleReplicasTakeDifferentHosts) {
  MarathonCluster c(world, /*agents=*/4);
  std::set<std::string> hosts;
  for (const char* id : {"/shop/a", "/shop/b", "/shop/c", "/blog/a"}) {
    DeployService(world, c, id, kServiceStopsFirst);
    for (RunningCommand* each : c.Running(id)) hosts.insert(each->env["HOST"]);
  }
  EXPECT_NOW(hosts.size() == 4);
}

SCENARIO(Service, OneWithoutDataLeavesADeadHostWithinSeconds) {
  MarathonCluster c(world, /*agents=*/3, ReplacingOnSuspicion());
  const size_t replicas = world.seed() % 2 == 0 ? 1 : 6;
  // A single replica that stops first may be a scheduler, and waits longer.
  DeployService(world, c, kShopWeb,
                replicas == 1 ? "'instances': 1"
                              : absl::StrCat(kServiceStopsFirst,
                                             ", 'instances': ", replicas));
  c.Running(kShopWeb).at(0)->agent->LosePower();
  EXPECT_SOON(c.Starts(kShopWeb).size() == (replicas == 1 ? 2 : 8), 15s);
}

// Reports what the runtime's step does for an image such as that of Redis.
class UnmountedVolumeStep final : public agent::LaunchStep {
 public:
  Stage stage() const override { return Stage::kRuntime; }
  void Prepare(agent::Launch& launch, Done done) override {
    launch.unmounted_volumes = "/data";
    done(absl::OkStatus());
  }
};

SCENARIO(Service, DataInAnImagesVolumeWaitsForItsHostUntilALabelGivesItUp) {
  MarathonCluster c(world, /*agents=*/3, ReplacingOnSuspicion());
  for (sim::AgentNode* node : c.cluster.agents()) {
    node->ChangeFlags([](agent::AgentOptions& flags) {
      flags.launch_steps.emplace_back(
          [](auto&&...) { return std::make_unique<UnmountedVolumeStep>(); });
    });
    node->Kill();
    node->Restart();
  }
  world.RunFor(1min);
  DeployService(world, c, kShopWeb, "'instances': 1");
  c.Running(kShopWeb).at(0)->agent->LosePower();
  world.RunFor(30s);
  EXPECT_NOW(c.Starts(kShopWeb).size() == 1);
  PutService(c, kShopWeb, "'instances': 1",
             world.seed() % 2 == 0 ? "'QUORATE_LOST_HOST': 'replace'"
                                   : "'QUORATE_IMAGE_VOLUMES': 'discard'");
  EXPECT_SOON(c.Starts(kShopWeb).size() == 2, 10s);
}

SCENARIO(Service, AnUnreachableInstanceFollowsANewTimeout) {
  MarathonCluster c(world);
  const auto waits = [](int seconds) {
    return absl::StrCat(
        "'unreachableStrategy': {'expungeAfterSeconds': 9999, "
        "'inactiveAfterSeconds': ",
        seconds, "}");
  };
  DeployService(world, c, kShopWeb, waits(9000));
  c.Running(kShopWeb).at(0)->agent->LosePower();
  world.RunFor(3min);
  EXPECT_NOW(c.Starts(kShopWeb).size() == 1);
  PutService(c, kShopWeb, waits(1));
  EXPECT_SOON(c.Starts(kShopWeb).size() == 2, 10s);
}

SCENARIO(Service, OneThatWaitsForItsHostIsNotShownAsHealthy) {
  MarathonCluster c(world, /*agents=*/3, ReplacingOnSuspicion());
  DeployService(world, c, kShopWeb,
                "'healthChecks': [{'protocol': 'COMMAND', 'command': {'value': "
                "'true'}}]");
  DeployService(world, c, kShopWeb, "'instances': 1",
                "'QUORATE_LOST_HOST': 'wait'");
  c.Running(kShopWeb).at(0)->agent->LosePower();
  world.RunFor(40s);
  EXPECT_NOW(c.Starts(kShopWeb).size() == 1);
  const answers::AppSummary app =
      client::As<answers::AppList>(c.Get("/v2/quorate/apps")).apps().at(0);
  EXPECT_NOW(app.running() == 0 && app.healthy() == 0);
  const std::string shown = absl::StrJoin(
      cli::InstanceLines(c.Get("/v2/apps/shop/web/tasks"), {},
                         answers::ToVector(app.suspected_task_ids())),
      "\n");
  EXPECT_NOW(absl::StrContains(shown, "host is silent  unknown"));
  EXPECT_SOON(c.Starts(kShopWeb).size() == 2, 2min);
}

}  // namespace
}  // namespace quorate::scenarios
