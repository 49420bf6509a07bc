// Compose projects, rollbacks, and the rule that no migration is skipped.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "core/protocol/volumes/archive.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"
#include "sim/models/provisioning/remote.h"
#include "sim/models/provisioning/steps.h"
#include "sim/models/volume_tasks/volume_tasks.h"

namespace quorate::scenarios {
namespace {

using absl::StrCat;
using absl::StrContains;

struct ShopService {
  std::string name;
  int v = 1;
  std::string fields = {};  // Each begins with a comma, as do `labels`.
  std::string labels = {};
  std::string command = "sleep 1000000";

  std::string Json() const {
    return absl::Substitute(
        "{'id':'/shop/$0','cpus':0.1,'mem':16,'cmd':'$1','env':{'V':'$2'},"
        "'labels':{'QUORATE_COMPOSE_SERVICE':'$0'$3}$4}",
        name, command, v, labels, fields);
  }
};

ShopService ShopMigration(int v, const std::string& command) {
  return {"migrate", v, "", ",'QUORATE_MODE':'once'", command};
}

// The front depends on the migration only through the web service.
std::vector<ShopService> ShopRelease(int v, const std::string& migration,
                                     const std::string& of_web = "") {
  return {ShopMigration(v, migration),
          {"web", v, ",'dependencies':['/shop/migrate']" + of_web},
          {"front", v, ",'dependencies':['/shop/web']"}};
}

class ProjectCluster : public MarathonCluster {
 public:
  explicit ProjectCluster(sim::World& world,
                          const marathon::MarathonOptions& options = {})
      : MarathonCluster(world, 2, options), simulation_(world) {}

  void AllowVolumes(sim::Remote& remote) {
    for (sim::AgentNode* agent : cluster.agents()) {
      agent->ChangeFlags([&](agent::AgentOptions& flags) {
        sim::AddProvisioningSteps(*agent, remote, {}, &flags);
      });
      agent->Kill();
      agent->Restart();
    }
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  }

  http::Response Deploy(const std::vector<ShopService>& services,
                        const std::string& fields = "",
                        const std::string& query = "") {
    const auto write = [](std::string* out, const ShopService& each) {
      *out += each.Json();
    };
    return Call("PUT", "/v2/quorate/projects/shop" + query,
                StrCat("{'services':[", absl::StrJoin(services, ",", write),
                       "]", fields, "}"));
  }
  http::Response Post(const std::string& path) {
    return Call("POST", "/v2/quorate/" + path);
  }
  http::Response Scale(const std::string& name, int count) {
    return Call("PATCH", StrCat("/v2/apps/shop/", name, "?force=true"),
                StrCat("{'instances':", count, "}"));
  }
  void Cancel(const http::Response& started) {
    Call("DELETE", StrCat("/v2/deployments/", IdIn(started), "?force=true"));
  }

  // Waits until no deployment runs. Returns "ok", or what went wrong.
  std::string Await(const http::Response& started) {
    const std::string id = IdIn(started);
    if (id.empty()) return started.body;
    if (!simulation_.RunUntil(
            [&] {
              return state().FindOutcome(id) && state().deployments.empty();
            },
            5min))
      return "it does not end";
    return Succeeded(id) ? "ok" : state().FindOutcome(id)->reason;
  }
  void Finish(const http::Response& started) {
    if (const std::string result = Await(started); result != "ok")
      simulation_.FailStuck(result);
  }
  void FailOver() {
    Get("/v2/leader");  // What has happened so far is durable then.
    sim::Node& leader = marathon.AwaitLeader();
    leader.Kill();
    leader.Restart();
    simulation_.RunFor(30s);
  }

  json::Value Shop() {
    return Get("/v2/quorate/projects/shop")["projects"][size_t{0}];
  }
  // Such as "Running 2/3", for the second version of three that are kept.
  std::string Standing() {
    const json::Value shop = Shop();
    return StrCat(shop["status"].AsString(), " ", shop["version"].AsDouble(),
                  "/", shop["versions"].items().size());
  }
  // Such as "db1 web2 web2".
  std::string Instances() {
    std::vector<std::string> all;
    for (const std::string name : {"db", "front", "tool", "web"}) {
      for (RunningCommand* each : Running("/shop/" + name))
        all.push_back(name + each->env["V"]);
    }
    std::ranges::sort(all);
    return absl::StrJoin(all, " ");
  }

  static std::string IdIn(const http::Response& response) {
    return response.headers.Get("Marathon-Deployment-Id").value_or("");
  }

 private:
  sim::World& simulation_;
};

SCENARIO(Project, ARestartSkipsMigrationsAndStoppedServices) {
  ProjectCluster c(world);
  c.Finish(c.Deploy(ShopRelease(1, "sleep 1")));
  c.Finish(c.Scale("front", 0));
  const auto before = c.state().catalog.specs();
  c.Finish(c.Post("projects/shop::restart"));
  for (const auto& [id, spec] : before)
    EXPECT_NOW((c.state().catalog.FindSpec(id) != spec) == (id == "/shop/web"));
  EXPECT_NOW(c.Instances() == "web1" && c.Standing() == "Running 1/1");
}

SCENARIO(Project, AOneOffLastsOnlyWhileItsLeaseIsRenewed) {
  ProjectCluster c(world);
  c.Finish(c.Deploy({{"web"}}));
  const ShopService run = {"tool", 1, "", ",'QUORATE_ONE_OFF':'true'"};
  for (const bool fails_over : {false, true}) {
    c.Finish(c.Call("PUT", "/v2/apps/shop/tool", run.Json()));
    for (int i = 0; fails_over && i < 5; ++i) {
      world.RunFor(30s);
      EXPECT_NOW(c.Post("leases/shop/tool").status == 200);
    }
    if (fails_over) c.FailOver();
    EXPECT_NOW(c.Instances() == "tool1 web1" && c.Standing() == "Running 1/1");
    EXPECT_NOW(c.Post("leases/shop/web").status == 404);
    world.RunFor(90s);
    EXPECT_NOW(c.Instances() == "web1");
  }
}

SCENARIO(Project, ANewVolumeStaysClosedUntilAnImportSucceeds) {
  sim::Remote remote;
  ProjectCluster c(world);
  sim::AddVolumeTasks({c.cluster.agents().begin(), c.cluster.agents().end()});
  c.AllowVolumes(remote);
  world.RunFor(30s);
  const auto import = [&](const char* body) {
    return c.Call("POST", "/v2/quorate/imports/shop/data", body).status;
  };
  EXPECT_NOW(import("{}") == 200);
  const http::Response deployment =
      c.Deploy({{"db", 1,
                 ",'container':{'type':'MESOS','volumes':[{'containerPath':'"
                 "data','mode':'RW','external':{'name':'data'}}]}"}});
  c.FailOver();
  EXPECT_NOW(c.Instances().empty());
  EXPECT_NOW(import("{}") == 200);
  c.Finish(deployment);
  world.RunFor(2min);
  EXPECT_NOW(c.Instances() == "db1" && import("{}") == 409);
  const std::string former = c.state().FindVolume("/shop/data")->id;
  EXPECT_NOW(import("{'replace':true}") == 200);
  world.RunFor(2min);
  EXPECT_NOW(c.Instances() == "db1" &&
             c.state().FindVolume("/shop/data")->id != former);
  EXPECT_NOW(c.state().volume_copies.contains(former));
}

SCENARIO(Project, EachRollbackTakesAllOfItFurtherBack) {
  ProjectCluster c(world);
  c.Finish(c.Deploy({{"db"}, {"web"}, {"tool"}}));
  c.Finish(
      c.Deploy({{"db"}, {"web", 2}, {"front", 2}}, ",'removeOrphans':true"));
  EXPECT_NOW(StrContains(c.Await(c.Deploy({{"web", 3, "", "", "exit 7"}})),
                         "status 7"));
  c.Finish(c.Deploy({{"front", 2, ",'instances':2"}}));
  c.Finish(c.Scale("web", 2));
  c.Finish(c.Call("PATCH", "/v2/apps/shop/web", "{'env':{'V':'4'}}"));
  c.FailOver();
  EXPECT_NOW(c.Standing() == "Running 4/4");
  for (const char* expected : {"db1 front2 front2 web2 web2",
                               "db1 front2 web2 web2", "db1 tool1 web1 web1"}) {
    const http::Response rollback = c.Post("rollback/shop");
    c.FailOver();
    c.Finish(rollback);
    EXPECT_NOW(c.Instances() == expected);
  }
  EXPECT_NOW(c.Standing() == "Running 1/4");
  EXPECT_NOW(StrContains(c.Post("rollback/shop").body, "no earlier"));
  EXPECT_NOW(c.Post("rollback/shop?version=9").status == 404);
  for (int attempt = 0; attempt < 2; ++attempt)
    c.Finish(c.Post("rollback/shop?version=2"));
  EXPECT_NOW(c.Instances() == "db1 front2 web2 web2" &&
             c.Starts("/shop/db").size() == 1);
  c.Finish(c.Call("DELETE", "/v2/groups/shop"));
  EXPECT_NOW(c.Shop().is_null());
  c.Finish(c.Deploy({{"db"}}));
  c.FailOver();
  EXPECT_NOW(c.Standing() == "Running 1/1");
}

SCENARIO(Project, OnlyOrphansAndFormerStepsAreRemoved) {
  ProjectCluster c(world);
  c.Finish(c.Deploy({{"db"}, {"web"}, {"tool"}}));
  c.Put("/shop/own", "'instances':0");
  c.Put("/shop/step",
        "'instances':0,'labels':{'QUORATE_COMPOSE_SERVICE':'web'}");
  const std::string partial = ",'otherServices':['db']";
  const std::string preview =
      c.Deploy({{"web", 2}}, partial, "?dryRun=true").body;
  EXPECT_NOW(StrContains(preview, "--remove-orphans") &&
             !StrContains(preview, "/shop/db"));
  EXPECT_NOW(c.Deploy({{"web", 2}}, partial, "?strict=true").status == 422);
  c.Finish(c.Deploy({{"web", 2}}, partial));
  EXPECT_NOW(c.Instances() == "db1 tool1 web2" &&
             !c.state().catalog.FindSpec("/shop/step"));
  c.Finish(c.Deploy({{"web", 2}}, partial + ",'removeOrphans':true"));
  EXPECT_NOW(c.Instances() == "db1 web2" &&
             c.state().catalog.FindSpec("/shop/own"));

  EXPECT_NOW(c.Deploy({}, ",'removeOrphans':true").status == 422);
  EXPECT_NOW(StrContains(
      c.Deploy({{"web"}}, ",'otherService':['db'],'removeOrphans':true").body,
      "is not a key"));
  EXPECT_NOW(StrContains(c.Deploy({{"../pay/web"}}).body, "directly below"));
  const std::string both =
      c.Deploy({{"web", 3, ",'disk':-1"}, {"db", 3, ",'gpus':-1"}, {"tool"}})
          .body;
  EXPECT_NOW(StrContains(both, "/shop/web/disk") &&
             StrContains(both, "/shop/db/gpus"));
  EXPECT_NOW(c.Standing() == "Running 4/4");
}

SCENARIO(Project, ItStopsAndStartsInOrderWithoutMigratingAgain) {
  ProjectCluster c(world);
  c.Finish(c.Deploy(ShopRelease(1, "true")));
  c.Finish(c.Deploy({{"tool"}}));
  c.Finish(c.Deploy(ShopRelease(2, "true")));
  c.Finish(c.Scale("web", 2));
  c.Finish(c.Scale("tool", 0));
  c.on_change = [&] {
    EXPECT_NOW(c.Count("/shop/front") == 0 || c.Count("/shop/web") == 2);
  };
  for (int attempt = 0; attempt < 2; ++attempt)
    c.Finish(c.Post("projects/shop::stop"));
  c.FailOver();
  EXPECT_NOW(c.Instances().empty() && c.Standing() == "Stopped 3/3");
  c.Finish(c.Post("projects/shop::start"));
  EXPECT_NOW(c.Instances() == "front2 web2 web2");
  c.Finish(c.Post("projects/shop::stop"));
  c.Finish(c.Post("rollback/shop"));
  EXPECT_NOW(c.Instances() == "front1 web1 web1" &&
             c.Starts("/shop/migrate").size() == 2);
  EXPECT_NOW(c.Post("projects/pay::stop").status == 404);
}

SCENARIO(Project, TenVersionsKeepTheirUploads) {
  marathon::MarathonOptions options;
  options.engine.max_versions = 2;
  sim::Remote remote;
  ProjectCluster c(world, options);
  c.AllowVolumes(remote);
  const std::string files = "/v2/quorate/files/shop/web";
  std::vector<std::string> digests;
  for (int v = 1; v <= 11; ++v) {
    const http::Response upload = c.Call(
        "POST", files, volumes::EncodeArchive({{"", {.data = StrCat(v)}}}));
    digests.emplace_back(json::Parse(upload.body).value()["digest"].AsString());
    c.Finish(c.Deploy(
        {{"web", v,
          absl::Substitute(
              ",'container':{'type':'MESOS','volumes':[{'containerPath':'conf',"
              "'mode':'RO','external':{'provider':'files','name':'$0'}}]}",
              digests.back())}}));
  }
  c.FailOver();
  world.RunFor(11min);
  EXPECT_NOW(c.Standing() == "Running 11/10");
  EXPECT_NOW(c.Call("GET", StrCat(files, "/", digests[0])).status == 404);
  c.Finish(c.Post("rollback/shop?version=2"));
  EXPECT_NOW(c.Instances() == "web2");
}

SCENARIO(Project, LargeVersionsGoSoonerButNotThePreviousOne) {
  marathon::MarathonOptions options;
  options.engine.max_definition_bytes = size_t{16} * 100'000;
  ProjectCluster c(world, options);
  const auto deploy = [&](int v, size_t bytes) {
    c.Finish(c.Deploy(
        {{"web", v, "", StrCat(",'note':'", std::string(bytes, 'x'), "'")}}));
  };
  for (int v = 1; v <= 4; ++v) deploy(v, 27'000);
  EXPECT_NOW(c.Standing() == "Running 4/3");
  deploy(5, 90'000);
  c.FailOver();
  EXPECT_NOW(c.Standing() == "Running 5/2");
  c.Finish(c.Post("rollback/shop"));
  EXPECT_NOW(c.Instances() == "web4" && c.Post("rollback/shop").status == 404);
}

// An import creates the apps one by one, without instances.
SCENARIO(Rollback, AnImportedProjectReturnsToTheNumbersThatRan) {
  ProjectCluster c(world);
  for (const char* name : {"db", "tool", "web"})
    c.Finish(c.Call("POST", "/v2/apps",
                    ShopService{name, 1, ",'instances':0"}.Json()));
  for (const char* name : {"db", "tool", "web"}) c.Finish(c.Scale(name, 1));
  EXPECT_NOW(c.Standing() == "Running 1/1");
  c.Finish(c.Scale("web", 2));
  c.Finish(c.Deploy({{"web", 2, ",'instances':2"}}));
  c.Finish(c.Deploy({{"db"}, {"web", 3, ",'instances':3"}},
                    ",'removeOrphans':true"));
  c.FailOver();
  for (const char* expected : {"db1 tool1 web2 web2", "db1 tool1 web1 web1"}) {
    c.Finish(c.Post("rollback/shop"));
    EXPECT_NOW(c.Instances() == expected);
  }
}

SCENARIO(Rollback, ItReturnsToAnInterruptedVersionThatARestartHasCompleted) {
  ProjectCluster c(world);
  const auto config = [&] { return c.workload("/shop/web").active->config; };
  c.Finish(c.Deploy({{"web", 1}}));
  c.Cancel(c.Deploy({{"web", 2}}));
  // Neither an unfinished restart nor a rollback shows that the version works.
  c.Cancel(c.Call("POST", "/v2/apps/shop/web/restart"));
  c.Finish(c.Post("rollback/shop?deployment=" +
                  c.IdIn(c.Deploy({{"web", 9, ",'disk':1e7"}}))));
  EXPECT_NOW(c.Shop()["versions"][size_t{0}]["interrupted"].AsBool());
  c.Finish(c.Call("POST", "/v2/apps/shop/web/restart"));
  const marathon::Version restarted = config();  // Images are pinned to it.
  c.Finish(c.Deploy({{"web", 3}}));
  c.FailOver();
  c.Finish(c.Post("rollback/shop"));
  EXPECT_NOW(c.Instances() == "web2" && config() == restarted);
}

SCENARIO(Rollback, AProjectKeepsOffOutdatedAndDeletedVolumes) {
  sim::Remote remote;
  ProjectCluster c(world);
  c.AllowVolumes(remote);
  const auto on = [](const char* volume) {
    return StrCat(
        ",'container':{'type':'MESOS','volumes':[{'containerPath':"
        "'data','mode':'RW','external':{'name':'/shop/",
        volume, "'}}]}");
  };
  const auto expect_refusal = [&](const char* text) {
    for (const char* query : {"", "?dryRun=true", "?force=true"}) {
      const http::Response answer = c.Post(StrCat("rollback/shop", query));
      EXPECT_NOW(answer.status == 409 && StrContains(answer.body, text));
    }
  };
  c.Finish(c.Deploy({{"db", 1, on("old")}}));
  c.Finish(c.Deploy({{"db", 2, on("new")}}, "", "?replaceVolumes=true"));
  expect_refusal("/shop/new, and would start without that data");
  c.Finish(c.Post("rollback/shop?replaceVolumes=true"));
  c.Finish(c.Deploy({{"web"}}, ",'removeOrphans':true"));
  EXPECT_NOW(c.Call("DELETE", "/v2/quorate/named-volumes/shop/old").status <
             300);
  expect_refusal("/shop/old no longer exists");
  c.Finish(c.Post("rollback/shop?replaceVolumes=true"));
  EXPECT_NOW(c.Instances() == "db1");
}

SCENARIO(Rollback, ItWarnsThatARemovedMigrationRunsAgain) {
  ProjectCluster c(world);
  c.Finish(c.Deploy(ShopRelease(1, "true")));
  c.Finish(c.Deploy({{"web", 2}}, ",'removeOrphans':true"));
  EXPECT_NOW(
      StrContains(c.Post("rollback/shop?dryRun=true").body, "runs again"));
  c.Finish(c.Post("rollback/shop"));
  EXPECT_NOW(c.Instances() == "front1 web1" &&
             c.Starts("/shop/migrate").size() == 2);
}

SCENARIO(Rollback, ItUndoesADeploymentOnceAndCanBeCancelled) {
  ProjectCluster c(world);
  const std::string slowly = ",'QUORATE_DEPLOY_MIN_UPTIME_SECONDS':'60'";
  for (int v = 1; v <= 3; ++v) c.Finish(c.Deploy({{"web", v, "", slowly}}));
  const std::string stuck = c.IdIn(c.Deploy({{"web", 4, ",'disk':1e7"}}));
  EXPECT_NOW(c.Get("/v2/quorate/rollback/shop")["deployment"].AsString() ==
             stuck);
  const http::Response undo = c.Post("rollback/shop?deployment=" + stuck);
  c.Finish(undo);
  EXPECT_NOW(c.IdIn(c.Post("rollback/shop?deployment=" + stuck)) ==
             c.IdIn(undo));
  EXPECT_NOW(c.Standing() == "Running 3/3" &&
             c.Starts("/shop/web").size() == 3);

  const http::Response rollback = c.Post("rollback/shop");
  c.FailOver();
  EXPECT_NOW(StrContains(c.Post("rollback/shop").body, "a rollback already"));
  EXPECT_NOW(
      c.Call("DELETE", "/v2/quorate/operations/shop?operation=rollback-2")
          .status == 200);
  EXPECT_NOW(StrContains(c.Await(rollback), "cancelled"));
  EXPECT_SOON(c.Instances() == "web3", 1min);
  EXPECT_NOW(c.Standing() == "Interrupted 2/3");
  EXPECT_NOW(
      StrContains(c.Post("rollback/shop").body, "mesos restart /shop/web"));
}

SCENARIO(Rollback, AnAppGoesBackThroughPoliciesAndPastFailures) {
  ProjectCluster c(world);
  c.Finish(c.Deploy({{"web", 1, "", ",'note':'a'"}}));
  c.Await(c.Deploy({{"web", 9, "", "", "exit 7"}}));
  for (const char* note : {",'note':'b'", ",'note':'c'", ",'note':'d'"})
    c.Finish(c.Deploy({{"web", 2, "", note}}));
  c.Finish(c.Scale("web", 2));
  for (const char* note : {"c", "b", "a"}) {
    EXPECT_NOW(c.Instances() == "web2 web2");
    c.Finish(c.Post("rollback/shop/web"));
    EXPECT_NOW(c.workload("/shop/web").active->labels.at("note") == note);
  }
  EXPECT_NOW(c.Instances() == "web1 web1" &&
             c.Post("rollback/shop/web").status == 404);
}

SCENARIO(Rollback, OnlyForceDestroysAVolume) {
  marathon::MarathonOptions options;
  options.engine.volume_retention = 0s;
  ProjectCluster c(world, options);
  c.Put("/shop/db",
        "'role':'shop','cpus':99,'container':{'type':'MESOS','volumes':[{"
        "'containerPath':'data','mode':'RW','persistent':{'size':8}}]}");
  for (const char* query : {"", "?dryRun=true"})
    EXPECT_NOW(StrContains(c.Post(StrCat("rollback/shop/db", query)).body,
                           "destroys its persistent volumes"));
  c.Finish(c.Post("rollback/shop/db?force=true"));
}

SCENARIO(VolumeBackups, WithoutRetentionOnlyForceEmptiesReplicas) {
  marathon::MarathonOptions options;
  options.engine.volume_retention = 0s;
  sim::Remote remote;
  ProjectCluster c(world, options);
  c.AllowVolumes(remote);
  c.Put("/shop/db",
        "'instances':2,'labels':{'QUORATE_INDEXED':'true'},'container':{"
        "'type':'MESOS','volumes':[{'containerPath':'data','mode':'RW',"
        "'external':{'name':'rows-{{.Task.Slot}}'}}]}");
  world.RunFor(1min);
  const auto restore = [&](const char* force) {
    return c.Call(
        "POST", "/v2/quorate/transfers/shop/db",
        StrCat(
            "{'kind':'restore','backup':'latest','all':false,'force':", force,
            ",'settings':{'repository':'s3:b','passwordFile':'/key'}}"));
  };
  EXPECT_NOW(StrContains(restore("false").body, "destroy the data of all"));
  EXPECT_NOW(restore("true").status == 200);
}

SCENARIO(OneShot, ACancellationWithdrawsWhatWaitsForIt) {
  ProjectCluster c(world);
  c.Finish(c.Deploy(ShopRelease(1, "true")));
  const http::Response upgrade = c.Deploy(ShopRelease(2, "sleep 20; exit 7"));
  c.Cancel(upgrade);
  EXPECT_NOW(StrContains(c.Await(upgrade), "are withdrawn"));
  c.FailOver();
  for (const char* name : {"web", "front"})
    c.Call("DELETE", StrCat("/v2/apps/shop/", name, "/tasks"));
  world.RunFor(30s);
  EXPECT_NOW(c.Instances() == "front1 web1" &&
             c.Starts("/shop/web").size() == 2);
  EXPECT_NOW(StrContains(c.Await(c.Deploy(ShopRelease(2, "sleep 20; exit 7"))),
                         "has not succeeded"));
  c.Finish(c.Deploy(ShopRelease(3, "true")));
  c.Finish(c.Post("rollback/shop"));
  EXPECT_NOW(c.Standing() == "Running 1/3" && c.Instances() == "front1 web1");
}

SCENARIO(OneShot, UndoingItsRollbackDoesNotSkipIt) {
  ProjectCluster c(world);
  const http::Response first =
      c.Deploy(ShopRelease(1, R"(trap \u0027\u0027 TERM; sleep 999)"));
  EXPECT_SOON(c.Count("/shop/migrate") == 1, 30s);
  const http::Response rollback =
      c.Call("DELETE", "/v2/deployments/" + c.IdIn(first));
  EXPECT_NOW(c.Call("DELETE", "/v2/deployments/" + c.IdIn(rollback)).status ==
             409);
  c.Finish(rollback);
  EXPECT_NOW(c.Starts("/shop/web").empty());
}

SCENARIO(OneShot, UndoingTheRollbackOfASplitDeploymentDoesNotSkipIt) {
  ProjectCluster c(world);
  auto release = ShopRelease(1, "sleep 999");
  // The tool is slow to stop, which keeps the rollback running.
  release.push_back(
      {"tool", 1, "", "", R"(trap \u0027\u0027 TERM; sleep 999)"});
  c.Deploy(release);
  EXPECT_SOON(c.Count("/shop/migrate") == 1 && c.Count("/shop/tool") == 1, 30s);
  const auto undo = [&](const std::string& id) {
    return c.Call("DELETE", "/v2/deployments/" + c.workload(id).deployment_id);
  };
  c.Call("POST", "/v2/apps/shop/migrate/restart?force=true");
  undo("/shop/migrate");
  EXPECT_NOW(StrContains(undo("/shop/web").body, "without /shop/migrate"));
  world.RunFor(1min);
  EXPECT_NOW(c.Starts("/shop/web").empty());
}

SCENARIO(OneShot, ItCannotBeDeletedWhileAStoppedServiceNeedsIt) {
  ProjectCluster c(world);
  c.Finish(c.Deploy(ShopRelease(1, "true")));
  c.Deploy(ShopRelease(2, "sleep 999"));
  c.Finish(c.Post("projects/shop::stop?force=true"));
  EXPECT_NOW(c.Shop()["versions"][size_t{0}]["interrupted"].AsBool());
  EXPECT_NOW(StrContains(c.Call("DELETE", "/v2/apps/shop/migrate").body,
                         "roll the project back"));
  c.Finish(c.Post("rollback/shop"));
  EXPECT_NOW(c.Instances() == "front1 web1");
  c.Finish(c.Post("projects/shop::stop"));
  c.Finish(c.Call("DELETE", "/v2/apps/shop/migrate"));
}

SCENARIO(OneShot, ARecreatedDependantWaitsForIt) {
  sim::Remote remote;
  ProjectCluster c(world);
  c.AllowVolumes(remote);
  const std::string volume =
      ",'role':'shop','container':{'type':'MESOS','volumes':[{'containerPath':"
      "'data','mode':'RW','persistent':{'size':8}}]}";
  c.Finish(c.Deploy(ShopRelease(1, "true", volume)));
  c.Finish(c.Call("DELETE", "/v2/apps/shop/web"));
  const auto failing = ShopRelease(2, "sleep 20; exit 7", volume);
  c.Deploy(failing);
  c.Call("DELETE", "/v2/apps/shop/front");
  EXPECT_NOW(StrContains(c.Deploy(failing, "", "?force=true").body,
                         "has not succeeded"));
  world.RunFor(1min);
  EXPECT_NOW(c.Instances().empty() && c.Starts("/shop/web").size() == 1);
  EXPECT_NOW(c.state().RetainedOf("/shop/web").size() == 1);
  c.Finish(c.Deploy(ShopRelease(3, "true", volume)));
  EXPECT_NOW(c.Instances() == "front3 web3" &&
             c.state().reservations.size() == 1);
}

void InterfereWith(ProjectCluster& c, const std::vector<ShopService>& release,
                   uint64_t how, const std::string& id) {
  const std::string lock = "/v2/deployments/" + c.workload(id).deployment_id;
  const std::string app = "/v2/apps" + id;
  // To restore the earlier migration of a stopped service, and to run that, is
  // a way to do without the new one on purpose.
  if (how == 9 && id == "/shop/migrate" &&
      std::ranges::any_of(c.state().catalog.specs(), [](const auto& each) {
        return each.second->instances == 0;
      }))
    return;
  if (how == 0) c.Call("DELETE", lock + "?force=true");
  if (how == 1) c.Call("DELETE", lock);
  if (how == 2) c.Call("PATCH", app + "?force=true", "{'instances':0}");
  if (how == 3) c.Call("PATCH", app + "?force=true", "{'instances':2}");
  if (how == 4) c.Call("DELETE", app);
  if (how == 5) c.Call("POST", app + "/restart?force=true");
  if (how == 6) c.Deploy(release, "", "?force=true");
  if (how == 7) c.Post("projects/shop::stop?force=true");
  if (how == 8) c.Post("projects/shop::start?force=true");
  if (how == 9) c.Post("rollback" + id);
  if (how == 10) c.FailOver();
}

// Each seed interferes with several failing releases, in other ways.
SCENARIO(OneShot, NoRequestSkipsAFailingMigration) {
  sim::Remote remote;
  ProjectCluster c(world);
  c.AllowVolumes(remote);
  const auto random = world.NewRandom("requests");
  const std::string volume =
      random->Below(2) == 0 ? ""
                            : ",'role':'shop','container':{'type':'MESOS','"
                              "volumes':[{'containerPath':"
                              "'data','mode':'RW','persistent':{'size':8}}]}";
  const auto failing = ShopRelease(2, "sleep 40; exit 7", volume);
  std::string done;
  c.on_change = [&] {
    // Without the web service, the front depends on nothing.
    if (StrContains(c.Instances(), StrContains(done, "4:web") ? "web2" : "2"))
      world.FailStuck(c.Instances() + " run after" + done);
  };
  const auto interfere = [&](uint64_t how, const std::string& name) {
    absl::StrAppend(&done, " ", how, ":", name);
    InterfereWith(c, failing, how, "/shop/" + name);
  };
  for (int round = 0; round < 5 && !world.failure(); ++round) {
    c.Await(c.Call("DELETE", "/v2/groups/shop?force=true"));
    done.clear();
    if (random->Below(3) > 0)
      c.Finish(c.Deploy(ShopRelease(1, "true", volume)));
    if (random->Below(3) == 0) interfere(4, "web");
    interfere(6, "");
    for (int i = 0; i < 4; ++i) {
      const bool pauses = random->Below(2) == 0;
      if (pauses) world.RunFor(random->Between(0s, 15s));
      const uint64_t how = random->Below(11);
      interfere(how, failing[random->Below(3)].name);
    }
    EXPECT_SOON(c.state().deployments.empty(), 5min);
    for (const char* name : {"front", "web"}) interfere(3, name);
    world.RunFor(15s);
  }
}

}  // namespace
}  // namespace quorate::scenarios
