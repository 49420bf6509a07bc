#include "sim/stack/model/project.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "absl/strings/substitute.h"

namespace quorate::sim::stack::model {
namespace {

bool HasCount(const Service& predicted, int replicas) {
  return predicted.replicas == Service::kAnyCount ||
         predicted.replicas == replicas;
}

std::string CheckOf(const Project& project, const std::string& name,
                    const Release& release) {
  return release.defect == Defect::kUnhealthy
             ? "false"
             : "test -e " + project.SickFileOf(name) + " && exit 1; true";
}

std::string JsonOfMember(const Project& project, const std::string& name,
                         const Service& service) {
  const Release& release = project.releases.at(service.release);
  const bool has_volume = project.storage.at(name) == Storage::kPersistent;
  const char* const command =
      release.defect == Defect::kCrashes ? "sleep 2; exit 1" : "sleep 1000000";
  const std::string check = absl::StrCat(
      R"("delaySeconds": 1, "intervalSeconds": 8, "gracePeriodSeconds": 20, )",
      R"("timeoutSeconds": 5, "maxConsecutiveFailures": 1, )");
  const bool is_pod = project.pods.contains(name);
  std::string text = absl::Substitute(
      is_pod ? R"({"id": "$0", "environment": {"REVISION": "$1"}, )"
               R"("scaling": {"kind": "fixed", "instances": $2}, )"
               R"("containers": [{"name": "main", "resources": {"cpus": 0.1, )"
               R"("mem": 16}, "exec": {"command": {"shell": "$3"}})"
             : R"({"id": "$0", "env": {"REVISION": "$1"}, "instances": $2, )"
               R"("cpus": 0.1, "mem": 16, "ports": [], "cmd": "$3")",
      project.IdOf(name), service.release, service.replicas, command);
  if (release.has_health_check) {
    absl::SubstituteAndAppend(
        &text,
        is_pod ? R"(, "healthCheck": {$0"exec": {"command": {"shell": "$1"}}})"
               : R"(, "healthChecks": [{$0"protocol": "COMMAND", )"
                 R"("command": {"value": "$1"}}])",
        check, CheckOf(project, name, release));
  }
  if (!has_volume) return text + (is_pod ? "}]}" : "}");
  return text +
         absl::Substitute(
             is_pod ? R"(, "volumeMounts": [{"name": "data", )"
                      R"("mountPath": "data"}]}], )"
                      R"("volumes": [{"name": "data", $0}], "role": "$1", )"
                      R"("scheduling": {"upgrade": $2}})"
                    : R"(, "container": {"type": "MESOS", "volumes": [{)"
                      R"("mode": "RW", "containerPath": "data", $0}]}, )"
                      R"("role": "$1", "upgradeStrategy": $2})",
             R"("persistent": {"size": 8})", project.name,
             R"({"minimumHealthCapacity": 0, "maximumOverCapacity": 0})");
}

std::string JsonOfGroup(const Project& project, const State& file) {
  std::vector<std::string> apps, pods;
  for (const auto& [name, service] : file) {
    (project.pods.contains(name) ? pods : apps)
        .push_back(JsonOfMember(project, name, service));
  }
  return absl::Substitute(R"({"id": "/$0", "apps": [$1], "pods": [$2]})",
                          project.name, absl::StrJoin(apps, ",\n"),
                          absl::StrJoin(pods, ",\n"));
}

std::string YamlOfOptional(const std::string& name, const Service& service) {
  std::string keys = name == kGlobal ? ", deploy: {mode: global}" : "";
  if (name == kScheduled) {
    keys = absl::StrCat(
        ", command: [/bin/sh, -c, sleep 3], scale: ", service.replicas,
        ", x-schedule: {cron: '* * * * *', timezone: UTC}");
  }
  return absl::Substitute(
      "\n  $0: {image: 'registry.test/app:$1', environment: {REVISION: "
      "'$1'}$2}",
      name, service.release, keys);
}

std::string YamlOfService(const Project& project, const State& file,
                          const std::string& name) {
  const Service& service = file.at(name);
  if (IsOptional(name)) return YamlOfOptional(name, service);
  const Release& release = project.releases.at(service.release);
  const Storage storage = project.storage.at(name);
  std::string text;
  const auto add = [&](bool has_key, const auto&... words) {
    if (has_key) absl::StrAppend(&text, ", ", words...);
  };
  add(true, "environment: {REVISION: '", service.release, "'}");
  add(!release.restart.empty(), "restart: ", release.restart);
  add(release.has_port, "ports: ['", project.PortOf(name), ":80']");
  add(project.RestartsStartFirst(name, service.release),
      "labels: {QUORATE_RESTART_ORDER: start-first}");
  add(release.has_secret, "secrets: [key]");
  const bool needs_migration = name == "web" && file.contains(kMigration);
  add(release.needs_db || needs_migration, "depends_on: {",
      release.needs_db ? "db: {condition: service_started}, " : "",
      needs_migration ? "upgrade: {condition: service_completed_successfully}}"
                      : "}");
  add(release.moves_tag && !release.is_built, "pull_policy: always");
  add(release.has_hooks, "post_start: [{command: /bin/sh -c true}], ",
      "pre_stop: [{command: /bin/sh -c true}]");
  add(name == "db" && project.has_primary, "x-primary: {command: test -e ",
      project.PrimaryFile(), ", interval: 4s}");
  add(release.has_health_check,
      "healthcheck: {interval: 8s, retries: 1, test: '",
      CheckOf(project, name, release), "'}");
  add(storage != Storage::kNone && storage != Storage::kImageVolume,
      "volumes: ['", name, ":/data'",
      storage == Storage::kTwoVolumes ? ", '" + name + "-log:/log']" : "]");
  add(true, "deploy: {replicas: ", service.replicas, ", update_config: {",
      release.order.empty() ? "" : "order: " + release.order + ", ",
      "failure_action: ", release.pauses_on_failure ? "pause" : "rollback",
      "}}");
  if (release.is_built) {
    return absl::Substitute(
        "\n  $0: {build: {dockerfile_inline: '$1'}$2}", name,
        release.defect == Defect::kCrashes
            ? "sleep 2; exit 1"
            : absl::StrCat("sleep ", 1000000 + service.release),
        text);
  }
  return absl::Substitute("\n  $0: {image: '$1'$2}", name,
                          project.ImageOf(name, service.release), text);
}

}  // namespace

bool IsOptional(const std::string& service) {
  return service == kScheduled || service == kMigration || service == kGlobal;
}

std::string Project::ImageOf(const std::string& service, int release) const {
  return releases.at(release).moves_tag
             ? absl::StrCat("registry.test/", name, "-", service, ":latest")
             : absl::StrCat("registry.test/app:", release);
}

int Project::PortOf(const std::string& service) const {
  return first_port + static_cast<int>(std::distance(storage.begin(),
                                                     storage.find(service)));
}

std::string Project::ToText(const State& file) const {
  if (is_group) return JsonOfGroup(*this, file);
  std::string services;
  std::vector<std::string> volumes;
  for (const auto& [service, unused] : file) {
    services += YamlOfService(*this, file, service);
    const Storage kind = storage.at(service);
    if (kind == Storage::kNone || kind == Storage::kImageVolume) continue;
    volumes.push_back(service +
                      (kind == Storage::kVolumePerReplica
                           ? ": {name: '{{.Service.Name}}-{{.Task.Slot}}'}"
                           : ": {}"));
    if (kind == Storage::kTwoVolumes) volumes.push_back(service + "-log: {}");
  }
  return absl::StrCat("secrets: {key: {external: true}}\nvolumes: {",
                      absl::StrJoin(volumes, ", "), "}\nservices:", services);
}

bool Project::RestartsStartFirst(const std::string& service,
                                 int release) const {
  return releases.at(release).order == "start-first" &&
         storage.at(service) == Storage::kNone &&
         !releases.at(release).has_secret;
}

bool Project::IsDefective(const Service& service) const {
  return releases.at(service.release).defect != Defect::kNone;
}

bool Project::IsDefective(const State& services) const {
  return std::ranges::any_of(
      services, [this](const auto& each) { return IsDefective(each.second); });
}

void Project::Allow(const Effect& effect) {
  for (State next : std::set(possible)) {
    effect(next);
    earlier_states.insert(next);
    possible.insert(std::move(next));
  }
  may_mix |= ++open_commands > 1;
}

void Project::AllowAnyEarlierState() {
  for (State earlier : earlier_states) {
    for (auto& [id, service] : earlier) service.replicas = Service::kAnyCount;
    possible.insert(std::move(earlier));
  }
  may_mix = true;
}

bool Project::Allows(const State& shown) const {
  const auto some = [this](const auto& holds) {
    return std::ranges::any_of(possible, holds);
  };
  if (!may_mix)
    return some([&](const State& each) { return Matches(each, shown); });
  return std::ranges::all_of(storage, [&](const auto& entry) {
    const std::string& id = entry.first;
    if (!shown.contains(id))
      return some([&](const State& each) { return !each.contains(id); });
    return some([&](const State& each) {
             return each.contains(id) &&
                    each.at(id).release == shown.at(id).release;
           }) &&
           some([&](const State& each) {
             return each.contains(id) &&
                    HasCount(each.at(id), shown.at(id).replicas);
           });
  });
}

void Project::Learn(const State& shown) {
  if (open_commands > 1 || !HaveSameReleases(state, shown)) ForgetHistory();
  if (open_commands > 1 || state != shown) stopped.reset();
  state = shown;
  possible = {shown};
  earlier_states.insert(shown);
  open_commands = 0;
  may_mix = false;
}

void Project::ForgetHistory() {
  history.clear();
  history_is_complete = state_is_version = false;
}

State StateOf(const Project& project, const json::Value& apps) {
  State state;
  for (const json::Value& app : apps.items()) {
    absl::string_view name = app["id"].AsString();
    if (!absl::ConsumePrefix(&name, project.IdOf(""))) continue;
    const bool is_pod = app["containers"].is_array();
    Service& service = state[std::string(name)] = {
        NumberIn(app[is_pod ? "environment" : "env"]["REVISION"].AsString()),
        static_cast<int>((is_pod ? app["scaling"] : app)["instances"].AsInt())};
    if (name == kMigration || (name == kGlobal && service.replicas > 1))
      service.replicas = 1;
  }
  return state;
}

int NumberIn(absl::string_view text) {
  int number = 0;
  return absl::SimpleAtoi(text, &number) ? number : 0;
}

std::string NameOf(absl::string_view id) {
  return std::string(id.substr(id.rfind('/') + 1));
}

bool HaveSameReleases(const State& a, const State& b) {
  return std::ranges::equal(a, b, [](const auto& x, const auto& y) {
    return x.first == y.first && x.second.release == y.second.release;
  });
}

bool Matches(const State& predicted, const State& shown) {
  return HaveSameReleases(predicted, shown) &&
         std::ranges::all_of(predicted, [&](const auto& each) {
           return HasCount(each.second, shown.at(each.first).replicas);
         });
}

std::string ToString(const State& state) {
  const auto write = [](std::string* out, const auto& each) {
    absl::StrAppend(out, each.first, " r", each.second.release);
    if (each.second.replicas != Service::kAnyCount)
      absl::StrAppend(out, " x", each.second.replicas);
  };
  return absl::StrCat("[", absl::StrJoin(state, ", ", write), "]");
}

}  // namespace quorate::sim::stack::model
