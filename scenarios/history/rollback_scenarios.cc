// Rollbacks and verdicts in the situations that the sequences of commands lack.

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/stall.h"
#include "sim/cluster/stack/git_server.h"

namespace quorate::scenarios {
namespace {

using sim::stack::Exit;
using sim::stack::GitServer;

std::string WithRelease(int release, const std::string& keys) {
  return absl::StrCat("environment: [REVISION=", release, "], ", keys);
}

// Such as "2 2".
std::string ReleasesOfWeb(Stall& s) {
  std::string text;
  for (const StallInstance* each : s.stack.instances.Running("/stall/web"))
    absl::StrAppend(&text, text.empty() ? "" : " ", each->revision);
  return text;
}

bool IsServed(Stall& s, int port) {
  return !s.stack.product.balancer.Servers()[port].empty();
}

SCENARIO(History, AGlobalServiceRollsBackTwiceWhileAHostIsOff) {
  Stall s(world);
  for (int release = 1; release <= 3; ++release)
    s.Expect(s.Run(WithRelease(release, "deploy: {mode: global}"), {}), true,
             "succeeded");
  sim::AgentNode& host = *s.stack.product.cluster.agents().back();
  host.LosePower();
  world.RunFor(1min);
  for (const char* expected : {"2 2", "1 1"}) {
    s.Expect(s.stack.mesos.Run("rollback stall"), true, "succeeded");
    EXPECT_NOW(ReleasesOfWeb(s) == expected);
  }
  EXPECT_NOW(
      !absl::StrContains(s.stack.mesos.Run("projects").output, "Interrupted"));
  host.Restart();
  EXPECT_SOON(ReleasesOfWeb(s) == "1 1 1", 3min);
}

SCENARIO(History, ARollbackToAnEqualVersionDecidesTheNextOne) {
  Stall s(world);
  for (const int release : {1, 2, 3, 2})
    s.Expect(s.Run(WithRelease(release, "init: false"), {}), true, "succeeded");
  s.Expect(s.stack.mesos.Run("rollback stall 2"), true, "succeeded");
  s.Expect(s.stack.mesos.Run("rollback stall 2"), true, "nothing to change");
  s.Expect(s.stack.mesos.Run("rollback stall"), true, "succeeded");
  EXPECT_NOW(ReleasesOfWeb(s) == "1");
}

SCENARIO(History, AServiceReturnsToAnEqualRevision) {
  Stall s(world);
  std::string second;
  for (const int release : {1, 2, 3, 2}) {
    s.Expect(s.Run(WithRelease(release, "init: false"), {}), true, "succeeded");
    if (release != 2 || !second.empty()) continue;
    const auto web = s.stack.mesos.Marathon({.target = "/v2/apps/stall/web"});
    REQUIRE_NOW(web.ok());
    second = std::string((*web)["app"]["version"].AsString());
  }
  s.Expect(s.stack.mesos.Run("rollback stall/web " + second), true,
           "succeeded");
  s.Expect(s.stack.mesos.Run("rollback stall/web"), true, "succeeded");
  EXPECT_NOW(ReleasesOfWeb(s) == "1");
}

SCENARIO(History, ScalingDisplacesNoRevision) {
  Stall s(world);
  const std::string keys = "deploy: {update_config: {monitor: 1s}}";
  for (int release = 1; release <= 2; ++release)
    s.Expect(s.Run(WithRelease(release, keys), {}), true, "succeeded");
  s.Expect(
      s.stack.mesos.Deploy("app", R"({"id": "/app", "cmd": "sleep 9999"})"),
      true, "");
  s.Expect(
      s.stack.mesos.Deploy("app", R"({"id": "/app", "cmd": "sleep 8888"})"),
      true, "");
  for (int i = 0; i < 52; ++i) {
    for (const char* name : {"stall/web", "/app"})
      s.Expect(s.stack.mesos.Run(absl::StrCat("scale ", name, " ", i % 2)),
               true, "");
  }
  s.Expect(s.stack.mesos.Run("rollback stall/web"), true, "succeeded");
  EXPECT_NOW(ReleasesOfWeb(s) == "1");
  s.Expect(s.stack.mesos.Run("rollback /app"), true, "sleep 9999");
}

SCENARIO(Verdict, APortStaysUntilItsNewServiceAnswers) {
  Stall s(world);
  s.Expect(s.Run(WithRelease(1, "ports: ['8401:80']"), {80}), true,
           "succeeded");
  const auto deploy = [&](int release, const char* command) {
    return s.Run(
        WithRelease(release,
                    absl::StrCat("expose: [80]}\n  proxy: {image: "
                                 "registry.test/a:1, ports: ['8401:80'], "
                                 "depends_on: [web], command: [/bin/sh, -c, ",
                                 command, "]")),
        {80}, " --detach");
  };
  // The old service is first edited in place, and then upgraded.
  for (const int release : {1, 2}) {
    s.Expect(deploy(release, "exit 1"), true, "");
    const bool was_dead =
        world.RunUntil([&] { return !IsServed(s, 8401); }, 7min);
    EXPECT_NOW(!was_dead);
    EXPECT_NOW(ReleasesOfWeb(s) == "1");
  }
  s.Expect(deploy(2, "sleep 9999"), true, "");
  EXPECT_NOW(!world.RunUntil([&] { return !IsServed(s, 8401); }, 1min));
  s.Expect(s.stack.mesos.Run("stop stall/proxy"), true, "");
  EXPECT_SOON(!IsServed(s, 8401), 10s);
}

SCENARIO(Verdict, APortHasAtLeastTheStartPeriod) {
  Stall s(world);
  s.stack.instances.on_started = [&](const StallInstance& instance) {
    Stall::Sockets(instance).listening = {9000};
    world.After(75s, "the program listens", [&instance] {
      if (!instance.ended) Stall::Sockets(instance).listening = {80, 9000};
    });
  };
  for (int release = 1; release <= 2; ++release) {
    s.stack.mesos.files["/stall/compose.yaml"] = absl::StrCat(
        "services: {web: {image: registry.test/a:1, ",
        WithRelease(release,
                    "ports: ['8401:80'], healthcheck: {test: 'true', interval: "
                    "1s, start_period: 180s}}}"));
    s.Expect(s.stack.mesos.Run("deploy /stall --detach"), true, "");
    world.RunFor(2min);
    EXPECT_NOW(ReleasesOfWeb(s) == absl::StrCat(release));
    EXPECT_NOW(!s.Says("/quorate/history", "not-deployed"));
    s.Expect(s.stack.mesos.Run("projects"), true, "Running");
  }
}

SCENARIO(Verdict, AWorkerMayCloseAPortThatItNeverDeclared) {
  Stall s(world);
  int release = 0;
  for (const char* keys :
       {"healthcheck: {test: 'true', interval: 1s}", "init: false"}) {
    s.Expect(s.Run(WithRelease(++release, keys), {9229}), true, "succeeded");
    s.Expect(s.Run(WithRelease(++release, keys), {}, " --detach"), true, "");
    world.RunFor(6min);
    EXPECT_NOW(ReleasesOfWeb(s) == absl::StrCat(release));
    EXPECT_NOW(s.Says("/v2/quorate/apps", "without listening on port 9229"));
    EXPECT_NOW(s.Says("/v2/quorate/apps", R"("waived":[")"));
  }
}

SCENARIO(Verdict, ARemovedPortIsNotAwaited) {
  Stall s(world);
  s.Expect(s.Run(WithRelease(1, "ports: ['8401:80', '8402:81']"), {80, 81}),
           true, "succeeded");
  for (const auto& [keys, open] :
       {std::pair("ports: ['8401:80']", std::vector<uint16_t>{80}),
        std::pair("init: false", std::vector<uint16_t>{})}) {
    const Exit exit = s.Run(WithRelease(4 - std::ssize(open), keys), open);
    s.Expect(exit, true, "succeeded");
    EXPECT_NOW(world.now() - exit.began < 20s);
    EXPECT_NOW(!absl::StrContains(exit.output, "listening"));
  }
}

SCENARIO(Verdict, AllViewsShowAProjectWithAClosedPortAsDegraded) {
  Stall s(world);
  s.Expect(s.Run("ports: ['8408:8000'], labels: "
                 "[QUORATE_DEPLOY_DEADLINE_SECONDS=20]",
                 {80}),
           false, "not on the published port 8000");
  s.Expect(s.stack.mesos.Run("projects"), true, "Degraded");
  EXPECT_NOW(s.Says("/v2/quorate/projects?view=summary", "Degraded"));
  s.Expect(s.stack.mesos.Run("status"), false, "/stall/web");
}

// The user may have to start the first election, so only an upgrade owes one.
SCENARIO(Verdict, AFirstDeploymentNeedsNoPrimary) {
  Stall s(world);
  s.Expect(s.Run("ports: ['8401:80'], x-primary: {command: exit 1}", {80}),
           true, "succeeded");
  EXPECT_NOW(s.Says("/v2/quorate/apps", R"("waived":["no_primary"])"));
  s.Expect(s.stack.mesos.Run("projects"), true, "Degraded");
}

// The project "stall" follows a repository, which is polled once a minute.
struct FollowedStall : Stall {
  explicit FollowedStall(sim::World& world) : Stall(world, /*master_hosts=*/1) {
    stack.instances.on_started = std::bind_front(&GitServer::OnStarted, &git);
    stack.instances.on_ended = std::bind_front(&GitServer::OnEnded, &git);
    Push();
    Does("follow stall https://git.test/stall", "deployed");
  }
  ~FollowedStall() {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
  }

  void Push() {
    git.commits.push_back(
        {GitServer::ComposeOf(static_cast<int>(git.commits.size()) + 1)});
  }
  void Does(const std::string& line, const std::string& text) {
    Expect(stack.mesos.Run(line), true, text);
  }

  GitServer git{stack};
};

SCENARIO(Commits, ThatTheClusterHasNotSeenYieldToARollbackToo) {
  FollowedStall s(world);
  s.Push();
  s.Does("follow stall --now", "deployed, commit c2");
  s.Push();
  s.Does("rollback stall", "return to version 1");
  world.RunFor(3min);
  s.Does("follow stall", "cancelled, commit c3");
  EXPECT_NOW(ReleasesOfWeb(s) == "1");
  s.Push();
  EXPECT_SOON(ReleasesOfWeb(s) == "4", 3min);
}

SCENARIO(Commits, AreHeldUntilTheProjectStarts) {
  FollowedStall s(world);
  s.Does("stop stall", "commits wait for 'mesos start'");
  s.Push();
  world.RunFor(3min);
  s.Does("follow stall", "commit c2 waits");
  EXPECT_NOW(ReleasesOfWeb(s).empty());
  s.Does("start stall", "commits go on after this start");
  EXPECT_SOON(ReleasesOfWeb(s) == "2", 3min);
  world.RunFor(1min);
  s.Does("follow stall --pause", "commits are held");
  s.Push();
  world.RunFor(3min);
  EXPECT_NOW(ReleasesOfWeb(s) == "2");
}

}  // namespace
}  // namespace quorate::scenarios
