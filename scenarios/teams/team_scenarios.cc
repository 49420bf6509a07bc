// Two teams on one Marathon or Chronos, while leaders fail and the rights are
// reloaded. Alice is in the team shop, and Bob in the team pay.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/value.h"
#include "core/chronos/chronos.h"
#include "core/marathon/marathon.h"
#include "core/security/auth/config.h"
#include "scenarios/scenario.h"
#include "scenarios/support/file_editor.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"

namespace quorate::scenarios {
namespace {

using absl::StrCat;
using absl::StrContains;
using sim::FrameworkHostNode;

constexpr char kRightsFile[] = "/rights.json";
// Two reads of a file, and a slow disk.
constexpr io::Duration kRightsReloadTime = 5s;
// In the names, the environment and the output of the team pay's work.
constexpr char kPayMarker[] = "ledger";

std::string RightsWith(absl::string_view shop_readers) {
  return StrCat(R"({"administer": ["admin"], "teams": {
    "pay": {"groups": ["/pay"], "jobs": ["pay-"], "deploy": ["bob"],
            "users": ["pay"], "roles": ["*"]},
    "shop": {"groups": ["/shop"], "jobs": ["shop-"], "deploy": ["alice"],
             "users": ["shop"], "roles": ["*"], "read": [)",
                shop_readers, "]}}}");
}

struct TeamRequest {
  std::string method;
  std::string target;
  std::string body = {};  // Single quotes stand for double quotes.
};

class TeamCluster {
 public:
  TeamCluster(sim::World& world, const std::string& name,
              const framework_host::FrameworkFactory& factory)
      : cluster(world, {.agents = 2, .frameworks = 0}),
        group(
            world, cluster,
            {.name = name, .store = sim::AnyStore(world), .configure = Secure},
            factory),
        world_(world),
        client_(world, cluster.network()),
        random_(world.NewRandom(kScenarioStream)) {
    SetRights(RightsWith(R"("carol")"));
    cluster.Supervise();
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
    group.AwaitLeader();
  }

  // Through any instance.
  http::Response Ask(const std::string& user, const TeamRequest& request) {
    LogIn(user);
    return client_.Call(group.Any(*random_).address(), request.method,
                        request.target,
                        absl::StrReplaceAll(request.body, {{"'", "\""}}));
  }

  // Sends a GET to the leader `count` times at once, and counts the answers
  // that refuse it for the caller's share.
  std::shared_ptr<int> Flood(const std::string& user, const std::string& target,
                             int count) {
    const auto refused = std::make_shared<int>(0);
    const io::Endpoint leader = group.AwaitLeader().address();
    LogIn(user);
    for (int i = 0; i < count; ++i) {
      client_.Send(leader, "GET", target, "", [refused](const auto& response) {
        *refused +=
            response.status == 503 && StrContains(response.body, "its share");
      });
    }
    return refused;
  }

  // Repeats the request until it succeeds and the answer has `text`.
  json::Value Insist(const std::string& user, const TeamRequest& request,
                     absl::string_view text = "") {
    http::Response response;
    for (int i = 0; i < 60 && !world_.failure(); ++i, world_.RunFor(2s)) {
      response = Ask(user, request);
      if (response.status / 100 == 2 && StrContains(response.body, text)) {
        return json::Parse(response.body).value_or(json::Value());
      }
    }
    world_.FailStuck(
        StrCat(request.target, " gave ", response.status, " ", response.body));
    return {};
  }

  // Through a follower.
  std::shared_ptr<const sim::ApiClient::Stream> Subscribe(
      const std::string& user, const std::string& target) {
    const io::Endpoint follower = group.Other(group.AwaitLeader()).address();
    LogIn(user);
    return client_.Subscribe(follower, target);
  }

  // An instance that starts later reads the same text.
  void SetRights(const std::string& text) {
    for (FrameworkHostNode* node : group.instances()) {
      Edit(*node, text);
      node->ChangeFlags([&](auto& flags) { flags.rights->text = text; });
    }
  }

  void DamageRights() {
    for (FrameworkHostNode* node : group.instances()) {
      Edit(*node, R"({"administer": ["alice", "carol"], "team": {}})");
    }
  }

  // One fault or reload, which is still in progress when this returns.
  void Disturb() {
    cluster.Heal();
    FrameworkHostNode* leader = group.Leader();
    const uint64_t kind = random_->Below(5);
    if (kind == 0 && leader != nullptr) leader->Kill();
    if (kind == 1 && leader != nullptr)
      cluster.Cut({*leader}, cluster.Others(*leader));
    if (kind == 2 && cluster.Leader() != nullptr) cluster.Leader()->Kill();
    if (kind == 3)
      SetRights(RightsWith(StrCat(R"("carol", "u)", edits_, "\"")));
    if (kind == 4) DamageRights();
    world_.RunFor(random_->Between(0s, 4s));
  }

  sim::Cluster cluster;
  sim::FrameworkHostGroup group;

 private:
  static void Secure(framework_host::FrameworkHostOptions& options) {
    auth::Config config;
    config.credentials = auth::Source{"admin pw\nalice pw\nbob pw\ncarol pw\n"};
    config.http_readonly = config.http_readwrite = true;
    options.security = std::make_shared<auth::Config>(std::move(config));
    options.rights = {RightsWith(R"("carol")"), kRightsFile};
  }

  void LogIn(const std::string& user) {
    client_.set_authorization(crypto::BasicAuthorization({user, "pw"}));
  }

  void Edit(sim::Host& host, const std::string& text) {
    if (!host.has_power()) return;
    host.Start(
        StrCat("editor", ++edits_), [text](io::Environment& environment) {
          return std::make_unique<FileEditor>(environment, kRightsFile, text);
        });
  }

  sim::World& world_;
  sim::ApiClient client_;
  const std::unique_ptr<io::Random> random_;
  int edits_ = 0;
};

// What one framework's scenario sends.
struct TeamTraffic {
  std::string events;
  TeamRequest change_by_bob;
  // Alice may send these, and must see nothing of the team pay.
  std::vector<TeamRequest> allowed;
  std::vector<TeamRequest> forbidden;
};

void KeepTeamsApart(sim::World& world, TeamCluster& c,
                    const TeamTraffic& traffic) {
  std::vector<std::shared_ptr<const sim::ApiClient::Stream>> streams;
  for (int round = 0; round < 6; ++round) {
    streams.push_back(c.Subscribe("alice", traffic.events));
    c.Ask("bob", traffic.change_by_bob);
    c.Disturb();
    for (const TeamRequest& request : traffic.forbidden) {
      const int status = c.Ask("alice", request).status;
      EXPECT_SAFE(status == 403 || status == 0 || status >= 502);
    }
    for (const TeamRequest& request : traffic.allowed) {
      const http::Response response = c.Ask("alice", request);
      EXPECT_SAFE(response.status != 403);
      EXPECT_SAFE(!StrContains(response.body, kPayMarker));
    }
  }
  for (const auto& stream : streams) {
    EXPECT_SAFE(!StrContains(stream->received, kPayMarker));
  }
}

// Carol loses her right on every instance, also on a later leader.
void RevokeCarol(sim::World& world, TeamCluster& c, const std::string& events,
                 const TeamRequest& read) {
  c.cluster.EndDisturbances();
  world.RunFor(30s);
  c.Insist("carol", read);
  const auto stream = c.Subscribe("carol", events);
  EXPECT_SOON(stream->status == 200, 20s);
  c.SetRights(RightsWith(""));
  EXPECT_SOON(stream->ended, kRightsReloadTime);
  EXPECT_NOW(c.Ask("carol", read).status == 403);
  FrameworkHostNode& old = c.group.AwaitLeader();
  old.Kill();
  world.RunFor(1min);
  c.Insist("alice", read);
  EXPECT_NOW(c.Ask("carol", read).status == 403);
}

SCENARIO(Teams, MarathonKeepsTeamsApartThroughFailoversAndReloads) {
  TeamCluster c(world, "Marathon", marathon::NewFactory({}));
  const auto app = [](const std::string& user, const std::string& output) {
    return StrCat("{'user': '", user,
                  "', 'cpus': 0.1, 'mem': 16, 'cmd': 'echo ", output,
                  "; sleep 1000000'}");
  };
  c.Insist("alice", {"PUT", "/v2/apps/shop/web", app("shop", "basket")});
  c.Insist("bob", {"PUT", "/v2/apps/pay/ledger", app("pay", kPayMarker)});
  const auto log_of = [&](const std::string& user) -> TeamRequest {
    const json::Value list =
        c.Insist(user, {"GET", "/v2/tasks"}, "TASK_RUNNING");
    return {"GET", StrCat("/quorate/tasks/", list["tasks"][0]["id"].AsString(),
                          "/stdout?offset=0")};
  };
  const TeamRequest own_log = log_of("alice");
  const TeamRequest other_log = log_of("bob");
  c.Insist("bob", other_log, kPayMarker);
  KeepTeamsApart(
      world, c,
      {.events = "/v2/events",
       .change_by_bob = {"POST", "/v2/apps/pay/ledger/restart?force=true"},
       .allowed = {own_log,
                   {"GET", "/v2/groups?embed=group.groups&embed=group.apps"},
                   {"GET", "/v2/deployments"},
                   {"GET", "/v2/queue"},
                   {"PUT", "/v2/apps/shop/new", app("shop", "new")}},
       .forbidden = {other_log,
                     {"GET", "/quorate/backup"},
                     {"DELETE", "/v2/groups?force=true"},
                     {"PUT", "/v2/apps/shop/web", "{'user': 'pay'}"},
                     {"PUT", "/v2/apps", "[{'id': '/pay/ledger'}]"}}});
  RevokeCarol(world, c, "/v2/events", {"GET", "/v2/apps/shop/web"});
  c.Insist("alice", own_log, "basket");
  c.Insist("bob", {"GET", "/v2/tasks"}, "TASK_RUNNING");
}

SCENARIO(Teams, AnOldOutcomeNamesNoTaskOfAnotherTeam) {
  marathon::MarathonOptions options;
  options.engine.max_versions = 2;
  TeamCluster c(world, "Marathon", marathon::NewFactory(options));
  const json::Value accepted = c.Insist(
      "bob", {"PUT", "/v2/apps/pay/ledger",
              "{'user': 'pay', 'cpus': 0.1, 'mem': 16, 'cmd': 'exit 1', "
              "'labels': {'QUORATE_MODE': 'once'}}"});
  const TeamRequest outcome = {
      "GET",
      StrCat("/v2/quorate/deployments/", accepted["deploymentId"].AsString())};
  EXPECT_NOW(StrContains(
      c.Insist("bob", outcome, "\"failed\"")["taskId"].AsString(), kPayMarker));
  for (const char* app : {"/v2/apps/shop/web", "/v2/apps/shop/api"})
    c.Insist("alice",
             {"PUT", app, "{'user': 'shop', 'instances': 0, 'cmd': 'true'}"});
  EXPECT_NOW(c.Insist("alice", outcome, "\"failed\"")["taskId"].is_null());
}

SCENARIO(Teams, ChronosKeepsTeamsApartThroughFailoversAndReloads) {
  TeamCluster c(world, "Chronos", chronos::NewFactory({}));
  const auto job = [](const std::string& name, const std::string& user) {
    return TeamRequest{
        "POST", "/scheduler/iso8601",
        StrCat("{'name': '", name, "', 'runAsUser': '", user,
               "', 'command': 'echo ", name, "', 'schedule': 'R1//PT1H'}")};
  };
  const auto log_of = [&](const std::string& user, const std::string& name) {
    const json::Value list = c.Insist(
        user, {"GET", StrCat("/scheduler/job/", name, "/runs")}, "succeeded");
    return TeamRequest{
        "GET", StrCat("/quorate/tasks/",
                      list["runs"][0]["attempts"][0]["taskId"].AsString(),
                      "/stdout?offset=0")};
  };
  c.Insist("alice", job("shop-report", "shop"));
  c.Insist("bob", job("pay-ledger", "pay"));
  const TeamRequest own_log = log_of("alice", "shop-report");
  const TeamRequest other_log = log_of("bob", "pay-ledger");
  c.Insist("bob", other_log, "pay-ledger");
  KeepTeamsApart(world, c,
                 {.events = "/scheduler/events",
                  .change_by_bob = {"PUT", "/scheduler/job/pay-ledger"},
                  .allowed = {own_log,
                              {"GET", "/scheduler/jobs"},
                              {"GET", "/scheduler/graph/csv"},
                              job("shop-new", "shop")},
                  .forbidden = {other_log,
                                job("pay-ledger", "shop"),
                                job("shop-report", "pay"),
                                {"DELETE", "/scheduler/job/pay-ledger"}}});
  RevokeCarol(world, c, "/scheduler/events",
              {"GET", "/scheduler/job/shop-report"});
  // The sandboxes of the first runs have been removed by now.
  c.Insist("alice", job("shop-last", "shop"));
  c.Insist("alice", log_of("alice", "shop-last"), "shop-last");
}

// `id` is "TEAM/NAME". Of repeated keys, the last counts.
std::string TeamApp(const std::string& id, absl::string_view fields) {
  return StrCat("{'id': '/", id, "', 'user': '", id.substr(0, id.find('/')),
                "', 'cmd': 'sleep 1000000', 'cpus': 0.01, 'mem': 16, ", fields,
                "}");
}

TeamRequest PutTeamApp(const std::string& id, absl::string_view fields) {
  return {"PUT", StrCat("/v2/apps/", id, "?force=true"), TeamApp(id, fields)};
}

TeamRequest AsDryRun(TeamRequest request) {
  request.target += "&dryRun=true";
  return request;
}

// How many apps Alice creates until one exceeds the shop's share of `pool`.
// Returns -1 after any other failure, or if a dry run gets another answer.
int FillShare(TeamCluster& c, const std::string& prefix,
              absl::string_view fields, absl::string_view pool) {
  for (int count = 0; count <= 100; ++count) {
    const TeamRequest request =
        PutTeamApp(StrCat("shop/", prefix, count), fields);
    const http::Response response = c.Ask("alice", request);
    if (response.status == 201) continue;
    if (c.Ask("alice", AsDryRun(request)).body != response.body) return -1;
    return StrContains(response.body, StrCat(pool, ": the team shop")) ? count
                                                                       : -1;
  }
  return -1;
}

SCENARIO(Teams, WaitingAppsDoNotBlockTheDeploymentsOfOthers) {
  TeamCluster c(world, "Marathon", marathon::NewFactory({}));
  c.Insist("alice", PutTeamApp("shop/web", "'instances': 1"));
  c.Insist("alice", {"GET", "/v2/apps/shop/web"}, R"("deployments":[])");
  c.Insist("alice", {"PUT", "/v2/apps",
                     StrCat("[", TeamApp("shop/a", "'cpus': 99"), ",",
                            TeamApp("shop/b", "'cpus': 99"), "]")});
  EXPECT_NOW(FillShare(c, "w", "'cpus': 99", "running deployments") == 49);
  // Each of these would add a deployment.
  EXPECT_NOW(c.Ask("alice", PutTeamApp("shop/a", "'cpus': 98")).status == 403);
  EXPECT_NOW(
      c.Ask("alice", {"DELETE", "/v2/apps/shop/web/tasks?scale=true"}).status ==
      403);
  EXPECT_NOW(c.Ask("alice", PutTeamApp("shop/w0", "'cpus': 98")).status == 200);
  EXPECT_NOW(c.Ask("bob", PutTeamApp("pay/web", "'instances': 1")).status ==
             201);
  EXPECT_NOW(c.Ask("admin", {"POST", "/v2/apps/shop/web/restart"}).status ==
             200);
  c.Insist("bob", {"GET", "/v2/apps/pay/web"}, R"("tasksRunning":1)");
}

SCENARIO(Teams, NobodyForcesADeploymentOfOthersApps) {
  TeamCluster c(world, "Marathon", marathon::NewFactory({}));
  c.Insist("admin", {"PUT", "/v2/apps",
                     StrCat("[", TeamApp("shop/a", "'cpus': 99"), ",",
                            TeamApp("pay/b", "'cpus': 99"), "]")});
  const TeamRequest forced = PutTeamApp("shop/a", "'cpus': 1");
  for (const TeamRequest& request : {AsDryRun(forced), forced})
    EXPECT_NOW(StrContains(c.Ask("alice", request).body, "the apps of others"));
}

SCENARIO(Teams, DefinitionsAndServicePortsHaveShares) {
  marathon::MarathonOptions options;
  options.engine.max_definition_bytes = 1 << 20;
  options.rules.local_port_max = options.rules.local_port_min + 24;
  TeamCluster c(world, "Marathon", marathon::NewFactory(options));
  c.Insist("alice", {"GET", "/v2/apps"});
  const std::string large =
      StrCat("'instances': 0, 'portDefinitions': [], 'env': {'A': '",
             std::string(100'000, 'x'), "'}");
  EXPECT_NOW(FillShare(c, "p", "'instances': 0", "service ports") == 12);
  EXPECT_NOW(FillShare(c, "a", large, "bytes of definitions") == 4);
  c.group.AwaitLeader().Kill();
  world.RunFor(1min);
  c.Insist("alice", {"GET", "/v2/apps"});
  EXPECT_NOW(FillShare(c, "b", large, "bytes of definitions") == 0);
  c.Insist("alice", {"DELETE", "/v2/apps/shop/a3"});
  world.RunFor(5s);
  EXPECT_NOW(FillShare(c, "c", large, "bytes of definitions") == 1);
  c.Insist("admin", PutTeamApp("shop/extra", large));
  c.Insist("bob", PutTeamApp("pay/web", "'instances': 0"));

  // A full share allows restarts, whose versions neither pile up nor vanish.
  const auto versions_after_restarts = [&](const std::string& user,
                                           const std::string& path) {
    for (int i = 0; i < 25; ++i) c.Insist(user, {"POST", path + "/restart"});
    return c.Insist(user, {"GET", path + "/versions"})["versions"]
        .items()
        .size();
  };
  const size_t kept = versions_after_restarts("alice", "/v2/apps/shop/a0");
  EXPECT_NOW(kept == 16 || kept == 17);
  c.Insist("admin", PutTeamApp("ops/large", large));
  EXPECT_NOW(versions_after_restarts("admin", "/v2/apps/ops/large") == 26);
  EXPECT_NOW(versions_after_restarts("alice", "/v2/apps/shop/a0") == kept);
  EXPECT_NOW(versions_after_restarts("bob", "/v2/apps/pay/web") == 26);
  c.group.AwaitLeader().Kill();
  c.Insist("alice", {"GET", "/v2/groups/shop/versions"});
}

// Accepts connections, and never answers.
class SilentServer final : public sim::Program {
 public:
  SilentServer(io::Environment& environment, const io::Endpoint& address)
      : acceptor_(environment.network()
                      .Listen(address,
                              [this](auto connection) {
                                connections_.push_back(std::move(connection));
                              })
                      .value()) {}

 private:
  std::vector<std::unique_ptr<io::Connection>> connections_;
  const std::unique_ptr<io::Acceptor> acceptor_;
};

SCENARIO(Teams, HangingHealthChecksDoNotDelayAnotherTeam) {
  TeamCluster c(world, "Marathon", marathon::NewFactory({}));
  for (sim::Host* agent : c.cluster.agents()) {
    agent->Start(agent->name() + "/silent",
                 [agent](io::Environment& environment) {
                   return std::make_unique<SilentServer>(
                       environment, io::Endpoint{agent->ip(), 9});
                 });
  }
  std::string checks;
  for (int i = 0; i < 32; ++i) {
    absl::StrAppend(&checks, i == 0 ? "" : ",",
                    "{'protocol': 'HTTP', 'port': 9, 'path': '/", i,
                    "', 'timeoutSeconds': 900, 'intervalSeconds': 1000}");
  }
  c.Insist("alice",
           PutTeamApp("shop/web", StrCat("'instances': 17, 'healthChecks': [",
                                         checks, "]")));
  c.Insist("alice", {"GET", "/v2/apps/shop/web"}, R"("tasksRunning":17)");
  world.RunFor(10s);
  c.Insist("bob",
           PutTeamApp("pay/web",
                      "'healthChecks': [{'protocol': 'TCP', 'port': 9}]"));
  c.Insist("bob", {"GET", "/v2/apps/pay/web"}, R"("tasksHealthy":1)");
}

SCENARIO(Teams, HangingReadsOfLogsLeaveRoomForAnotherTeam) {
  TeamCluster c(world, "Marathon", marathon::NewFactory({}));
  const auto log_of = [&](const std::string& user, const std::string& id) {
    c.Insist(user, PutTeamApp(id, "'instances': 1"));
    const json::Value list = c.Insist(
        user, {"GET", StrCat("/v2/apps/", id, "/tasks")}, "TASK_RUNNING");
    return StrCat("/quorate/tasks/", list["tasks"][0]["id"].AsString(),
                  "/stdout");
  };
  const std::string shop = log_of("alice", "shop/web");
  const std::string pay = log_of("bob", "pay/web");
  for (sim::AgentNode* agent : c.cluster.agents()) {
    c.cluster.Cut({*agent}, c.cluster.Others(*agent));
  }
  const auto refused = c.Flood("carol", shop, 128);
  EXPECT_SOON(*refused == 64, 3s);
  const auto refused_for_pay = c.Flood("bob", pay, 11);
  world.RunFor(1s);
  EXPECT_NOW(*refused_for_pay == 1);
  c.cluster.Heal();
  c.Insist("carol", {"GET", shop});
}

SCENARIO(Teams, AReaderLeavesEventStreamsOfChronosToOthers) {
  TeamCluster c(world, "Chronos", chronos::NewFactory({}));
  const auto refused = c.Flood("carol", "/v1/scheduler/events", 1000);
  EXPECT_SOON(*refused == 500, 20s);
  const auto stream = c.Subscribe("bob", "/v1/scheduler/events");
  EXPECT_SOON(stream->status == 200, 10s);
}

}  // namespace
}  // namespace quorate::scenarios
