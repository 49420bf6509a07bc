#include "sim/user/model/files.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "sim/user/model/programs.h"

namespace quorate::sim::stack::model {
namespace {

// The items of a list or a map, in JSON or in YAML's flow style.
struct Items {
  template <typename... Words>
  void Add(bool has_item, const Words&... words) {
    if (has_item) absl::StrAppend(&text, text.empty() ? "" : ", ", words...);
  }
  std::string text;
};

std::string LabelsOf(const Project& project, const std::string& name,
                     int number) {
  const Release& r = project.releases.at(number);
  Items labels;
  const auto add = [&](bool has_label, const std::string& key,
                       const auto& value) {
    labels.Add(has_label, "\"", key, "\": \"", value, "\"");
  };
  add(true, "RELEASE", number);
  add(r.has_canary, "QUORATE_CANARY_INSTANCES", 1);
  add(r.has_canary && r.promote_seconds != 0, "QUORATE_CANARY_PROMOTE_SECONDS",
      r.promote_seconds);
  add(r.deadline_seconds != 0, "QUORATE_DEPLOY_DEADLINE_SECONDS",
      r.deadline_seconds);
  if (r.is_app) {
    add(r.uptime_seconds != 0, "QUORATE_DEPLOY_MIN_UPTIME_SECONDS",
        r.uptime_seconds);
    add(r.port != 0, "HAPROXY_GROUP", "external");
    add(!r.host_name.empty(), "HAPROXY_0_VHOST", r.host_name);
    return labels.text;
  }
  add(r.awaits_lost_host, "QUORATE_LOST_HOST", "wait");
  add(RestartsStartFirst(r), "QUORATE_RESTART_ORDER", "start-first");
  add(!r.host_name.empty(), "traefik.http.routers." + name + ".rule",
      "Host(`" + r.host_name + "`)");
  add(!r.host_name.empty(),
      "traefik.http.services." + name + ".loadbalancer.server.port",
      r.is_misrouted ? 8000 : kMainPort);
  return labels.text;
}

std::string JsonOfMember(const Project& project, const std::string& name,
                         const Service& service) {
  const Release& r = project.ReleaseOf(service);
  const bool has_volume = r.storage == Storage::kPersistent;
  const bool is_pod = project.pods.contains(name);
  const std::string upgrade = absl::Substitute(
      R"({"minimumHealthCapacity": $0, "maximumOverCapacity": $1})",
      has_volume ? 0 : 1, has_volume || r.order == "stop-first" ? 0 : 1);
  const std::string size = absl::StrCat(R"("cpus": 0.1, "mem": )", r.memory_mb);
  constexpr char kTimes[] =
      R"("intervalSeconds": 8, "gracePeriodSeconds": 10, "timeoutSeconds": 5, )";
  constexpr char kVolume[] = R"("persistent": {"size": 8})";
  const std::string check = absl::StrCat(
      "{", kTimes, R"("delaySeconds": 1, "maxConsecutiveFailures": 1, )");
  Items keys, inner;
  keys.Add(
      true,
      absl::Substitute(
          R"("id": "$0", "labels": {$1}, "$2": {"REVISION": "$3", "LISTENS": "$4"})",
          project.IdOf(name), LabelsOf(project, name, service.release),
          is_pod ? "environment" : "env", r.container, r.port != 0));
  keys.Add(has_volume, R"("role": ")", project.name, "\"");
  if (is_pod) {
    inner.Add(true, R"("name": "main", "resources": {)", size,
              R"(}, "exec": {"command": {"shell": ")", ScriptOf(name, r),
              "\"}}");
    inner.Add(r.has_health_check, R"("healthCheck": )", check,
              R"("exec": {"command": {"shell": ")", CheckOf(r), "\"}}}");
    inner.Add(has_volume,
              R"("volumeMounts": [{"name": "data", "mountPath": "data"}])");
    keys.Add(has_volume, R"("volumes": [{"name": "data", )", kVolume, "}]");
    keys.Add(true, R"("scaling": {"kind": "fixed", "instances": )",
             service.replicas, R"(}, "scheduling": {"upgrade": )", upgrade,
             R"(}, "containers": [{)", inner.text, "}]");
    return "{" + keys.text + "}";
  }
  inner.Add(r.has_health_check, check,
            R"("protocol": "COMMAND", "command": {"value": ")", CheckOf(r),
            "\"}}");
  inner.Add(r.is_probed, "{", kTimes, R"("protocol": "HTTP"})");
  keys.Add(true, size, R"(, "instances": )", service.replicas, R"(, "cmd": ")",
           ScriptOf(name, r), R"(", "upgradeStrategy": )", upgrade,
           R"(, "healthChecks": [)", inner.text, R"(], "ports": [)",
           r.port == 0 ? "" : absl::StrCat(r.port), "]");
  keys.Add(!r.needs_db.empty(), R"("dependencies": [")", project.IdOf("db"),
           "\"]");
  keys.Add(has_volume, R"("container": {"type": "MESOS", "volumes": [{)",
           R"("mode": "RW", "containerPath": "data", )", kVolume, "}]}");
  return "{" + keys.text + "}";
}

std::string JsonOfGroup(const Project& project, const State& file) {
  Items apps, pods;
  for (const auto& [name, service] : file)
    (project.pods.contains(name) ? pods : apps)
        .Add(true, "\n", JsonOfMember(project, name, service));
  return absl::Substitute(R"({"id": "/$0", "apps": [$1], "pods": [$2]})",
                          project.name, apps.text, pods.text);
}

std::string YamlOfDeploy(const std::string& name, const Release& r,
                         int replicas) {
  Items keys, update;
  keys.Add(name == kGlobal, "mode: global");
  keys.Add(name != kGlobal, "replicas: ", replicas);
  keys.Add(r.has_own_addresses, "endpoint_mode: dnsrr");
  keys.Add(!r.avoided_host.empty(),
           "placement: {constraints: [node.hostname != ", r.avoided_host, "]}");
  update.Add(!r.order.empty(), "order: ", r.order);
  update.Add(r.parallelism > 1, "parallelism: ", r.parallelism);
  update.Add(r.uptime_seconds != 0, "monitor: ", r.uptime_seconds, "s");
  update.Add(true,
             "failure_action: ", r.pauses_on_failure ? "pause" : "rollback");
  keys.Add(!IsOneShot(name), "update_config: {", update.text, "}");
  return keys.text;
}

// Adds the service's named volumes to `volumes`.
std::string YamlOfMounts(const std::string& name, const Release& r,
                         Items& volumes) {
  Items mounts;
  const auto add = [&](Storage kind, const char* suffix, const char* target,
                       const char* keys) {
    mounts.Add(r.storage == kind, "'", name, suffix, ":", target, "'");
    volumes.Add(r.storage == kind, name, suffix, ": {", keys, "}");
  };
  add(Storage::kOneVolume, "-rows", "/data", "");
  add(Storage::kTwoVolumes, "-main", "/data", "");
  add(Storage::kTwoVolumes, "-main-log", "/log", "");
  add(Storage::kVolumePerReplica, "", "/data",
      "name: '{{.Service.Name}}-{{.Task.Slot}}'");
  mounts.Add(r.storage == Storage::kSharedPath, "'/mnt/shared/api:/data'");
  mounts.Add(r.reads_db, "'db-rows:/rows:ro'");
  mounts.Add(r.has_upload, "'./", name, ".conf:/app.conf",
             r.upload_is_writable ? "'" : ":ro'");
  return mounts.text;
}

std::string YamlOfService(const Project& project, const State& file,
                          const std::string& name, Items& volumes) {
  const Service& service = file.at(name);
  const Release& r = project.ReleaseOf(service);
  Items keys, ports, needs;
  keys.Add(r.is_built, "build: {dockerfile_inline: \"", ScriptOf(name, r),
           "\"}");
  keys.Add(!r.is_built, "image: '", ImageOf(project, name, r), "'");
  keys.Add(true, "environment: {REVISION: '", r.container, "'}, labels: {",
           LabelsOf(project, name, service.release), "}, deploy: {",
           YamlOfDeploy(name, r, service.replicas), "}, volumes: [",
           YamlOfMounts(name, r, volumes), "]");
  keys.Add(name == kScheduled, "command: [/bin/sh, -c, sleep ",
           r.reads_db ? 40 : 3,
           "], x-schedule: {cron: '* * * * *', timezone: UTC}");
  keys.Add(!r.restart.empty(), "restart: ", r.restart);
  keys.Add(r.memory_mb != 0, "mem_limit: ", r.memory_mb, "m");
  keys.Add(r.ignores_stop, "stop_grace_period: 3s");
  keys.Add(r.has_secret, "secrets: [key",
           r.has_file_secret ? ", {target: own, source: " + name + "}]" : "]");
  keys.Add(r.moves_tag && !r.is_built, "pull_policy: always");
  ports.Add(r.port != 0, r.is_bound ? "'127.0.0.1:" : "'", r.port,
            r.is_misrouted && r.host_name.empty() ? ":8000'" : ":80'");
  ports.Add(r.publishes_metrics, "'", project.PortOf(name) + 30, ":",
            kMetricsPort, "'");
  ports.Add(r.has_udp, "'", project.PortOf(name), ":80/udp'");
  ports.Add(r.host_port != 0,
            "{target: 80, mode: host, published: ", r.host_port, "}");
  keys.Add(!ports.text.empty(), "ports: [", ports.text, "]");
  needs.Add(!r.needs_db.empty(), "db: {condition: service_",
            project.ReleaseOf(file.at("db")).has_health_check ? r.needs_db
                                                              : "started",
            "}");
  needs.Add(name == "web" && file.contains(kMigration),
            "upgrade: {condition: service_completed_successfully}");
  keys.Add(!needs.text.empty(), "depends_on: {", needs.text, "}");
  keys.Add(r.has_hooks, "post_start: [{command: [/bin/sh, -c, '", HookOf(r),
           "']}], pre_stop: [{command: /bin/sh -c true}]");
  keys.Add(r.has_primary, "x-primary: {command: test -e ",
           PrimaryFileOf(project.IdOf(name)), ", interval: 4s}");
  keys.Add(r.has_health_check,
           "healthcheck: {interval: 8s, timeout: 5s, retries: 1, test: '",
           CheckOf(r), r.stays_unhealthy ? "', x-restart: false}" : "'}");
  return absl::StrCat("\n  ", name, ": {", keys.text, "}");
}

std::string YamlOfProject(const Project& project, const State& file) {
  std::string services;
  Items volumes;
  std::string secrets;
  for (const auto& [name, service] : file) {
    services += YamlOfService(project, file, name, volumes);
    if (project.ReleaseOf(service).has_file_secret)
      absl::StrAppend(&secrets, ", ", name, ": {file: ", name, ".conf}");
  }
  volumes.Add(file.contains(kScheduled) &&
                  project.ReleaseOf(file.at(kScheduled)).reads_db &&
                  !absl::StrContains(volumes.text, "db-rows"),
              "db-rows: {}");
  return absl::StrCat("# Edit ", project.comment,
                      "\nsecrets: {key: {external: true}", secrets,
                      "}\nvolumes: {", volumes.text, "}\nservices:", services);
}

}  // namespace

std::string ImageOf(const Project& project, const std::string& name,
                    const Release& release) {
  return release.moves_tag
             ? absl::StrCat("registry.test/", project.name, "-", name,
                            ":latest")
             : absl::StrCat("registry.test/app:", release.container);
}

std::string WriteFile(Stack& stack, Project& project, const State& file) {
  const int migration =
      file.contains(kMigration) ? file.at(kMigration).release : 0;
  for (const auto& [name, service] : file) {
    Release& release =
        project.releases.at(project.ReleaseOf(service).container);
    release.migration = std::min(release.migration, migration);
    Remote::Image& image =
        stack.product.remote.images[ImageOf(project, name, release)];
    image.command = ScriptOf(name, release);
    image.volumes.assign(release.storage == Storage::kImageVolume ? 1 : 0,
                         "/data");
    stack.mesos.files[project.IdOf(name) + ".conf"] =
        absl::StrCat(release.upload);
  }
  const std::string path =
      "/" + project.name + (project.is_group ? ".json" : "/compose.yaml");
  stack.mesos.files[path] = project.is_group ? JsonOfGroup(project, file)
                                             : YamlOfProject(project, file);
  stack.transcript.Add(path, " has\n", stack.mesos.files[path]);
  return path;
}

}  // namespace quorate::sim::stack::model
