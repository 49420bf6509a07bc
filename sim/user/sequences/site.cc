#include "sim/user/sequences/site.h"

#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "sim/swarms/stack/stack_swarm.h"
#include "sim/world/containers.h"

namespace quorate::sim::stack {
namespace {

using Words = std::vector<std::string>;

constexpr const char* kSiteServices[] = {"api", "db", "web"};

std::string ImageOfSite(const SiteRelease& release) {
  return release.has_data ? absl::StrCat("registry.test/db:", release.program)
                          : "registry.test/a:1";
}

std::vector<Words> RowsOf(const Exit& table) {
  std::vector<Words> rows;
  for (const absl::string_view line :
       absl::StrSplit(table.output, '\n', absl::SkipEmpty()))
    rows.push_back(
        absl::StrSplit(line, absl::ByAnyChar(" ,:"), absl::SkipEmpty()));
  return rows;
}

// In the form of specification::Project::History.
std::string HistoryIn(const Exit& table) {
  Words lines;
  for (const Words& row : RowsOf(table)) {
    if (row[0] == "VERSION") continue;
    std::string& line = lines.emplace_back(row[0]);
    if (const auto from = std::ranges::find(row, "from"); from != row.end())
      absl::StrAppend(&line, " from ", from[1]);
    for (const char* state : {"current", "interrupted"}) {
      if (std::ranges::count(row, state) > 0)
        absl::StrAppend(&line, " ", state);
    }
  }
  return absl::StrJoin(lines, ", ");
}

}  // namespace

Site::Site(World& world)
    : plan(CalmStackPlan(/*agents=*/1, /*master_hosts=*/1)),
      stack(world, plan) {
  stack.instances.on_started = [this](const Instance& instance) {
    git_.OnStarted(instance);
    instance.host->containers().sockets[instance.spec.id].listening = {80};
  };
  stack.instances.on_ended = std::bind_front(&GitServer::OnEnded, &git_);
  stack.mesos.login = LoginOf("admin");
  stack.product.remote.images["registry.test/a:1"].command = "sleep 1000000";
}

Site::~Site() {
  stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
}

specification::Definition Site::Define(const SiteRelease& release) {
  if (std::ranges::count(releases_, release) == 0) releases_.push_back(release);
  if (release.has_data)
    stack.product.remote.images[ImageOfSite(release)].command =
        absl::StrCat("sleep ", 1'000'000 + release.program);
  return {.release = static_cast<int>(std::ranges::find(releases_, release) -
                                      releases_.begin()),
          .port = release.port,
          .data_image = release.has_data ? release.program : 0};
}

SiteRelease Site::ReleaseOf(const std::string& service) const {
  return releases_[expected.services.at(service).revision().definition.release];
}

bool Site::Crashes(const std::string& service) const {
  return expected.Has(service) && ReleaseOf(service).crashes;
}

std::string Site::YamlOf(const specification::File& file) const {
  std::string text = "volumes: {rows: {}}\nservices:";
  for (const auto& [name, entry] : file) {
    const SiteRelease& r = releases_[entry.definition.release];
    Words keys = {
        r.is_built ? absl::StrCat("build: {dockerfile_inline: 'sleep ",
                                  1'000'000 + r.program, "'}")
                   : "image: " + ImageOfSite(r),
        absl::StrCat("environment: {REVISION: ", r.program, "}"),
        absl::StrCat(
            "labels: {RELEASE: ", entry.definition.release,
            r.has_host_name ? ", HAPROXY_0_VHOST: site.test" : "",
            r.finds_primary ? "" : ", QUORATE_DEPLOY_DEADLINE_SECONDS: 40",
            "}"),
        absl::StrCat("deploy: {replicas: ", entry.replicas,
                     ", update_config: {order: ", r.has_data ? "stop" : "start",
                     "-first, monitor: 1s, failure_action: ",
                     r.pauses_on_failure ? "pause}}" : "rollback}}")};
    if (r.has_data) keys.emplace_back("volumes: ['rows:/data']");
    if (name == "web") keys.emplace_back("depends_on: [db]");
    if (r.crashes) keys.emplace_back("command: [/bin/sh, -c, exit 1]");
    if (r.port != 0)
      keys.push_back(absl::StrCat("ports: ['", r.port, ":80'], ",
                                  "x-primary: {interval: 1s, command: exit ",
                                  r.finds_primary ? 0 : 1, "}"));
    absl::StrAppend(&text, "\n  ", name, ": {", absl::StrJoin(keys, ", "), "}");
  }
  return text;
}

void Site::Run(const std::string& line, int status) {
  const Exit exit = stack.mesos.Run(line);
  if (exit.code != status)
    stack.transcript.Fail("a command has the wrong exit status\n", line, ": ",
                          exit.code, " instead of ", status, "\n", exit.output);
}

void Site::Deploy(const specification::File& file, specification::Fate fate) {
  stack.mesos.files["/site/compose.yaml"] = YamlOf(file);
  stack.transcript.Add("the file has ", YamlOf(file));
  Run("deploy /site --remove-orphans", expected.Deploy(file, fate));
}

void Site::AwaitSource(const std::string& status) {
  const std::string line = absl::StrCat(status, ", commit ", git_.head());
  std::string shown;
  for (int i = 0; i < 100 && !absl::StrContains(shown, line); ++i) {
    stack.world.RunFor(2s);
    shown = stack.mesos.Run("follow site").output;
  }
  if (!absl::StrContains(shown, line))
    stack.transcript.Fail("a commit does not become ", status, "\n", shown);
}

void Site::Push(const specification::File& file, GitServer::Commit build,
                const char* status) {
  build.compose = YamlOf(file);
  git_.commits.push_back(build);
  stack.transcript.Add("commit ", git_.head(), " has ", build.compose);
  if (git_.commits.size() == 1)
    Run("follow site https://git.test/site --every=1secs --detach", 0);
  status != nullptr ? AwaitSource(status) : stack.world.RunFor(3s);
  builds_end_ = stack.world.now() + 10s;
}

// A commit that was cancelled gets the time to be deployed all the same.
void Site::EndBuilds() {
  const int64_t last = expected.last_revision;
  expected.EndBuilds();
  if (expected.last_revision != last) return AwaitSource("deployed");
  stack.world.RunFor(
      std::max<io::Duration>(builds_end_ - stack.world.now(), 0s));
}

// The processes and the port of a service that crashes are left open. Its
// predecessors go on serving, so it is no problem of the cluster.
std::string Site::Predicted() const {
  std::string text;
  std::set<int> ports = expected.taken_ports;
  bool crashes = false;
  for (const std::string name : kSiteServices) {
    if (!expected.Has(name)) continue;
    const specification::Service& service = expected.services.at(name);
    const SiteRelease release = ReleaseOf(name);
    absl::StrAppend(&text, name, ": release ",
                    service.revision().definition.release, " x",
                    service.replicas, ", runs");
    crashes |= release.crashes && service.replicas > 0;
    for (int i = 0; i < service.replicas && !release.crashes; ++i)
      absl::StrAppend(&text, " ", release.program);
    if (service.replicas > 0 && release.port != 0) ports.insert(release.port);
    text += "\n";
  }
  return absl::StrCat(
      text, "ports: ", Crashes("web") ? "" : absl::StrJoin(ports, " "),
      "\nhistory: ", expected.History(), "\nprojects: ",
      crashes                ? "not Running"
      : expected.IsStopped() ? "Stopped"
                             : "Running",
      " ", expected.current, "\nstatus: none");
}

std::string Site::Shown() {
  std::string text;
  for (const std::string name : kSiteServices) {
    const auto answer =
        stack.mesos.Marathon({.target = "/v2/apps/site/" + name});
    if (!answer.ok()) continue;
    const json::Value& app = (*answer)["app"];
    absl::StrAppend(&text, name, ": release ",
                    app["labels"]["RELEASE"].AsString(), " x",
                    app["instances"].AsInt(), ", runs");
    for (const Instance* each : stack.instances.Running("/site/" + name)) {
      if (!Crashes(name)) absl::StrAppend(&text, " ", each->revision);
    }
    text += "\n";
  }
  std::set<int> ports;
  for (const auto& [port, servers] : stack.product.balancer.Servers()) {
    if (!servers.empty() && !Crashes("web")) ports.insert(port);
  }
  absl::StrAppend(&text, "ports: ", absl::StrJoin(ports, " "),
                  "\nhistory: ", HistoryIn(stack.mesos.Run("history site")));
  for (const Words& row : RowsOf(stack.mesos.Run("projects"))) {
    if (row[0] != "/site") continue;
    const bool is_impaired = row[1] == "Degraded" || row[1] == "Interrupted";
    absl::StrAppend(&text, "\nprojects: ", is_impaired ? "not Running" : row[1],
                    " ", row[2]);
  }
  return absl::StrCat(
      text, "\nstatus: ",
      absl::StrContains(stack.mesos.Run("status").output, "/site/web")
          ? "problem"
          : "none");
}

void Site::Compare() {
  const std::string predicted = Predicted();
  std::string shown = Shown();
  for (io::Duration pause = 1s;
       shown != predicted && pause < 3min && !stack.world.failure();
       pause *= 2) {
    stack.world.RunFor(pause);
    shown = Shown();
  }
  if (shown != predicted)
    stack.transcript.Fail("the cluster departs from the specification\n", shown,
                          "\ninstead of\n", predicted);
}

}  // namespace quorate::sim::stack
