// What the cluster stores by itself, it also collects.

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "scenarios/long_run/busy_host.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

void PutSecretAt(BusyHost& s, const std::string& path) {
  s.Ask({.method = "PUT", .target = "/secrets/" + path, .body = "value"});
}

// Deploys the plain app `id`, which has these further `fields`.
void DeploySleeper(BusyHost& s, const std::string& id,
                   const std::string& fields) {
  s.Succeed(s.stack.mesos.Deploy(
      "sleeper",
      absl::StrCat(R"({"id": ")", id, R"(", "cpus": 0.1, "mem": 32, )",
                   R"("cmd": "sleep 1000000", )", fields, "}")));
}

SCENARIO(Collection, TakesOnlyTheSecretsThatNothingNames) {
  BusyHost s(world);
  PutSecretAt(s, "kiosk/key.00000000");
  PutSecretAt(s, "kiosk/key.00000000?automatic=true");
  PutSecretAt(s, "kiosk/key.11111111?automatic=true");
  PutSecretAt(s, "kiosk/key.11111111");
  const BusyHost::Names by_name = s.Secrets();
  s.Deploy(1);
  s.Deploy(2);
  const BusyHost::Names needed = s.Secrets();
  REQUIRE_NOW(needed.size() == 4);
  PutSecretAt(s, "kiosk/key.22222222?automatic=true");
  world.RunFor(5min);
  EXPECT_NOW(s.Deleted().empty());
  world.RunFor(7min);
  EXPECT_NOW(s.Secrets() == needed);
  s.Run("rollback kiosk");
  s.Run("run report@kiosk");
  s.Run("down kiosk");
  world.RunFor(12min);
  EXPECT_NOW(s.Secrets() == by_name);
  EXPECT_NOW(s.Deleted().size() == 3);
  s.Run("secret restore kiosk/key.22222222");
}

SCENARIO(Collection, OldVersionsMakeRoomForNewSecrets) {
  BusyHost s(world);
  for (int i = 10; i < 22; ++i) {
    const std::string name = absl::StrCat("kiosk/key.", i);
    PutSecretAt(s, name + "?automatic=true");
    DeploySleeper(
        s, "/kiosk/app",
        absl::StrCat(R"("instances": 0, "env": {"KEY": {"secret": "key"}}, )",
                     R"("secrets": {"key": {"source": ")", name, "\"}}"));
  }
  world.RunFor(10s);
  EXPECT_NOW(s.Deleted().empty());
  // A framework that does not answer may need any value.
  sim::Node& chronos = *s.stack.product.chronos.instances().front();
  chronos.Kill();
  for (int i = 0; i < 500 && !world.failure(); ++i)
    PutSecretAt(s, absl::StrCat("kiosk/other", i));
  world.RunFor(10s);
  EXPECT_NOW(s.Deleted().empty());
  chronos.Restart();
  world.RunFor(90s);
  EXPECT_NOW(s.Deleted() == BusyHost::Names({"kiosk/key.10", "kiosk/key.11"}));
}

SCENARIO(Collection, SecretsOfEarlierReleasesTakeNoRoom) {
  BusyHost s(world);
  for (int i = 0; i < 1000 && !world.failure(); ++i)
    PutSecretAt(s, absl::StrCat("kiosk/key.abcd", 1000 + i));
  s.Deploy(1);
  PutSecretAt(s, "kiosk/password");
  EXPECT_NOW(s.Secrets().size() == 1002);
}

SCENARIO(Collection, ALoginEndsTheOldestPlainOne) {
  BusyHost s(world);
  const json::Value printed = s.NewToken("mesos login --print");
  const json::Value parent = s.NewToken();
  s.stack.mesos.login = absl::StrCat("Bearer ", parent["token"].AsString());
  const json::Value child = s.NewToken("for CI");
  s.stack.mesos.login = sim::stack::LoginOf("admin");
  const json::Value oldest = s.NewToken();
  const json::Value second = s.NewToken();
  for (int i = 5; i < 101 && !world.failure(); ++i) s.NewToken();
  EXPECT_NOW(!s.stack.mesos
                  .Master({.method = "POST",
                           .target = "/tokens",
                           .body = R"({"description": "for CI"})"})
                  .ok());
  const BusyHost::Names ids = s.Tokens();
  EXPECT_NOW(ids.size() == 100);
  EXPECT_NOW(!ids.contains(std::string(oldest["id"].AsString())));
  for (const json::Value& token : {printed, parent, child, second})
    EXPECT_NOW(ids.contains(std::string(token["id"].AsString())));
}

// The master recognizes a follower by its id.
SCENARIO(Collection, AFollowersTokenEndsWithIt) {
  BusyHost s(world);
  DeploySleeper(s, "/kiosk/source.follower", R"("instances": 1)");
  sim::Node& master = *s.stack.product.cluster.masters().front();
  world.RunFor(20s);
  master.Kill();
  master.Restart();
  world.RunFor(1min);
  EXPECT_NOW(s.Tokens().size() == 1);
  EXPECT_NOW(s.stack.mesos
                 .Marathon({.method = "DELETE",
                            .target = "/v2/apps/kiosk/source.follower"})
                 .ok());
  world.RunFor(30s);
  EXPECT_NOW(s.Tokens().empty());
}

SCENARIO(Collection, ASingleHostDeletesOnAFullDisk) {
  BusyHost s(world);
  sim::stack::Product& product = s.stack.product;
  DeploySleeper(s, "/hog", R"("instances": 1)");
  world.RunFor(20s);
  for (sim::Node* node : product.nodes) node->files().SetFull(true);
  // A log notices a full disk only after a write.
  PutSecretAt(s, "kiosk/first");
  REQUIRE_NOW(s.stack.mesos
                  .Marathon({.method = "POST",
                             .target = "/v2/groups",
                             .body = R"({"id": "/first"})"})
                  .ok());
  world.RunFor(2s);
  PutSecretAt(s, "kiosk/second");
  const auto addition =
      s.stack.mesos.Marathon({.method = "POST",
                              .target = "/v2/groups",
                              .body = R"({"id": "/second"})"});
  EXPECT_NOW(absl::IsUnavailable(addition.status()));
  REQUIRE_NOW(
      s.stack.mesos.Marathon({.method = "DELETE", .target = "/v2/apps/hog"})
          .ok());
  EXPECT_SOON(s.stack.instances.Running("/hog").empty(), 30s);

  // Only the journals have these changes.
  product.hosts.PowerOff(*product.nodes.front());
  for (sim::Node* node : product.nodes) node->files().SetFull(false);
  product.hosts.Boot(*product.nodes.front());
  world.RunFor(1min);
  EXPECT_NOW(s.Secrets().size() == 2);
  EXPECT_NOW(absl::IsNotFound(
      s.stack.mesos.Marathon({.target = "/v2/apps/hog"}).status()));
}

SCENARIO(Requests, ARepeatedRestartGetsItsFirstDeployment) {
  BusyHost s(world);
  DeploySleeper(s, "/web", R"("instances": 1)");
  world.RunFor(20s);
  const auto restart = [&](const char* id, const std::string& query) {
    http::Request request{.method = "POST",
                          .target = "/v2/apps/web/restart" + query};
    request.headers.Set("Quorate-Request-Id", id);
    const json::Value answer =
        s.stack.mesos.Marathon(request).value_or(json::Value());
    return std::string(answer["deploymentId"].AsString());
  };
  const std::string first = restart("a", "");
  REQUIRE_NOW(!first.empty());
  EXPECT_NOW(restart("a", "") == first);
  sim::stack::Product& product = s.stack.product;
  product.hosts.PowerOff(*product.nodes.front());
  product.hosts.Boot(*product.nodes.front());
  world.RunFor(2min);
  EXPECT_NOW(restart("a", "?dryRun=true") == first);
  const std::string second = restart("b", "?force=true");
  EXPECT_NOW(!second.empty());
  EXPECT_NOW(second != first);
}

SCENARIO(Requests, AJobRunsOnceAfterALostAnswer) {
  BusyHost s(world);
  s.Deploy(1);
  // The last repetitions arrive after the run has ended.
  int left = 10;
  auto& loses = s.stack.product.cluster.network().loses_segment;
  std::string received;  // By the command, since the last loss.
  loses = [&](sim::Process&, sim::Process& to, absl::string_view bytes) {
    if (std::ranges::count(s.stack.product.nodes, &to.host()) > 0) return false;
    absl::StrAppend(&received, bytes);
    if (!absl::StrContains(received, "HTTP/1.1 204")) return false;
    received.clear();
    return left-- > 0;
  };
  s.Run("run report@kiosk");
  loses = nullptr;
  EXPECT_NOW(left < 0);
  const auto answer =
      s.stack.mesos.Chronos({.target = "/v1/scheduler/job/report@kiosk/runs"});
  REQUIRE_NOW(answer.ok());
  EXPECT_NOW((*answer)["runs"].items().size() == 1);
}

SCENARIO(Collection, ALargeManifestIsRefusedAsSuch) {
  BusyHost s(world);
  const auto answer = s.stack.mesos.Master(
      {.method = "PUT",
       .target = "/images/kiosk",
       .body = R"({"config": {}})" + std::string(1 << 20, ' ')});
  EXPECT_NOW(absl::StrContains(answer.status().message(), "may have 1 MiB"));
}

}  // namespace
}  // namespace quorate::scenarios
