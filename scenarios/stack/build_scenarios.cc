// Images that the masters store, and the sources that projects follow.

#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/definitions/compose/translate.h"
#include "core/protocol/wire/followers.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/built_blog.h"

namespace quorate::scenarios {
namespace {

SCENARIO(BuiltImages, ReachEveryMasterAndStayWhileARollbackNeedsThem) {
  BuiltBlog s(world);
  s.Expect(s.Deploy(1), "send 2 of 2 layers");
  sim::MasterNode& away = s.stack.product.cluster.AwaitLeader(30s);
  away.Kill();
  s.stack.product.cluster.AwaitLeaderOtherThan(away, 60s);
  world.RunFor(30s);
  s.Expect(s.Deploy(2), "send 1 of 2 layers");
  s.stack.product.remote.built[away.ip()].clear();
  away.Restart();
  world.RunFor(150s);
  s.Expect(s.Copies(), "222");
  // The image is uploaded, but its deployment is refused.
  s.stack.mesos.files["/blog/compose.yaml"] =
      "services: {web: {build: {dockerfile_inline: 'true'}, privileged: true}}";
  s.Run("deploy /blog", false);
  world.RunFor(10s);
  s.Expect(s.Copies(), "333");
  world.RunFor(15min);
  s.Expect(s.Copies(), "222");
  s.Run("rollback blog");
  s.Run("restart blog");
}

SCENARIO(BuiltImages, AreFoundByTheirSourcesAfterAFailover) {
  BuiltBlog s(world);
  s.stack.mesos.files["/blog/compose.yaml"] =
      "services: {a: &a {build: {dockerfile_inline: 'sleep 1000001'}, "
      "privileged: true}, b: *a}";
  // The image is uploaded, but its deployment is refused.
  s.Expect(s.Run("deploy /blog", false), "/blog/b has the same build as a");
  world.RunFor(10s);
  sim::MasterNode& away = s.stack.product.cluster.AwaitLeader(30s);
  away.Kill();
  s.stack.product.cluster.AwaitLeaderOtherThan(away, 60s);
  world.RunFor(30s);
  s.stack.mesos.files["/blog/README"] = "No step reads this.";
  s.Expect(s.Deploy(1), "reuse built.internal/blog/web");
  s.Expect(s.Deploy(1, "--pull"), "build and push");
  s.Expect(s.Deploy(2), "build and push");
}

SCENARIO(BuiltImages, AreComparedWithTheirSourcesInADryRun) {
  BuiltBlog s(world);
  s.Deploy(1);
  s.Expect(s.Deploy(1, "--dry-run"), "nothing to change");
  s.Expect(s.Deploy(2, "--dry-run"), "  image: built.internal/blog/web");
  const std::string unknown = s.Deploy(1, "--dry-run --pull");
  s.Expect(unknown, "assumes that this image changes");
  s.Expect(unknown, "  image: built.internal/blog/web");
  world.RunFor(10s);
  s.Expect(s.Copies(), "111");
}

SCENARIO(BuiltImages, NeverGetAnUntrustedBaseImage) {
  BuiltBlog s(world);
  s.stack.mesos.default_registry = "registry.test";
  s.stack.mesos.files["/blog/compose.yaml"] =
      "services: {web: {build: {dockerfile_inline: 'FROM acme/base:1'}}}";
  std::string base;  // That of the last attempt.
  s.stack.mesos.before_build = [&](const cli::compose::Build& build) {
    base = "the builder's choice";
    for (const std::string& flag : build.flags) {
      if (flag.starts_with("--build-context=")) base = flag;
    }
    return absl::UnknownError("cannot reach registry.test");
  };
  s.Expect(s.Run("deploy /blog", false), "name the base's registry in FROM");
  s.Expect(base, "docker-image://registry.test/acme/base:1");
  s.stack.product.remote.images["registry.test/acme/base:1"].command = "true";
  s.Run("deploy /blog", false);
  s.Expect(base, "docker-image://acme/base@sha256:");
}

SCENARIO(BuiltImages, GetNoBaseByItsShortNameWhileTheMastersAreAway) {
  BuiltBlog s(world);
  const auto deploy = [&](const std::string& base, const std::string& flags) {
    s.stack.mesos.files["/blog/compose.yaml"] =
        "services: {web: {build: {dockerfile_inline: 'FROM " + base + "'}}}";
    return s.Run("deploy /blog --registry=registry.test" + flags, false);
  };
  // The simulated builder cannot push, so this shows that a build has begun.
  constexpr char kBuilds[] = "the simulated terminal has no registry";
  const std::string away =
      " --master=" + s.stack.product.cluster.masters()[0]->ip() + ":1";
  s.Expect(deploy("acme/base:1", away), "name the base's registry in FROM");
  s.Expect(deploy("acme/base:1", ""), kBuilds);
  s.Expect(deploy("registry.test/acme/base:1", away), kBuilds);
  s.Expect(deploy("acme/base@sha256:" + std::string(64, 'a'), away), kBuilds);
  s.stack.mesos.default_registry = "registry.test";
  s.Expect(deploy("acme/base:1", away), kBuilds);
}

SCENARIO(BuiltImages, FitTheArchitectureOfTheHosts) {
  BuiltBlog s(world);
  s.stack.mesos.builds_for_arm64 = true;
  s.Expect(s.Deploy(1), "need built.internal/blog/web for linux/amd64");
  s.Expect(s.Deploy(1), "nothing to change");
  s.Deploy(2);
  world.RunFor(10s);
  s.Expect(s.Copies(), "333");  // Only the very first was for arm64.
}

SCENARIO(BuiltImages, EndWithTheVersionsOfTheirProject) {
  BuiltBlog s(world);
  for (int release = 1; release <= 12; ++release) s.Deploy(release);
  world.RunFor(13min);
  // The project has 10 versions, but its service can return to all 12.
  s.Expect(s.Copies(), "111222");  // The sorted digits of three times 12.
  s.Run("down blog");
  world.RunFor(13min);
  EXPECT_NOW(s.Copies() == "000");
}

SCENARIO(BuiltImages, BelongToTheTeamOfTheirProject) {
  BuiltBlog s(world);
  s.Deploy(1);
  const auto& [digest, manifest] =
      *s.stack.product.remote.built.begin()->second["blog"].manifests.begin();
  const http::Request read = {.target = "/v2/blog/web/manifests/" + digest};
  s.Expect(s.stack.mesos.Master(read, "bea").value_or(""), manifest);
  const http::Request write = {
      .method = "PUT", .target = "/images/blog", .body = manifest};
  for (const http::Request& request : {read, write})
    s.Expect(s.stack.mesos.Master(request, "bob").status().ToString(),
             "Not authorized");
  for (const char* user : {"bea", "admin"})  // Only a follower gets logins.
    EXPECT_NOW(
        s.stack.mesos.Master({.target = "/images/blog"}, user).value_or("") ==
        "{}");
  // Only the project's follower gets the logins for its base images.
  for (const char* user : {"bea", "bob", "admin"})
    EXPECT_NOW(
        s.stack.mesos.Master({.target = "/images/blog"}, user).value_or("") ==
        "{}");
  s.Run("team add cafe", true, "admin");
  s.stack.mesos.files["/cafe/compose.yaml"] =
      "services: {web: {image: 'built.internal/blog/web@" + digest + "'}}";
  s.Expect(s.Run("deploy /cafe", false, "admin"), "login");
}

SCENARIO(BuiltImages, AreNotGuessedFromTheNameOfAPulledOne) {
  BuiltBlog s(world);
  const auto deploy = [&](const std::string& image, const std::string& flags) {
    s.stack.mesos.files["/blog/compose.yaml"] = absl::StrCat(
        "services: {web: {build: {dockerfile_inline: 'sleep 1000000'}, image: "
        "'",
        image, "'}}");
    return s.Run("deploy /blog " + flags);
  };
  const std::string name = "registry.test/blog/web";
  auto& images = s.stack.product.remote.images;
  images[name + ":latest"].command = "sleep 1000000";
  deploy(name + ":latest", "--dry-run");  // The registry learns the digest.
  const auto by_digest = images.lower_bound(name + "@");
  REQUIRE_NOW(by_digest != images.end());
  deploy(by_digest->first, "");
  s.Expect(deploy(name + ":latest", "--dry-run"), "is pulled, and not built");
  deploy(name + ":latest", "--build");
  s.Expect(deploy(name + ":latest", "--dry-run"), "would reuse built");
  s.Run("rollback blog");
  s.Expect(deploy(name + ":latest", "--dry-run"), "would build and push built");
}

// These scenarios play the follower.
SCENARIO(Sources, GetAPublicHookCallThatPrecededAFailover) {
  BuiltBlog s(world);
  s.Run("follow blog https://git.test/blog --detach");
  const std::string hook(s.Source()["hook"].AsString());
  const std::string call = hook.substr(hook.find("blog/"));
  for (sim::Node* node : s.stack.product.marathon.instances()) node->Kill();
  EXPECT_NOW(s.stack.product.balancer.CallHook(call));
  EXPECT_NOW(s.stack.product.balancer.CallHook(call + "0"));
  for (sim::Node* node : s.stack.product.marathon.instances()) node->Restart();
  world.RunFor(90s);
  s.Expect(json::ToText(s.Source()), R"("hookCalls":1)");
  // The masters take a large body too.
  const http::Request push{
      .method = "POST", .target = hook, .body = std::string(600'000, 'x')};
  s.Expect(s.stack.mesos.Master(push).value_or(""), "Accepted");
  world.RunFor(2s);
  s.Expect(json::ToText(s.Source()), R"("hookCalls":2)");
}

SCENARIO(Sources, AreFollowedFromTheHostsNetworkOnlyOnLoopback) {
  const bool is_on_loopback = world.seed() % 2 == 1;
  sim::Plan plan = sim::stack::CalmStackPlan(1, 1);
  plan.Add({"loopback", sim::Plan::Kind::kOption, is_on_loopback, 0, 1});
  BuiltBlog s(world, plan);
  const auto expect_follower = [&](const char* user, bool is_on_host) {
    s.stack.mesos.login = sim::stack::LoginOf("admin");
    const json::Value app =
        s.stack.mesos
            .Marathon({.target = absl::StrCat("/v2/apps/blog",
                                              wire::kFollowerSuffix)})
            .value_or(json::Value())["app"];
    EXPECT_NOW(app["user"].AsString() == user);
    EXPECT_NOW((app["networks"][size_t{0}]["mode"].AsString() == "host") ==
               is_on_host);
  };
  const auto paste = [&] {
    s.stack.mesos.login = sim::stack::LoginOf("bea");
    EXPECT_NOW(s.stack.mesos
                   .Marathon({.method = "PUT",
                              .target = "/v2/quorate/sources/blog",
                              .body = R"({"file": "services: {}"})"})
                   .ok());
  };
  // A pasted file runs none of the team's programs in the follower.
  paste();
  expect_follower("nobody", is_on_loopback);
  // A build of a team without the privilege must not get the host's network.
  const std::string follow = "follow blog https://git.test/blog --detach";
  const std::string output = s.Run(follow, /*succeeds=*/!is_on_loopback);
  if (is_on_loopback) s.Expect(output, "listens only on loopback");
  expect_follower(is_on_loopback ? "nobody" : "root", is_on_loopback);

  s.Run("team set blog privileges+=builds", true, "admin");
  world.RunFor(15s);
  paste();
  expect_follower(is_on_loopback ? "root" : "nobody", is_on_loopback);
  s.Run(follow);
  expect_follower("root", is_on_loopback);
}

SCENARIO(Sources, KeepTheirLastReportAndEndWithTheirProject) {
  BuiltBlog s(world);
  s.Expect(s.Run("follow blog /etc --detach", false), "must be a URL");
  s.Run("follow blog https://git.test/blog --detach", false, "bob");
  s.Run("follow blog https://git.test/blog --detach");
  const json::Value first = s.Source();
  s.Expect(json::ToText(first), R"("builds":false)");
  const std::string failure = absl::StrCat(
      R"({"state": "failed", "commit": "abc", "log": "no FROM", "request": )",
      first["request"].AsInt(), "}");
  s.Source(failure);
  for (sim::Node* node : s.stack.product.marathon.instances()) {
    node->Kill();
    node->Restart();
  }
  world.RunFor(90s);
  s.Expect(s.Run("follow blog"), "no FROM");
  s.Expect(s.stack.mesos.Master({.target = "/ui/problems"}).value_or(""),
           "/blog is not deployed from commit abc: no FROM");
  const std::string hook(first["hook"].AsString());
  for (const std::string& path : {hook, hook + "0"})
    s.Expect(
        s.stack.mesos.Master({.method = "POST", .target = path}).value_or(""),
        "Accepted");
  world.RunFor(2s);
  s.Expect(json::ToText(s.Source()), R"("hookCalls":1)");
  // A report on an earlier request is ignored.
  s.Run("follow blog --now --detach");
  s.Expect(json::ToText(s.Source(failure)), R"("state":"waiting")");
  s.Run("down blog");
  s.Expect(s.Run("follow blog", false), "follows no repository");
}

SCENARIO(Sources, ReplaceAFollowerThatReportsNoHead) {
  BuiltBlog s(world);
  s.Run("follow blog https://git.test/blog --detach");
  const json::Value before = s.Source();
  const auto report = [&](const char* fields) {
    return s.Source(absl::StrCat(R"({"request": )", before["request"].AsInt(),
                                 ", ", fields, "}"));
  };
  const json::Value replaced =
      report(R"("state": "deploying", "commit": "abc")");
  s.Expect(json::ToText(replaced), R"("state":"waiting")");
  EXPECT_NOW(replaced["followerVersion"].AsString() >
             before["followerVersion"].AsString());
  // A current follower does not repeat a head that it has already reported.
  report(R"("state": "deploying", "commit": "abc", "head": "abc")");
  report(R"("head": "def")");
  const json::Value kept = report(R"("state": "deploying", "commit": "def")");
  s.Expect(json::ToText(kept), R"("state":"deploying")");
  s.Expect(json::ToText(kept), R"("commit":"def")");
  EXPECT_NOW(kept["followerVersion"].AsString() ==
             replaced["followerVersion"].AsString());
}

SCENARIO(Sources, AreNotShownAsDeployedWhileCanariesWait) {
  BuiltBlog s(world);
  s.Run("follow blog https://git.test/blog --detach");
  for (const int release : {1, 2}) {
    s.stack.mesos.files["/blog/compose.yaml"] = absl::StrCat(
        "services: {web: {build: {dockerfile_inline: 'sleep ",
        1000000 + release,
        "'}, deploy: {replicas: 2}, labels: {QUORATE_CANARY_INSTANCES: 1}}}");
    s.Run("deploy /blog --force");
  }
  s.Source(absl::StrCat(R"({"state": "deployed", "commit": "abc", "request": )",
                        s.Source()["request"].AsInt(), "}"));
  s.Expect(s.Run("follow blog"), "/blog: held, commit abc");
  s.Expect(s.Run("follow"), "held");
  s.Run("promote /blog/web");
  s.Expect(s.Run("follow blog"), "/blog: deployed, commit abc");
}

}  // namespace
}  // namespace quorate::scenarios
