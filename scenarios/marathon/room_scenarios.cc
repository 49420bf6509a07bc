// Services and jobs compete for agents of 4 cpus.

#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/crypto/secret.h"
#include "core/chronos/chronos.h"
#include "core/security/auth/config.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

constexpr char kLongRun[] = "'command': 'sleep 900', 'retries': 0";
constexpr char kPreemptibleRun[] =
    "'command': 'sleep 900', 'retries': 0, 'preemptible': true";

void GiveChronosATeam(framework_host::FrameworkHostOptions& flags) {
  const auto security = std::make_shared<auth::Config>();
  security->credentials = auth::Source{"admin pw\nalice pw\n"};
  security->http_readonly = security->http_readwrite = true;
  flags.security = security;
  flags.rights = {R"({"administer": ["admin"], "teams": {"shop": {
    "jobs": ["shop-"], "deploy": ["alice"], "users": ["root"],
    "roles": ["shop"]}}})",
                  ""};
}

class MixedCluster : public MarathonCluster {
 public:
  MixedCluster(sim::World& world, int agents,
               const marathon::MarathonOptions& options = {})
      : MarathonCluster(world, agents, options),
        chronos(
            world, cluster,
            {.name = "Chronos", .port = 4400, .configure = GiveChronosATeam},
            chronos::NewFactory({})),
        world_(world) {
    chronos.AwaitLeader();
  }

  http::Response AskChronos(const std::string& target,
                            const std::string& body = "",
                            const std::string& user = "admin") {
    client.set_authorization(crypto::BasicAuthorization({user, "pw"}));
    http::Response response = client.Call(
        chronos.AwaitLeader().address(), body.empty() ? "GET" : "POST",
        "/v1/scheduler" + target, absl::StrReplaceAll(body, {{"'", "\""}}));
    client.set_authorization("");
    return response;
  }
  // Without a schedule in `fields`, the job runs once, now.
  void AddJob(const std::string& name, double cpus, absl::string_view fields) {
    const http::Response response = AskChronos(
        "/iso8601", absl::StrCat("{'name': '", name, "', 'cpus': ", cpus, ", ",
                                 fields, "}"));
    if (response.status != 204) world_.FailStuck(response.body);
    world_.RunFor(1s);
  }
  void AddStreamOfSmallJobs(const std::string& prefix, int jobs) {
    for (int i = 0; i < jobs; ++i) {
      AddJob(absl::StrCat(prefix, i), 1,
             absl::StrCat("'schedule': 'R//PT5S', 'command': 'sleep ",
                          6 + i % 8, ".", i, "'"));
    }
  }
  json::Value FirstRun(const std::string& job) {
    const json::Value runs =
        json::Parse(AskChronos("/job/" + job + "/runs").body)
            .value_or(json::Value())["runs"];
    return runs.items().empty() ? json::Value() : runs.items().back();
  }
  bool Is(const std::string& job, absl::string_view outcome) {
    return FirstRun(job)["outcome"].AsString() == outcome;
  }
  int64_t Preemptions(const std::string& job) {
    return FirstRun(job)["preemptions"].AsInt();
  }
  // Checks what `mesos why` shows for an app or a job.
  void ExpectReason(const std::string& name, absl::string_view part) {
    const std::string reason =
        name.starts_with('/')
            ? WaitReason(name)
            : std::string(FirstRun(name)["reason"].AsString());
    if (absl::StrContains(reason, part)) return;
    world_.FailStuck(
        absl::StrCat(name, " waits with '", reason, "', not '", part, "'"));
  }
  // `kind` is "limits" or "guarantees".
  void SetQuota(const std::string& role, const char* kind, double cpus) {
    const http::Response response = client.Call(
        cluster.AwaitLeader(30s).address(), "POST", "/api/v1",
        absl::StrCat(R"({"type":"UPDATE_QUOTA","update_quota":{"force":true,)",
                     R"("quota_configs":[{"role":")", role, R"(",")", kind,
                     R"(":{"cpus":{"value":)", cpus, "}}}]}}"));
    if (response.status != 200) world_.FailStuck(response.body);
  }

  sim::FrameworkHostGroup chronos;

 private:
  sim::World& world_;
};

SCENARIO(Room, AQuotaHoldsATeamsJobsAndIsNamed) {
  MixedCluster c(world, 1);
  c.SetQuota("shop", "limits", 1);
  EXPECT_NOW(c.AskChronos("/iso8601",
                          "{'name': 'shop-x', 'command': 'true', 'role': '*'}",
                          "alice")
                 .status == 403);
  c.AddJob("shop-big", 3.85, kLongRun);
  c.AddJob("shop-small", 0.75, kLongRun);
  world.RunFor(5s);
  c.Put("/shop/web", "'role': 'shop', 'cpus': 0.5");
  c.Put("/pay/web", "'cpus': 1, 'instances': 3");
  world.RunFor(15s);
  EXPECT_NOW(c.Is("shop-big", "queued") && c.Is("shop-small", "running"));
  EXPECT_NOW(c.Count("/pay/web") == 3 && c.Count("/shop/web") == 0);
  for (const char* name : {"shop-big", "/shop/web"}) {
    c.ExpectReason(name, "the quota of role 'shop' is 1 cpus, with 0.75 cpus");
  }
}

SCENARIO(Room, JobsStillRunWhileTheAclsRefuseTheirTeamsRole) {
  MixedCluster c(world, 1);
  c.SetQuota("shop", "limits", 1);
  RefuseRole(c, "shop");
  c.AddJob("shop-old", 2, "'command': 'sleep 1'");
  c.AddJob("shop-named", 2, "'command': 'sleep 1', 'role': 'shop'");
  world.RunFor(1min);
  EXPECT_NOW(c.Is("shop-old", "succeeded") && c.Is("shop-named", "queued"));
  RefuseRole(c, "another");
  world.RunFor(1min);
  c.AddJob("shop-new", 2, "'command': 'sleep 1'");
  world.RunFor(20s);
  c.ExpectReason("shop-new", "the quota of role 'shop'");
}

SCENARIO(Room, LargeTasksStartAmongSmallOnes) {
  MixedCluster c(world, 3);
  c.AddStreamOfSmallJobs("small", 40);
  c.Put("/large", "'cpus': 3, 'constraints': [['rack', 'IS', 'r1']]");
  c.AddJob("large", 3, "'command': 'sleep 1', 'highPriority': true");
  world.RunFor(65s);
  EXPECT_NOW(c.Count("/large") == 1 && c.Is("large", "succeeded"));
}

SCENARIO(Room, RoomIsAlsoMadeWithinAQuota) {
  MixedCluster c(world, 3);
  c.SetQuota("shop", "limits", 4);
  c.AddJob("other", 1, kPreemptibleRun);
  c.AddJob("shop-long", 4, kPreemptibleRun);
  world.RunFor(5s);
  c.Put("/shop/web", "'role': 'shop', 'cpus': 1");
  EXPECT_SOON(c.Count("/shop/web") == 1, 20s);
  EXPECT_NOW(c.Preemptions("shop-long") == 1 && c.Preemptions("other") == 0);
  c.AddStreamOfSmallJobs("shop-", 8);
  c.Put("/shop/large", "'role': 'shop', 'cpus': 3");
  EXPECT_SOON(c.Count("/shop/large") == 1, 90s);
}

SCENARIO(Room, ATeamsBacklogCostsOthersOneTurnAtMost) {
  MixedCluster c(world, 1);
  c.SetQuota("shop", "limits", 3);
  for (int i = 0; i < 30; ++i)
    c.AddJob(absl::StrCat("shop-", i), 3, "'command': 'sleep 60'");
  c.AddJob("small", 1, "'command': 'sleep 1'");
  world.RunFor(8s);
  EXPECT_NOW(c.Is("small", "succeeded"));
  c.SetQuota("shop", "limits", 100);
  c.AddJob("large", 4, "'command': 'sleep 1'");
  world.RunFor(150s);
  EXPECT_NOW(c.Is("large", "succeeded"));
}

SCENARIO(Room, ARunThatDoesNotEndBlocksNoAgentForLong) {
  MixedCluster c(world, 1);
  c.AddJob("endless", 2, kLongRun);
  world.RunFor(5s);
  c.Put("/large", "'cpus': 3");
  world.RunFor(30s);
  c.ExpectReason("/large", "room is being collected on");
  c.AddJob("small", 1, "'command': 'sleep 1'");
  c.Put("/small", "'cpus': 1");
  world.RunFor(15s);
  EXPECT_NOW(c.Count("/small") == 1 && c.Is("small", "queued"));
  c.ExpectReason("small", "room is being held");
  world.RunFor(2min);
  EXPECT_NOW(c.Is("small", "succeeded") && c.Preemptions("endless") == 0);
  c.ExpectReason("/large", "the jobs in its way have not ended");
  c.AddJob("endless", 2, kPreemptibleRun);
  EXPECT_SOON(c.Count("/large") == 1, 15s);
}

SCENARIO(Room, JobsGiveWayAfterAHostDiesOnceTheyAreMarked) {
  MixedCluster c(world, 3);
  c.SetQuota("pay", "guarantees", 6);
  c.Put("/pay/web", "'role': 'pay', 'cpus': 3, 'instances': 2");
  REQUIRE_SOON(c.Count("/pay/web") == 2, 30s);
  const auto post = [&](const char* fields) {
    for (int i = 0; i < 6; ++i) c.AddJob(absl::StrCat("run", i), 1, fields);
  };
  const auto preemptions = [&] {
    int64_t sum = 0;
    for (int i = 0; i < 6; ++i) sum += c.Preemptions(absl::StrCat("run", i));
    return sum;
  };
  post(kLongRun);
  world.RunFor(10s);
  c.Running("/pay/web").front()->agent->LosePower();
  world.RunFor(150s);
  EXPECT_NOW(c.Count("/pay/web") == 1 && preemptions() == 0);
  for (const char* part :
       {"chronos in role '*' holds", "3 cpus of its guarantee of 6 cpus",
        "'preemptible'"}) {
    c.ExpectReason("/pay/web", part);
  }
  post(kPreemptibleRun);
  EXPECT_SOON(c.Count("/pay/web") == 2, 15s);
  world.RunFor(30s);
  EXPECT_NOW(preemptions() == 3);
}

SCENARIO(Room, TheFewestRunsGiveWayAndRunAgainThroughAFailover) {
  MixedCluster c(world, 1);
  c.AddJob("two", 2,
           "'command': 'trap \\u0027\\u0027 TERM; sleep 200', 'retries': 0, "
           "'preemptible': true, 'epsilon': 'PT10S'");
  for (const char* name : {"a", "b"}) c.AddJob(name, 1, kPreemptibleRun);
  world.RunFor(10s);
  c.Put("/x", "'cpus': 1.5");
  const auto random = world.NewRandom(kScenarioStream);
  world.RunFor(random->Between(3s, 9s));
  c.chronos.AwaitLeader().Kill();
  c.cluster.EndDisturbances();
  EXPECT_SOON(c.Count("/x") == 1, 1min);
  world.RunFor(20s);
  EXPECT_NOW(c.Preemptions("two") == 1 && c.Is("two", "queued"));
  EXPECT_NOW(c.Preemptions("a") + c.Preemptions("b") == 0);
  c.Put("/x", "'instances': 0");
  world.RunFor(230s);
  EXPECT_NOW(c.Is("two", "succeeded"));
}

SCENARIO(Room, NothingGivesWayInVain) {
  MixedCluster c(world, 1);
  c.SetQuota("shop", "limits", 1);
  c.Put("/upgraded", "'cpus': 1");
  c.AddJob("fixed", 1, kLongRun);
  c.AddJob("willing", 2, kPreemptibleRun);
  world.RunFor(15s);
  c.Put("/upgraded", "'cpus': 1.5");
  c.Put("/too-large", "'cpus': 3");
  c.Put("/nowhere", "'cpus': 1, 'constraints': [['rack', 'IS', 'r9']]");
  c.Put("/shop/beyond-quota", "'role': 'shop', 'cpus': 2");
  c.AddJob("urgent", 1, "'command': 'true', 'highPriority': true");
  world.RunFor(1min);
  c.SetQuota("pay", "guarantees", 2);
  c.Put("/outbid", "'cpus': 1");
  world.RunFor(1min);
  c.ExpectReason("/outbid", "the quota guarantee of role 'pay'");
  EXPECT_NOW(c.Is("willing", "running") && c.Preemptions("willing") == 0);
}

SCENARIO(Room, GpusAreOfferedToAppsAndJobsOrNamedAsMissing) {
  marathon::MarathonOptions options;
  options.rules.features = {"gpu_resources"};
  MixedCluster c(world, 1, options);
  c.Put("/infer", "'gpus': 1");
  for (const char* name : {"train", "next"})
    c.AddJob(name, 1, "'command': 'sleep 900', 'gpus': 2");
  world.RunFor(15s);
  for (const char* name : {"/infer", "train"})
    c.ExpectReason(name, "no active agent has GPUs");
  sim::AgentNode& agent = *c.cluster.agents().front();
  agent.ChangeFlags([](agent::AgentOptions& flags) {
    flags.resources += ";gpus:3";
    flags.additive_reconfiguration = true;
  });
  agent.Kill();
  c.cluster.EndDisturbances();
  world.RunFor(1min);
  EXPECT_NOW(c.Count("/infer") == 1 && c.Is("train", "running"));
  c.ExpectReason("next", "lacks 2 gpus");
  for (const http::Response& response :
       {c.Call("PUT", "/v2/apps/plain",
               "{'cmd': 'true', 'gpus': 1, 'instances': 0}"),
        c.AskChronos("/iso8601",
                     "{'name': 'plain', 'command': 'true', 'gpus': 1}")}) {
    EXPECT_NOW(absl::StrContains(response.headers.Get("Warning").value_or(""),
                                 "no GPU of its own"));
  }
}

}  // namespace
}  // namespace quorate::scenarios
