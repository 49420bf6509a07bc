// Access tokens and stored secrets in a cluster with Marathon, while leaders
// fail and servers are cut off.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/json/value.h"
#include "core/security/auth/access_token.h"
#include "scenarios/scenario.h"
#include "scenarios/secrets/protected_cluster.h"

namespace quorate::scenarios {
namespace {

using absl::StrContains;
using sim::MasterNode;

// For a change to reach a server that is in contact with the leader, and for
// that server to cut a stream.
constexpr io::Duration kPushTime = 3s;

// One server of any kind misses the revocation, and the leader may die as well.
SCENARIO(Tokens, ARevocationReachesEveryServerWithinTheLease) {
  ProtectedCluster c(world);
  const json::Value token = c.Insist({"POST", "/tokens"});
  const json::Value kept = c.Insist({"POST", "/tokens"});
  c.AwaitStatus(token, 200);
  const json::Value child =
      json::Parse(c.AskLeader(BearerOf(token), {"POST", "/tokens"}).body)
          .value_or(json::Value());
  EXPECT_NOW(child["expires"].AsString() == token["expires"].AsString());
  c.AwaitStatus(child, 200);

  sim::Node& cut = *c.servers[c.random->Below(c.servers.size())].node;
  c.cluster.Cut({cut}, c.cluster.Others(cut));
  world.RunFor(c.random->Between(0s, 30s));
  if (c.random->Below(2) == 0) c.FailDuring(RevocationOf(token));
  c.Insist(RevocationOf(token));
  world.RunFor(auth::kTokenLease);
  for (const auto& server : c.servers) {
    EXPECT_SAFE(c.Status(server, token) != 200);
    EXPECT_SAFE(c.Status(server, child) != 200);
  }
  c.cluster.Heal();
  for (int round = 0; round < 10; ++round, world.RunFor(500ms)) {
    for (const auto& server : c.servers) {
      EXPECT_SAFE(c.Status(server, token) != 200);
    }
  }
  c.AwaitStatus(kept, 200);
  c.AwaitStatus(token, 401);
  EXPECT_SAFE(c.FindOnDisks(kept["token"].AsString()).empty());
}

SCENARIO(Tokens, AreRefusedAfterTheLeaseWhileNoMasterLeads) {
  ProtectedCluster c(world);
  const json::Value token = c.Insist({"POST", "/tokens"});
  c.AwaitStatus(token, 200);
  c.cluster.MissMasterFor(10min);
  for (MasterNode* master : c.cluster.masters()) {
    c.cluster.Cut({*master}, c.cluster.Others(*master));
  }
  world.RunFor(auth::kTokenLease / 2);
  EXPECT_NOW(c.Status(c.servers.back(), token) == 200);
  world.RunFor(auth::kTokenLease / 2 + kPushTime);
  for (const auto& server : c.servers) {
    const int status = c.Status(server, token);
    EXPECT_SAFE(status == 503 || status == 0);
  }
  const auto& marathon = c.servers.back();
  EXPECT_NOW(
      c.Ask(marathon.address, PasswordOf("alice"), {"GET", marathon.target})
          .status == 200);
  c.cluster.Heal();
  c.AwaitStatus(token, 200);
}

SCENARIO(Tokens, RevocationAndExpiryEndStreams) {
  ProtectedCluster c(world);
  for (const bool revokes : {true, false}) {
    const json::Value token =
        c.Insist({"POST", "/tokens", "{'lifetime_seconds': 100}"});
    c.AwaitStatus(token, 200);
    c.client.set_authorization(BearerOf(token));
    const auto stream =
        c.client.Subscribe(c.marathon.Any(*c.random).address(), "/v2/events");
    world.RunFor(20s);
    EXPECT_NOW(stream->status == 200 && !stream->ended);
    if (revokes) c.Insist(RevocationOf(token));
    world.RunFor(revokes ? kPushTime : 80s + kPushTime);
    EXPECT_NOW(stream->ended);
    for (const auto& server : c.servers) {
      EXPECT_NOW(c.Status(server, token) == 401);
    }
  }
}

SCENARIO(Secrets, TheFirstOneIsStoredWhileAMasterIsDown) {
  ProtectedCluster c(world);
  MasterNode& leader = c.cluster.AwaitLeader(60s);
  c.cluster.masters()[&leader == c.cluster.masters()[0]]->PowerOff();
  world.RunFor(10s);
  for (const Query& query :
       {Query{"PUT", "/secrets/a/b", "value"}, Query{"POST", "/tokens"}})
    EXPECT_NOW(c.AskLeader(PasswordOf("admin"), query).status == 200);
}

SCENARIO(Secrets, ReachOnlyTheirScopeThroughFailoversAndARotation) {
  ProtectedCluster c(world);
  const std::string value = "correct horse battery";
  const Query set = {"PUT", "/secrets/shop/db", value};
  c.Insist({"PUT", "/secrets/shop/db", "an older value"});
  c.FailDuring(set);
  c.Insist(set);
  c.Deploy("/shopping/web", "shop/db",
           "'labels': {'QUORATE_SECRET_SCOPE': 'shop'}, ");
  c.Deploy("/shop/typo", "shop/bd");
  c.Insist({"GET", "/v2/apps/shopping/web"}, "is not for a task of the scope");
  c.Insist({"GET", "/v2/apps/shop/typo"}, "mesos secret set shop/bd");

  c.SetAllKeys(KeyLine('1') + KeyLine('2'));
  c.SetAllKeys(KeyLine('2') + KeyLine('1'));
  c.FailDuring({"POST", "/secrets"});
  c.Insist({"POST", "/secrets"});
  c.SetAllKeys(KeyLine('2'));
  c.Deploy("/shop/web", "/shop/db", kCommandCheck);
  const std::vector<std::string>& seen = c.passwords["/shop/web"];
  EXPECT_SOON(seen.size() > 1, sim::Cluster::kLaunchBound);

  // The checks keep their variable, although no master sends it again.
  c.agent().Kill();
  const size_t checks = seen.size();
  EXPECT_SOON(seen.size() > checks + 2, sim::Cluster::kLaunchBound);
  EXPECT_SAFE(std::ranges::count(seen, value) == std::ssize(seen));
  EXPECT_SAFE(c.passwords["/shopping/web"].empty());
  EXPECT_SAFE(c.FindOnDisks(value).empty());
  EXPECT_NOW(!c.FindOnDisks("shop/db").empty());

  c.Insist({"DELETE", "/v2/apps/shop/web?force=true"});
  c.Insist({"DELETE", "/v2/groups/?force=true"});
  const auto held = c.agent().files().Find(kHeldDirectory, true);
  EXPECT_SOON(held.ok() && (*held)->children.empty(), 5min);
}

SCENARIO(Secrets, ADeletedOneIsWithheldUntilItIsRestored) {
  ProtectedCluster c(world);
  c.Insist({"PUT", "/secrets/shop/db", "value"});
  if (world.seed() % 2 == 0) c.SetAllKeys(KeyLine('2'));
  c.FailDuring({"DELETE", "/secrets/shop/db"});
  c.Insist({"DELETE", "/secrets/shop/db"});
  // It blocks nothing, even if its key is missing.
  c.Insist({"PUT", "/secrets/shop/other", "other"});
  c.Insist({"POST", "/secrets"}, R"("remaining":0)");
  c.SetAllKeys(KeyLine('2') + KeyLine('1'));
  c.Insist({"POST", "/secrets"});
  c.SetAllKeys(KeyLine('2'));

  c.Deploy("/shop/web", "shop/db");
  c.Deploy("/shop/sly", "shop/db 1 (deleted)");
  c.Insist({"GET", "/v2/apps/shop/web"}, "mesos secret restore");
  c.Insist({"GET", "/v2/apps/shop/sly"}, "TASK_FAILED");
  const std::vector<std::string>& seen = c.passwords["/shop/web"];
  EXPECT_SAFE(seen.empty() && c.passwords["/shop/sly"].empty());
  c.Insist({"PUT", "/secrets/shop/db?restore=true"});
  EXPECT_SOON(!seen.empty() && seen.back() == "value", 5min);
}

SCENARIO(Secrets, AReplacedValueIsKeptUntilItIsPurged) {
  ProtectedCluster c(world);
  const auto kept = [&] {
    world.RunFor(5s);
    return c.Insist({"GET", "/secrets?deleted=true"})["deleted"].items().size();
  };
  for (int i = 0; i < 2; ++i) c.Insist({"PUT", "/secrets/shop/db", "first"});
  EXPECT_NOW(kept() == 0);
  c.FailDuring({"PUT", "/secrets/shop/db", "second"});
  c.Insist({"PUT", "/secrets/shop/db", "third"});
  c.Insist({"DELETE", "/secrets/shop/db"});
  for (int i = 0; i < 12; ++i)
    c.Insist({"PUT", "/secrets/shop/db2", std::to_string(i)});
  c.Insist({"PUT", "/secrets/shop/db?restore=true&version=1"});
  c.Insist({"DELETE", "/secrets/shop/db?purge=kept"});
  EXPECT_NOW(kept() == 10);
  c.Deploy("/shop/web", "shop/db");
  const std::vector<std::string>& seen = c.passwords["/shop/web"];
  EXPECT_SOON(!seen.empty() && seen.back() == "first", 5min);
}

SCENARIO(Secrets, ASeriesOfChangesSharesItsScansAndKeepsTheLimits) {
  ProtectedCluster c(world);
  const auto put = [&](int number, const std::string& value) {
    return c
        .AskLeader(PasswordOf("admin"),
                   {"PUT", absl::StrCat("/secrets/shop/", number), value})
        .status;
  };
  const io::Instant began = world.now();
  for (const char* value : {"first", "second", "third"}) {
    for (int i = 0; i < 1000; ++i) EXPECT_NOW(put(i, value) == 200);
    EXPECT_NOW(put(1000, value) == 409);
  }
  world.RunFor(5s);
  const double scans =
      c.Insist({"GET", "/metrics/snapshot"})["master/secret_scans"].AsDouble();
  EXPECT_NOW(scans >= 3);
  EXPECT_NOW(scans <= 20 + 2 * ((world.now() - began) / 1s));
  EXPECT_NOW(
      c.Insist({"GET", "/secrets?deleted=true"})["deleted"].items().size() ==
      1000);
}

SCENARIO(Security, AnAnsweredChangeIsInTheAuditLog) {
  ProtectedCluster c(world);
  for (sim::MasterNode* master : c.cluster.masters()) {
    master->ChangeFlags([](master::MasterOptions& flags) {
      const auto config = std::make_shared<auth::Config>(*flags.security);
      config->audit_log = "/audit.log";
      flags.security = config;
    });
    master->Kill();
    master->Restart();
  }
  c.Insist({"PUT", "/secrets/shop/db", "value"});
  sim::MasterNode& leader = c.cluster.AwaitLeader(60s);
  leader.LosePower();
  leader.Restart();
  const auto file = leader.files().Find("/audit.log", true);
  EXPECT_NOW(file.ok() &&
             (*file)->content.find("SET_SECRET") != std::string::npos);
}

SCENARIO(Secrets, ADeletedOneExpiresAfterAWeek) {
  ProtectedCluster c(world);
  for (const char* target : {"/secrets/a/1", "/secrets/a/2", "/secrets/a/3"}) {
    for (sim::MasterNode* master : c.cluster.masters())
      master->clock().JumpWall(6 * 24h);
    c.Insist({"PUT", target, "value"});
    c.Insist({"DELETE", target});
  }
  world.RunFor(10s);
  const json::Value list = c.Insist({"GET", "/secrets?deleted=true"});
  EXPECT_NOW(list["deleted"].items().size() == 2 &&
             list["deleted"].items()[0]["name"].AsString() == "a/2");
}

SCENARIO(Secrets, AWrongKeyOrAnAnonymousAgentIsExplained) {
  ProtectedCluster c(world);
  c.Insist({"PUT", "/secrets/shop/db", "value"});
  c.SetAllKeys(KeyLine('3'));
  c.Deploy("/shop/web", "shop/db");
  c.Insist({"GET", "/v2/apps/shop/web"}, "--secrets_key lacks the key");
  EXPECT_NOW(
      c.AskLeader(PasswordOf("admin"), {"PUT", "/secrets/shop/other", "value"})
          .status == 409);

  c.agent().ChangeFlags([](auto& flags) { flags.security = nullptr; });
  c.agent().Kill();
  c.SetAllKeys(KeyLine('1'));
  c.Insist({"GET", "/v2/apps/shop/web"}, "start this agent with --credential");
  EXPECT_SAFE(c.passwords["/shop/web"].empty());
}

}  // namespace
}  // namespace quorate::scenarios
