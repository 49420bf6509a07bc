// Every changing command, route and call, and every label, must succeed in a
// run of a swarm, or else have a reason in waivers.txt. The lists are the
// product's own, so a new entry fails this test until it has one of the two.

#include <fstream>
#include <functional>
#include <iostream>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/agent/auth/access_table.h"
#include "core/base/json/value.h"
#include "core/chronos/http/api.h"
#include "core/cli/table/command_table.h"
#include "core/definitions/spec/labels.h"
#include "core/marathon/api/api.h"
#include "core/master/auth/access_table.h"
#include "glog/logging.h"
#include "gtest/gtest.h"
#include "re2/re2.h"
#include "scenarios/operations/wiretap.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

using Names = std::set<std::string>;

constexpr char kStack[] = "Swarm.Stack";
// The smallest cluster in which a volume can move.
constexpr char kStackSettings[] =
    "master-hosts=1,agents=2,init-settings=1,force=1,fault-phase-ms=0,steps=0,"
    "steps-short=1,steps-freeze=0,detach=0,"
    "steps-projects=1,steps-overlap=0,steps-stranger=0,steps-group=0,"
    "steps-attributes=1,steps-reuse=1,steps-primaries=0,";

// A run has no faults, and only the work that its settings name.
struct SwarmRun {
  const char* swarm;
  const char* settings;
};
constexpr SwarmRun kRuns[] = {
    {kStack, "steps=16383,step-push=4,step-change-following=12"},
    {kStack, "fault-phase-ms=200000,pod=1,canaries=1,long-uptime=1,https=1"},
    {kStack,
     "steps=65535,canaries=1,steps-group=0,step-deploy=4,step-promote=20,step-"
     "scale=2,step-roll-back-service=2,step-deploy-defect=1"},
    {kStack, "steps=4095,steps-group=1,step-delete=2,step-deploy=1"},
    {kStack, "fault-phase-ms=100000,release=1"},
    {kStack,
     "steps=1073741823,step-drain=5,interrupt-drain=1,steps-overlap=0,step-"
     "rebalance=1"},
    {kStack, "steps=1,step-drain=1"},
    {kStack, "steps=65535,step-drain=1,interrupt-drain=1,steps-attributes=0"},
    {kStack, "steps=3,step-stop=1,step-start=20"},
    {kStack, "steps=1,step-migrate=1"},
    {kStack, "steps=4095,steps-file-secrets=1,step-deploy=1"},
    {kStack, "steps=63,steps-group=1,step-deploy=1"},
    {kStack, "steps=4095,steps-projects=2,steps-group=1,step-restart=1"},
    {kStack, "steps=7,step-deploy-job=1,step-run-job=20"},
    {kStack, "steps=4095,step-import=1,step-cancel-transfer=20"},
    {kStack,
     "steps=1073741823,step-password=1,step-remove-user=1,step-team=1,"
     "step-session=1,step-token=1"},
    {kStack, "steps=63,step-registry-login=1,step-hand-over=1"},
    {kStack, "steps=1,agents=4,steps-primaries=100,step-replace=1"},
    {kStack,
     "steps=4095,step-back-up=1,step-schedule=4,step-restore=1,step-down=1,"
     "step-cancel-transfer=9,step-set-secret=2,step-delete-secret=1,"
     "steps-overlap=25"},
    {kStack, "master-hosts=3,steps=7,step-build=9"},
    {kStack, "steps=3,step-restore-all-lost=9"},
    {kStack, "steps=1,step-project-job=9"},
    {kStack, "steps=7,step-schedule-cluster=9"},
    {kStack, "steps=1073741823,step-entry=1"},
    {kStack, "fault-phase-ms=100000,quotas=2"},
    {kStack, "fault-phase-ms=250000,scripts=1"},
    {kStack, "fault-phase-ms=420000,policies=9,readiness=1"},
    {kStack, "fault-phase-ms=1000,readiness=1,names=1"},
    {"Swarm.Hosts",
     "rounds=2,key-rotations=3,setting-changes=3,"
     "lost-majorities=3,address-changes=3"},
    {"Swarm.Hosts", "rounds=4,lost-majorities=0,address-changes=2,restores=1"},
    {"Swarm.Commands", "command-1=18"},
    {"Swarm.Storage",
     "fault-phase-ms=60000,operator-reserve=200,drain=50,"
     "reactivate=300"},
    {"Swarm.Cluster",
     "fault-phase-ms=30000,agents=3,frameworks=2,teardown=100,"
     "mark-gone=100,role-settings=300"},
    {"Swarm.Marathon",
     "fault-phase-ms=60000,apps=4,residents=1,pods=3,deploy=300,delete-app=200,"
     "purge-volumes=200,roll-back=100,move=100,rebalance=100,machine-down=50"}};
// Further seeds are tried only while something is missing.
constexpr uint64_t kMaxSeeds = 6;

// All other commands count as changing.
const Names kReadingCommands = {
    "agents",   "apps",  "events", "export", "files",    "frameworks",
    "history",  "jobs",  "log",    "logs",   "masters",  "names",
    "projects", "ps",    "quorum", "roles",  "replicas", "show",
    "simulate", "stats", "status", "tasks",  "why",      "version"};

std::vector<std::string> LinesOf(const std::string& path) {
  std::ifstream file(path);
  std::vector<std::string> lines;
  for (std::string line; std::getline(file, line);) lines.push_back(line);
  EXPECT_FALSE(lines.empty()) << path;
  return lines;
}

template <typename Call>
std::string TypeOfCall(const http::Request& request) {
  if (const auto body = json::Parse(request.body); body.ok())
    return std::string((*body)["type"].AsString());
  Call call;
  EXPECT_TRUE(call.ParseFromString(request.body));
  return Call::Type_Name(call.type());
}

// What an operator can change, under names such as "master POST /quota".
class Operations {
 public:
  Operations() {
    AddCommands();
    AddRoutesOfReference();
    for (const auto& [method, pattern] : marathon::ApiRoutes())
      AddRoute("marathon", method, pattern);
    for (const auto& [method, pattern] : chronos::ApiRoutes())
      AddRoute("chronos", method, pattern);
    for (const master::CallRule& rule : master::CallRules()) {
      if (rule.changes) all.insert("master " + Call_Type_Name(rule.type));
    }
    for (const agent::CallRule& rule : agent::CallRules()) {
      if (rule.changes) all.insert("agent " + Call_Type_Name(rule.type));
    }
    for (const marathon::LabelRule& rule : marathon::LabelRules())
      all.insert(absl::StrCat("label ", rule.name));
  }

  void OnRequest(uint16_t port, const http::Request& request) {
    if (absl::StrContains(request.target, "dryRun=true")) return;
    std::string path = request.target.substr(0, request.target.find('?'));
    std::string server = port == 5050   ? "master"
                         : port == 5051 ? "agent"
                                        : "marathon";
    if (const auto below = chronos::ApiPath(path)) {
      server = "chronos";
      path = std::string(*below);
    }
    if (path == "/api/v1") {
      used.insert(server + " " +
                  (server == "master"
                       ? TypeOfCall<mesos::v1::master::Call>(request)
                       : TypeOfCall<mesos::v1::agent::Call>(request)));
    }
    for (const Route& route : routes_[server]) {
      if (!RE2::FullMatch(request.method + " " + path, *route.expression))
        continue;
      used.insert(route.name);
      break;
    }
    if (server != "marathon") return;
    static const RE2 kLabel(R"re("(QUORATE_\w+)"\s*:)re");
    re2::StringPiece body(request.body);
    for (std::string label; RE2::FindAndConsume(&body, kLabel, &label);)
      used.insert("label " + label);
  }

  Names all;
  Names used;

 private:
  struct Route {
    std::string name;
    std::unique_ptr<RE2> expression;
  };

  void AddCommands() {
    for (const std::string& name : cli::commands::CommandNames()) {
      if (!kReadingCommands.contains(name)) all.insert("mesos " + name);
    }
  }

  // A route that takes all methods changes something if it needs that right.
  void AddRoutesOfReference() {
    const RE2 heading("<!-- begin (\\w+) routes -->");
    const RE2 row("^\\| `(?:([A-Z]+) )?(/[^`]*)`");
    std::string server, method, path;
    for (const std::string& line : LinesOf("docs/reference/routes.md")) {
      RE2::FullMatch(line, heading, &server);
      if (!RE2::PartialMatch(line, row, &method, &path) || method == "GET" ||
          path.starts_with("/api/v1"))
        continue;
      if (method.empty() &&
          (server == "master"
               ? master::FindRouteRule("POST", path)->realm
               : agent::FindRouteRule(path)->realm) != auth::Realm::kReadWrite)
        continue;
      AddRoute(server, method.empty() ? "ANY" : method, path);
    }
  }

  void AddRoute(const std::string& server, absl::string_view method,
                absl::string_view pattern) {
    if (method == "GET") return;
    const std::string route = absl::StrCat(method, " ", pattern);
    all.insert(server + " " + route);
    routes_[server].push_back(
        {server + " " + route,
         std::make_unique<RE2>(absl::StrReplaceAll(route, {{"ANY", "[A-Z]+"},
                                                           {"{id}", "/.+"},
                                                           {"{name}", "[^/]+"},
                                                           {"{job}", "[^/]+"},
                                                           {"*", ".+"}}))});
  }

  std::map<std::string, std::vector<Route>> routes_;  // The first match counts.
};

Names ReadWaivers() {
  Names waived;
  bool has_reason = false;
  for (const std::string& line : LinesOf("scenarios/operations/waivers.txt")) {
    if (!line.starts_with(' ')) {
      has_reason = !line.empty() && !line.starts_with('#');
      continue;
    }
    const std::string name(absl::StripAsciiWhitespace(line));
    EXPECT_TRUE(has_reason) << name << " is waived without a reason";
    EXPECT_TRUE(waived.insert(name).second) << name << " is waived twice";
  }
  return waived;
}

sim::Plan PlanOf(const SwarmRun& run, uint64_t seed) {
  using Kind = sim::Plan::Kind;
  const sim::Plan drawn = FindScenario(run.swarm)->draw(seed);
  const std::vector<sim::Setting> settings =
      sim::ParseSettings(absl::StrCat(run.swarm == absl::string_view(kStack)
                                          ? kStackSettings
                                          : "",
                                      run.settings))
          .value();
  sim::Plan plan;
  for (sim::Plan::Knob knob : drawn.knobs()) {
    if (knob.kind == Kind::kFault || knob.kind == Kind::kStrength ||
        knob.kind == Kind::kWork)
      knob.value = knob.tame;
    plan.Add(knob);
  }
  for (const sim::Setting& each : settings)
    EXPECT_EQ(plan.Set(each.name, each.value), absl::OkStatus());
  return plan;
}

void Record(const SwarmRun& run, uint64_t seed, Operations& operations) {
  Wiretap tap;
  tap.on_command = [&](const std::string& command) {
    operations.used.insert("mesos " + command);
  };
  tap.on_request = std::bind_front(&Operations::OnRequest, &operations);
  const sim::Plan plan = PlanOf(run, seed);
  const Outcome outcome =
      Run(*FindScenario(run.swarm), seed,
          {.observer = &tap, .plan = &plan, .prepare = [&](sim::World& world) {
             tap.Attach(world);
           }});
  EXPECT_FALSE(outcome.failure) << *outcome.failure;
}

TEST(Swarms, UseEveryOperationThatIsNotWaived) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  Operations operations;
  const Names waived = ReadWaivers();
  Names missing = operations.all;
  for (uint64_t seed = 1; seed <= kMaxSeeds && !missing.empty(); ++seed) {
    for (const SwarmRun& run : kRuns) {
      if (!missing.empty()) Record(run, seed, operations);
      std::erase_if(missing, [&](const std::string& name) {
        return operations.used.contains(name) || waived.contains(name);
      });
    }
    for (const std::string& name : missing)
      std::cout << "seed " << seed << " has not used " << name << "\n";
  }
  for (const std::string& name : missing) {
    ADD_FAILURE() << "no swarm uses " << name
                  << "; add an operation and its knob to kRuns, or a waiver";
  }
  for (const std::string& name : waived) {
    EXPECT_TRUE(operations.all.contains(name))
        << name << " does not exist; remove its waiver";
    EXPECT_FALSE(operations.used.contains(name))
        << "a swarm uses " << name << "; remove its waiver";
  }
}

}  // namespace
}  // namespace quorate::scenarios
