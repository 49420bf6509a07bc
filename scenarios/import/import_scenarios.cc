// `mesos migrate import` and `mesos export` while leaders fail.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/chronos/chronos.h"
#include "core/cli/migration/importing/importer.h"
#include "core/marathon/marathon.h"
#include "scenarios/scenario.h"
#include "sim/cluster.h"
#include "sim/cluster/frameworks/api_client.h"
#include "sim/cluster/frameworks/framework_host_group.h"

namespace quorate::scenarios {
namespace {

using absl::StrCat;
using migration::Export;
using migration::ImportStep;

constexpr int kImportedApps = 12;

json::Value QuotedJson(const std::string& text) {
  return json::Parse(absl::StrReplaceAll(text, {{"'", "\""}})).value();
}

// Apps with three instances each, and a chain of jobs that are always due.
Export OldInstallation() {
  Export file;
  file.weights = {QuotedJson("{'role': 'batch', 'weight': 2}")};
  file.groups = {QuotedJson("{'id': '/shop', 'dependencies': ['/db']}")};
  for (int i = 0; i < kImportedApps; ++i) {
    file.apps.push_back(QuotedJson(StrCat(
        "{'id': '/shop/app", i, "', 'cmd': 'sleep 1000000', 'cpus': 0.1,",
        "'mem': 16, 'instances': 3, 'ports': [", 15000 + i, "]}")));
    file.jobs.push_back(QuotedJson(
        StrCat("{'name': 'job", i, "', 'command': 'true', 'successCount': 7,",
               i + 1 == kImportedApps ? "'schedule': 'R//PT1S'"
                                      : StrCat("'parents': ['job", i + 1, "']"),
               "}")));
  }
  return file;
}

migration::Service ServiceAt(const std::vector<io::Endpoint>& endpoints) {
  migration::Service service;
  for (const io::Endpoint& each : endpoints) {
    service.origins.push_back({.host = each.ip, .port = each.port});
  }
  return service;
}

migration::Service ServiceAt(const sim::FrameworkHostGroup& group) {
  std::vector<io::Endpoint> endpoints;
  for (const auto* node : group.instances())
    endpoints.push_back(node->address());
  return ServiceAt(endpoints);
}

class NewCluster {
 public:
  explicit NewCluster(sim::World& world)
      : world(world),
        cluster(world, {.agents = 2, .frameworks = 0}),
        marathon(world, cluster,
                 {.name = "Marathon", .store = sim::AnyStore(world)},
                 marathon::NewFactory({})),
        chronos(world, cluster,
                {.name = "Chronos", .store = sim::AnyStore(world)},
                chronos::NewFactory({})),
        client(world, cluster.network()),
        random_(world.NewRandom(kScenarioStream)) {
    cluster.Supervise();
    cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
    marathon.AwaitLeader();
    chronos.AwaitLeader();
  }

  // Abandons a running import, as Ctrl-C would. A request that it has sent may
  // still take effect.
  void StartImport(const Export& file) {
    steps.reset();
    importer_.emplace(
        file,
        migration::Importer::Options{
            .transport = Transport(),
            .cluster = Address(),
            .on_progress = [this](size_t, size_t) { ++requests; }},
        [this](auto result) { steps = std::move(result); });
  }

  // Injects one fault while a request is on its way.
  void Disturb(const Export& file) {
    const size_t target = requests + 1 + random_->Below(6);
    EXPECT_SOON(requests >= target || steps, 10min);
    world.RunFor(random_->Between(0ms, 10ms));
    cluster.Heal();
    const uint64_t kind = random_->Below(4);
    sim::FrameworkHostNode* leader =
        (requests > kImportedApps ? chronos : marathon).Leader();
    if (kind == 0 && leader != nullptr) leader->Kill();
    if (kind == 1 && leader != nullptr) {
      cluster.Cut({*leader}, cluster.Others(*leader));
    }
    if (kind == 2 && cluster.Leader() != nullptr) cluster.Leader()->Kill();
    if (kind == 3 || steps) StartImport(file);
  }

  // As an operator would, repeats the command until it succeeds.
  void FinishImport(const Export& file) {
    cluster.EndDisturbances();
    for (int attempt = 0; attempt < 20 && !world.failure(); ++attempt) {
      REQUIRE_SOON(steps.has_value(), 10min);
      if (steps->ok()) return;
      world.RunFor(10s);
      StartImport(file);
    }
    world.FailStuck("the import does not succeed");
  }

  // A complete export, or an empty one if the run has failed.
  Export Read() {
    for (int attempt = 0; attempt < 20 && !world.failure(); ++attempt) {
      std::optional<absl::StatusOr<Export>> result;
      migration::Exporter exporter(
          {.transport = Transport(),
           .cluster = Address(),
           .master_flags = false,
           .agent_flags = false},
          [&](absl::StatusOr<Export> read) { result = std::move(read); });
      while (!result && !world.failure()) world.RunFor(1s);
      if (result && result->ok() && (*result)->omissions.empty())
        return **result;
      world.RunFor(10s);
    }
    world.FailStuck("the export stays incomplete");
    return {};
  }

  sim::World& world;
  sim::Cluster cluster;
  sim::FrameworkHostGroup marathon;
  sim::FrameworkHostGroup chronos;
  sim::ApiClient client;
  std::optional<absl::StatusOr<std::vector<ImportStep>>> steps;
  size_t requests = 0;

 private:
  migration::Transport Transport() {
    io::Environment& environment = client.process();
    return {&environment.clock(), [&environment](bool) -> io::Network& {
              return environment.network();
            }};
  }
  migration::ClusterAddress Address() const {
    return {ServiceAt(cluster.master_endpoints()), ServiceAt(marathon),
            ServiceAt(chronos)};
  }

  const std::unique_ptr<io::Random> random_;
  std::optional<migration::Importer> importer_;
};

void ImportUnderFaults(sim::World& world, NewCluster& c, const Export& file) {
  c.requests = 0;
  c.StartImport(file);
  for (int fault = 0; fault < 5; ++fault) c.Disturb(file);
  c.FinishImport(file);
  REQUIRE_NOW(c.steps && c.steps->ok());
  for (const ImportStep& step : **c.steps) {
    EXPECT_SAFE(step.outcome != ImportStep::Outcome::kRefused);
  }
}

// An import that loses leaders and is itself interrupted ends with every
// definition in place, with its ports and counters, and has launched nothing.
SCENARIO(Import, CompletesThroughFailoversAndLaunchesNothing) {
  const Export file = OldInstallation();
  NewCluster c(world);
  ImportUnderFaults(world, c, file);
  world.RunFor(30s);
  const Export now = c.Read();
  EXPECT_SAFE(now.tasks.empty() && now.instances.empty());
  EXPECT_SAFE(now.apps.size() == kImportedApps);
  EXPECT_SAFE(now.jobs.size() == kImportedApps && now.weights.size() == 1);
  for (const json::Value& app : now.apps) {
    const int64_t port = app["portDefinitions"][0]["port"].AsInt();
    EXPECT_SAFE(app["id"].AsString() == StrCat("/shop/app", port - 15000));
    EXPECT_SAFE(app["instances"].AsInt(-1) == 0);
  }
  for (const json::Value& job : now.jobs) {
    EXPECT_SAFE(job["disabled"].AsBool() && job["successCount"].AsInt() == 7);
  }
}

// An app and a job that have moved are untouched by another import, also when
// it meets failovers.
SCENARIO(Import, ARepeatLeavesWhatHasMoved) {
  const Export file = OldInstallation();
  NewCluster c(world);
  Export moved;
  moved.apps = {file.apps[3]};
  moved.jobs = {file.jobs.back()};
  c.StartImport(moved);
  c.FinishImport(moved);
  const http::Response scaled =
      c.client.Call(c.marathon.AwaitLeader().address(), "PUT",
                    "/v2/apps/shop/app3?force=true", R"({"instances": 1})");
  const http::Response enabled = c.client.Call(
      c.chronos.AwaitLeader().address(), "POST", "/v1/scheduler/iso8601",
      R"({"name": "job11", "command": "true", "cron": "0 0 29 2 *"})");
  REQUIRE_NOW(scaled.status == 200 && enabled.status == 204);
  ImportUnderFaults(world, c, file);
  const Export now = c.Read();
  EXPECT_SAFE(now.apps.size() == kImportedApps);
  for (const json::Value& app : now.apps) {
    EXPECT_SAFE(app["instances"].AsInt() ==
                (app["id"].AsString() == "/shop/app3" ? 1 : 0));
  }
  for (const json::Value& job : now.jobs) {
    EXPECT_SAFE(job["disabled"].AsBool() ==
                (job["name"].AsString() != "job11"));
  }
}

}  // namespace
}  // namespace quorate::scenarios
