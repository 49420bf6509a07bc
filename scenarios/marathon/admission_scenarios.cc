// Each check of admission, with a dry run that must agree with its request.

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "core/security/auth/config.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "scenarios/scenario.h"
#include "sim/models/crypto/hash_cipher.h"
#include "sim/models/provisioning/steps.h"

namespace quorate::scenarios {
namespace {

using absl::StrCat;
using absl::StrContains;
using namespace std::chrono_literals;

constexpr char kAppsRoute[] = "/v2/apps?partialUpdate=false&";
constexpr char kProjectRoute[] = "/v2/quorate/projects/shop?";
constexpr char kFixedPort[] =
    ", 'requirePorts': true, 'portDefinitions': [{'port': 5432}]";
constexpr char kNoSuchRack[] = ", 'constraints': [['rack', 'IS', 'none']]";

std::string PlainApp(const std::string& name, const std::string& more = "") {
  return StrCat("{'id': '/shop/", name,
                "', 'cmd': 'sleep 1000000', 'cpus': 0.1", more, "}");
}

std::string ComposeApp(const std::string& name, const std::string& more = "") {
  return PlainApp(name, StrCat(", 'labels': {'QUORATE_COMPOSE_SERVICE': '",
                               name, "'}", more));
}

std::string OnVolume(const std::string& volume, const std::string& more = "") {
  return absl::Substitute(
      ", 'container': {'type': 'MESOS', 'volumes': [{'containerPath': 'data', "
      "'mode': 'RW', 'external': {'name': '$0'$1}}]}",
      volume, more);
}

class AdmissionCluster : public MarathonCluster {
 public:
  explicit AdmissionCluster(sim::World& world,
                            const marathon::MarathonOptions& options = {})
      : MarathonCluster(world, /*agents=*/1, options), world(world) {
    sim::AgentNode& agent = *cluster.agents()[0];
    agent.ChangeFlags([&](agent::AgentOptions& flags) {
      sim::AddProvisioningSteps(agent, remote_, {}, &flags);
    });
    agent.Kill();
    agent.Restart();
    world.RunFor(1min);
  }

  // Sends a dry run and then the request, and fails unless they agree. Returns
  // "STATUS BODY" for a refusal, and otherwise "ok" and the warnings.
  std::string Try(const std::string& target, const std::string& body,
                  bool force = false) {
    const auto gist = [](const http::Response& answer) {
      return answer.status / 100 == 2
                 ? "ok" + answer.headers.GetJoined("Warning").value_or("")
                 : StrCat(answer.status, " ", answer.body);
    };
    const std::string url = target + (force ? "force=true" : "force=false");
    const marathon::Version before = state().catalog.version();
    const std::string dry = gist(Call("PUT", url + "&dryRun=true", body));
    if (state().catalog.version() != before)
      world.Fail("a dry run has changed the catalog");
    std::string real = gist(Call("PUT", url, body));
    if (dry != real)
      world.Fail(StrCat("the dry run says ", dry, ", but the request ", real));
    if (!real.starts_with("ok") && state().catalog.version() != before)
      world.Fail("a refused request has changed the catalog");
    world.RunFor(30s);
    return real;
  }

  // The answer begins with the first of `parts`, and contains the others. A
  // single "ok" stands for no warning.
  void Expect(const std::string& target, const std::string& body,
              const std::vector<std::string>& parts) {
    const std::string answer = Try(target, body);
    const auto has = [&](const auto& part) {
      return StrContains(answer, part);
    };
    if (!answer.starts_with(parts[0]) || !std::ranges::all_of(parts, has) ||
        (parts.size() == 1 && answer != "ok"))
      world.Fail(StrCat(target, " with ", body, " got ", answer));
  }
  void ExpectOfApps(const std::string& apps,
                    const std::vector<std::string>& parts,
                    const std::string& query = "") {
    Expect(kAppsRoute + query, "[" + apps + "]", parts);
  }
  void ExpectWarning(const std::string& apps, const std::string& text) {
    ExpectOfApps(apps, {"ok", text}, "strict=true&");
  }
  void ExpectFlaw(const std::string& apps, const std::string& text) {
    ExpectOfApps(apps, {"422", text}, "strict=true&");
    ExpectOfApps(apps, {"ok", text});
  }

  sim::World& world;

 private:
  sim::Remote remote_;
};

SCENARIO(Admission, AHostPortMustBeFreeOfDaemonsAndOfOtherServices) {
  marathon::MarathonOptions options;
  options.engine.port_beside_balancers = 8080;
  options.engine.yields_port = true;
  options.engine.is_port_taken = [](int) { return true; };
  AdmissionCluster c(world, options);
  const auto service = [](const char* name, int port) {
    return ComposeApp(
        name, StrCat(", 'networks': [{'name': '/shop/default'}], 'container': "
                     "{'type': 'DOCKER', 'docker': {'image': 'app'}, "
                     "'portMappings': [{'containerPort': 80, 'hostPort': ",
                     port, "}]}"));
  };
  const auto expect = [&](const std::string& services, const char* query,
                          int status, const char* text) {
    const http::Response answer =
        c.Call("PUT", StrCat(kProjectRoute, "dryRun=true", query),
               StrCat("{'services': [", services, "]}"));
    if (answer.status != status || !StrContains(answer.body, text))
      world.Fail(StrCat(services, " got ", answer.status, " ", answer.body));
    return answer.headers.Get("Quorate-Codes").value_or("");
  };
  expect(service("a", 1883), "", 200, "/shop/a");
  expect(service("a", 1883) + "," + service("b", 1883), "", 409,
         "needs a host of its own for port 1883");
  expect(service("a", 53), "", 409, "belongs to marathon-dns");
  expect(PlainApp("a",
                  ", 'labels': {'QUORATE_COMPOSE_SERVICE': 'a', "
                  "'HAPROXY_GROUP': 'external'}, "
                  "'portDefinitions': [{'port': 53}]"),
         "", 409, "belongs to marathon-dns");
  EXPECT_NOW(!StrContains(
      expect(service("a", 5051), "", 409, "belongs to mesos-agent"),
      "marathon-port"));
  EXPECT_NOW(StrContains(
      expect(service("a", 8080), "", 409, "marathon.http_port=5080"),
      "marathon-port"));
  expect(service("a", 8080), "&movesMarathon=true", 200, "moves to 5080");
  expect(service("a", 8080) + "," + service("b", 5080), "&movesMarathon=true",
         409, "port 8080 belongs to marathon");
}

SCENARIO(Admission, NoServiceIsStoppedWithoutItsSecret) {
  marathon::MarathonOptions options;
  options.engine.port_beside_balancers = 8080;
  options.rules.features.insert("secrets");
  AdmissionCluster c(world, options);
  // Only masters with a key say which secrets they have.
  const auto security = std::make_shared<auth::Config>();
  security->secrets_key = auth::Source{std::string(64, '1')};
  security->cipher = std::make_shared<sim::HashCipher>();
  for (sim::MasterNode* master : c.cluster.masters()) {
    master->ChangeFlags([&](auto& flags) { flags.security = security; });
    master->Kill();
    master->Restart();
  }
  world.RunFor(2min);
  const auto project = [](const std::string& more) {
    return StrCat("{'externalSecrets': ['shop/key'], 'services': [",
                  ComposeApp("db", OnVolume("rows") + more), "]}");
  };
  c.Expect(kProjectRoute, project(""), {"ok"});
  c.Expect(kProjectRoute,
           project(", 'secrets': {'s': {'source': 'shop/key'}}, 'env': {'S': "
                   "{'secret': 's'}}"),
           {"409", "'mesos secret set shop/key' first"});
}

SCENARIO(Admission, AnAppStaysWithItsData) {
  AdmissionCluster c(world);
  c.ExpectOfApps(ComposeApp("db", OnVolume("rows")), {"ok"});
  for (const auto define : {ComposeApp, PlainApp})
    c.ExpectOfApps(define("db", OnVolume("row")),
                   {"409", "new, empty volume /shop/row."});
  c.ExpectOfApps(PlainApp("copy", OnVolume("rows")),
                 {"409", "beside /shop/db"});
  c.ExpectOfApps(ComposeApp("db", OnVolume("row")), {"ok"},
                 "replaceVolumes=true&");
  c.ExpectWarning(ComposeApp("db", OnVolume("rows")), "without that data");
  c.ExpectWarning(ComposeApp("db"), "without that data");
  c.ExpectWarning(
      PlainApp("a", OnVolume("x")) + "," + PlainApp("b", OnVolume("x")),
      "beside /shop/a");
  c.ExpectWarning(
      ComposeApp("c", OnVolume("y")) + "," + ComposeApp("d", OnVolume("y")),
      "beside /shop/c");
  c.ExpectOfApps(
      ComposeApp("web", OnVolume("z")) + "," +
          ComposeApp("worker", OnVolume("z") + ", 'env': {'A': 'b'}"),
      {"ok"});
}

SCENARIO(Admission, AProjectRefusesWhatAnAppIsWarnedOf) {
  AdmissionCluster c(world);
  const auto project = [](const std::string& services,
                          const std::string& more = "") {
    return StrCat("{'services': [", services, "]", more, "}");
  };
  const std::string sql = ComposeApp("sql", OnVolume("rows"));
  c.Expect(kProjectRoute, project(ComposeApp("db", OnVolume("rows"))), {"ok"});
  c.Expect(kProjectRoute,
           project(ComposeApp("db", kFixedPort),
                   ", 'externalVolumes': ['/shop/old']"),
           {"409", "--replace-volumes", "mesos volume create /shop/old",
            "host port 5432"});
  c.Expect(kProjectRoute, project(sql),
           {"409", "beside /shop/db; add --remove-orphans"});
  c.Expect(
      kProjectRoute,
      project(sql, ", 'otherServices': ['db'], 'optionalServices': ['db']"),
      {"409", "or deploy both"});
  c.Expect(kProjectRoute, project(sql, ", 'removeOrphans': true"), {"ok"});
  c.Expect(StrCat(kProjectRoute, "replaceVolumes=true&"),
           project(ComposeApp("sql")), {"ok"});
  c.Expect(kProjectRoute, project(ComposeApp("web")),
           {"ok", "/shop/sql: It is not among"});
}

SCENARIO(Admission, AProjectTakesNoPublishedPort) {
  AdmissionCluster c(world);
  const auto publishing = [](const char* name, int port,
                             const char* group = "external") {
    return PlainApp(
        name, absl::Substitute(
                  ", 'labels': {'QUORATE_COMPOSE_SERVICE': '$0', "
                  "'HAPROXY_GROUP': '$1'}, 'portDefinitions': [{'port': $2}]",
                  name, group, port));
  };
  const auto expect = [&](const std::string& first, const std::string& second,
                          const std::vector<std::string>& parts) {
    c.Expect(kProjectRoute, StrCat("{'services': [", first, ",", second, "]}"),
             parts);
  };
  c.Put("/other",
        "'labels': {'HAPROXY_GROUP': 'external'}, 'portDefinitions': [{'port': "
        "81}]");
  expect(publishing("a", 81), publishing("b", 82),
         {"409", "port 81 is already published by /other"});
  expect(publishing("a", 83), publishing("b", 82), {"ok"});
  expect(publishing("a", 82), publishing("b", 83), {"ok"});
  expect(publishing("a", 82), publishing("c", 83), {"409", "--remove-orphans"});
  expect(publishing("a", 81, "inner"), publishing("b", 83), {"ok"});
}

SCENARIO(Admission, ThePlainDryRunOfAProjectMeetsALock) {
  AdmissionCluster c(world);
  c.ExpectOfApps(ComposeApp("web", kNoSuchRack), {"ok", "exclude every agent"});
  EXPECT_NOW(c.Call("PUT", StrCat(kProjectRoute, "dryRun=true"),
                    "{'services': [" + ComposeApp("web") + "]}")
                 .status == 409);
}

SCENARIO(Admission, OneAnswerNamesAllProblems) {
  AdmissionCluster c(world);
  c.ExpectOfApps(PlainApp("db", OnVolume("rows")) + "," +
                     PlainApp("logs", OnVolume("logs")),
                 {"ok"});
  c.Expect(
      "/v2/groups/shop?strict=true&",
      StrCat("{'apps': [", PlainApp("db", OnVolume("row") + ", 'mem': -1"), ",",
             PlainApp("logs", OnVolume("logs")), ",",
             PlainApp("copy", OnVolume("logs") + ", 'memory': 1"), "]}"),
      {"422", "/apps(0)/mem", "empty volume", "beside /shop/logs", "'memory'"});
  c.ExpectOfApps(PlainApp("a", ", 'mem': -1, 'dependencies': ['/shop/b']") +
                     "," + PlainApp("b", ", 'dependencies': ['/shop/a']"),
                 {"422", "/mem", "cyclic"});
}

SCENARIO(Admission, DiscardedValuesAndMissingPortsAreNamed) {
  AdmissionCluster c(world);
  const std::string idle = ", 'instances': 0";
  const std::string bridge =
      idle + ", 'networks': [{'mode': 'container/bridge'}]";
  const std::string mapping =
      ", 'container': {'type': 'MESOS', 'portMappings': [{'servicePort': "
      "10081}]}";
  const std::string port = ", 'portDefinitions': [{'port': 10081}]";
  // The second request changes nothing.
  for (int i = 0; i < 2; ++i)
    c.ExpectFlaw(PlainApp("a", idle + mapping),
                 "'container.portMappings' is ignored");
  c.ExpectFlaw(PlainApp("a", bridge + port), "'portDefinitions' is ignored");
  c.ExpectFlaw(PlainApp("a", bridge + ", 'requirePorts': true"),
               "'requirePorts' is ignored");
  c.ExpectFlaw(
      PlainApp(
          "a",
          idle +
              ", 'healthChecks': [{'protocol': 'TCP', 'ignoreHttp1xx': true}]"),
      "ignoreHttp1xx' is ignored");
  c.ExpectFlaw(PlainApp("a", idle + ", 'labels': {'QUORATE_MOD': 'once'}"),
               "QUORATE_MOD");
  c.ExpectOfApps(PlainApp("a", idle + ", 'memory': 1"),
                 {"422", "did you mean 'mem'"}, "strict=true&");
  c.ExpectOfApps(PlainApp("a", bridge + mapping + port), {"ok"},
                 "strict=true&");

  const std::string remedy = "add 5432 to the ports in the agents' --resources";
  c.ExpectWarning(PlainApp("db", kFixedPort), remedy);
  EXPECT_NOW(StrContains(c.WaitReason("/shop/db"), remedy));
  c.Expect("/v2/pods/pod?",
           "{'id': '/pod', 'containers': [{'name': 'a', 'resources': {'cpus': "
           "0.1, 'mem': 16}, 'exec': {'command': {'shell': 'sleep 1'}}, "
           "'endpoints': [{'name': 'e', 'hostPort': 5432}]}]}",
           {"ok", remedy});
}

SCENARIO(Admission, ADryRunMeetsLocksMigrationsAndLimits) {
  marathon::MarathonOptions options;
  options.engine.max_running_deployments = 1;
  options.engine.max_definition_bytes = 100'000;
  AdmissionCluster c(world, options);
  c.ExpectOfApps(
      PlainApp("large", ", 'env': {'A': '" + std::string(100'000, 'a') + "'}"),
      {"403", "--max_definition_bytes"});
  c.ExpectOfApps(
      PlainApp("step",
               StrCat(kNoSuchRack, ", 'labels': {'QUORATE_MODE': 'once'}")),
      {"ok"});
  c.ExpectOfApps(PlainApp("web"), {"403", "--max_running_deployments"});
  c.ExpectOfApps(PlainApp("web", ", 'dependencies': ['/shop/step']"),
                 {"422", "has not succeeded", "--max_running_deployments"});
  const std::string step = "[" + PlainApp("step") + "]";
  c.Expect(kAppsRoute, step, {"409", "locked"});
  EXPECT_NOW(
      StrContains(c.Call("PUT", StrCat(kAppsRoute, "dryRun=true"), step).body,
                  "\"lockedBy\":[\""));
  EXPECT_NOW(c.Try(kAppsRoute, step, /*force=*/true) == "ok");
}

// The model knows only which volume each app has, and which volumes exist.
SCENARIO(Admission, RandomEditsNeverLeaveDataInSilence) {
  AdmissionCluster c(world);
  auto random = world.NewRandom("admission");
  const auto any = [&](const std::vector<std::string>& all) {
    return all[random->Next() % all.size()];
  };
  std::map<std::string, std::string> volumes;  // By app.
  for (int i = 0; i < 25; ++i) {
    const std::string app = any({"a", "b", "c"});
    const std::string volume = any({"", "x", "y", "z"});
    const std::string more =
        (volume.empty() ? "" : OnVolume(volume)) +
        any({"", "", "", kNoSuchRack, kFixedPort, ", 'mem': -1"});
    const bool leaves =
        volume != volumes[app] &&
        c.state().FindVolume("/shop/" + volumes[app]) != nullptr;
    const std::string query = any({"", "", "strict=true&"});
    const std::string body = any({PlainApp(app, more), ComposeApp(app, more)});
    const std::string answer = c.Try(kAppsRoute + query, "[" + body + "]",
                                     /*force=*/random->Next() % 2 == 0);
    if (!answer.starts_with("ok")) continue;
    EXPECT_NOW(StrContains(answer, "without that data") == leaves);
    volumes[app] = volume;
  }
}

}  // namespace

}  // namespace quorate::scenarios
