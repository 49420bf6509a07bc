// An app's uploaded files, its image's HEALTHCHECK, and the pull before an
// upgrade.

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/substitute.h"
#include "core/protocol/volumes/archive.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"
#include "sim/models/provisioning/steps.h"

namespace quorate::scenarios {
namespace {

struct ReleaseSetup {
  explicit ReleaseSetup(sim::World& world,
                        const marathon::MarathonOptions& options = {})
      : c(world, 3, options) {
    for (sim::AgentNode* agent : c.cluster.agents()) {
      agent->ChangeFlags([&](agent::AgentOptions& flags) {
        sim::AddProvisioningSteps(*agent, remote, {}, &flags);
      });
      agent->Kill();
      agent->Restart();
    }
    c.cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  }

  // The file has three chunks. Returns its digest, or the error.
  std::string Upload(char letter) {
    const http::Response answer = c.Call(
        "POST", "/v2/quorate/files/a",
        volumes::EncodeArchive({{"", {.data = std::string(400'000, letter)}}}));
    return std::string(
        json::Parse(answer.body).value()["digest"].AsString(answer.body));
  }
  bool Has(const std::string& digest) {
    return c.Call("GET", "/v2/quorate/files/a/" + digest).status == 200;
  }
  static std::string Mounting(const std::string& digest) {
    return absl::Substitute(
        "'container':{'type':'MESOS','volumes':[{'containerPath':'conf',"
        "'mode':'RO','external':{'provider':'files','name':'$0'}}]}",
        digest);
  }

  sim::Remote::Image& Image(int version) {
    return remote.images[absl::StrCat("registry.test/a:", version)];
  }
  // The app or pod /a stops before its successor starts.
  std::string Release(int version, const std::string& query = "",
                      const std::string& checks = "") {
    constexpr char kStopsFirst[] =
        "{'minimumHealthCapacity':0,'maximumOverCapacity':0}";
    if (!is_pod) {
      return c.Put(
          "/a",
          absl::Substitute(
              "'container':{'type':'MESOS','docker':{'image':'registry.test/"
              "a:$0'}},'env':{'V':'$0'},'upgradeStrategy':$1,'healthChecks':[$"
              "2]",
              version, kStopsFirst, checks),
          query);
    }
    const std::string pod = absl::Substitute(
        "{'id':'/a','environment':{'V':'$0'},'scheduling':{'upgrade':$1},"
        "'containers':[{'name':'main','resources':{'cpus':0.1,'mem':32},"
        "'image':{'kind':'DOCKER','id':'registry.test/a:$0'}}]}",
        version, kStopsFirst);
    return c.Call("PUT", "/v2/pods/a" + query, pod)
        .headers.Get("Marathon-Deployment-Id")
        .value_or("");
  }
  bool Failed(const std::string& deployment) {
    return c.Ended(deployment, marathon::DeploymentOutcome::Result::kFailed) &&
           c.state().deployments.empty();
  }

  bool is_pod = false;
  sim::Remote remote;
  MarathonCluster c;
};

SCENARIO(AppFiles, AreKeptWhileADefinitionNamesThem) {
  marathon::MarathonOptions options;
  options.engine.max_versions = 2;
  ReleaseSetup s(world, options);
  const std::string first = s.Upload('a');
  const std::string second = s.Upload('b');
  const std::string unused = s.Upload('c');
  for (const std::string& digest : {first, second}) {
    const std::string deployment =
        s.c.Put("/a", ReleaseSetup::Mounting(digest));
    REQUIRE_SOON(s.c.Succeeded(deployment), 1min);
  }
  EXPECT_NOW(s.c.Call("PUT", "/v2/apps/b",
                      "{'cmd':'true'," + ReleaseSetup::Mounting(first) + "}")
                 .status == 422);
  s.c.marathon.AwaitLeader().Kill();
  world.RunFor(12min);
  EXPECT_NOW(s.Has(first) && s.Has(second) && !s.Has(unused));
  for (const int count : {5, 4}) {
    const std::string edit = s.c.Put(
        "/a",
        absl::StrCat("'instances':", count, ",'labels':{'A':'", count, "'}"));
    REQUIRE_SOON(s.c.Succeeded(edit), 1min);
  }
  world.RunFor(11min);
  EXPECT_NOW(!s.Has(first) && s.Has(second) && s.c.Count("/a") == 4);
}

SCENARIO(AppFiles, OnlyThoseOfOldVersionsMakeRoom) {
  marathon::MarathonOptions options;
  options.engine.max_file_bytes = 1'700'000;  // For three.
  ReleaseSetup s(world, options);
  std::vector<std::string> digests;
  for (const char letter : {'a', 'b', 'c'}) {
    digests.push_back(s.Upload(letter));
    const std::string deployment =
        s.c.Put("/a", ReleaseSetup::Mounting(digests.back()));
    REQUIRE_SOON(s.c.Succeeded(deployment), 1min);
  }
  EXPECT_NOW(s.Has(s.Upload('d')));
  EXPECT_NOW(absl::StrContains(s.Upload('e'), "--max_file_bytes"));
  EXPECT_NOW(!s.Has(digests[0]) && s.Has(digests[1]) && s.Has(digests[2]));
  const http::Response rollback = s.c.Call(
      "PUT", "/v2/apps/a", "{" + ReleaseSetup::Mounting(digests[0]) + "}");
  EXPECT_NOW(absl::StrContains(rollback.body, "have made room"));
}

SCENARIO(ImageHealth, RunsOnlyWhenAskedForAndSurvivesTheAgent) {
  constexpr char kCheck[] = "{'protocol':'IMAGE'}";
  ReleaseSetup s(world);
  s.Image(1).health_check = "false";
  s.Image(2).health_check = "true";
  s.Image(3).health_check = "";
  const std::string unchecked = s.Release(1);
  world.RunFor(1min);
  REQUIRE_NOW(s.c.Succeeded(unchecked) && s.c.Starts("/a").size() == 1);
  const std::string checked = s.Release(1, "?verify=true", kCheck);
  REQUIRE_SOON(s.Failed(checked), 2min);
  for (const int version : {2, 3}) {
    const std::string deployment = s.Release(version, "", kCheck);
    REQUIRE_SOON(s.c.Succeeded(deployment), 20s);
    const auto& instances = s.c.workload("/a").instances.all();
    const std::string id = instances.begin()->first;
    sim::AgentNode& agent = *s.c.Running("/a").front()->agent;
    agent.Kill();
    world.RunFor(8s);
    agent.Restart();
    world.RunFor(3min);
    EXPECT_NOW(instances.contains(id) && instances.at(id).healthy() == true);
  }
  // A load balancer must not take it for a check of the app's port.
  EXPECT_NOW(!absl::StrContains(s.c.Call("GET", "/v2/quorate/services").body,
                                "IMAGE"));
}

SCENARIO(EarlyPulls, TheOldInstanceServesUntilTheImageIsThere) {
  ReleaseSetup s(world);
  s.is_pod = world.seed() % 2 == 0;
  s.Image(1);
  s.Image(2).behavior.delay = 90s;
  const std::string first = s.Release(1);
  REQUIRE_SOON(s.c.Succeeded(first), 1min);
  const std::string upgrade = s.Release(2);
  world.RunFor(10s);
  EXPECT_NOW(absl::StrContains(s.c.WaitReason("/a"), "downloaded so far"));
  s.c.marathon.AwaitLeader().Kill();
  REQUIRE_SOON(s.c.Count("/a", "1") == 0, 3min);
  REQUIRE_SOON(s.c.Succeeded(upgrade), 10s);
  EXPECT_NOW(s.remote.requests["registry.test/a:2"] == 1);
}

SCENARIO(EarlyPulls, AMissingImageStopsNothing) {
  ReleaseSetup s(world);
  s.is_pod = world.seed() % 2 == 0;
  s.Image(1);
  const std::string first = s.Release(1);
  REQUIRE_SOON(s.c.Succeeded(first), 1min);
  const std::string verified = s.Release(2, "?verify=true");
  REQUIRE_SOON(s.Failed(verified), 20s);
  const std::string waiting = s.Release(2);
  world.RunFor(100s);
  EXPECT_NOW(s.c.Count("/a", "1") == 1 && s.c.Starts("/a").size() == 1);
  EXPECT_NOW(absl::StrContains(s.c.WaitReason("/a"), "has no such image"));
  s.Image(2);
  REQUIRE_SOON(s.c.Succeeded(waiting), 1min);
}

}  // namespace
}  // namespace quorate::scenarios
