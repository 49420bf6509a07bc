#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/read_networking.h"
#include "core/definitions/json/read_parts.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/protocol/volumes/name.h"

namespace quorate::marathon {
namespace {

using Protocol = HealthCheckSpec::Protocol;

bool IsArchive(absl::string_view uri) {
  static constexpr absl::string_view kSuffixes[] = {
      ".tar", ".tar.bz2", ".tar.xz", ".gz", ".tgz", ".tbz2", ".txz", ".zip"};
  const absl::string_view path = uri.substr(0, uri.find_first_of("?#"));
  return std::ranges::any_of(kSuffixes, [&](absl::string_view suffix) {
    return absl::EndsWith(path, suffix);
  });
}

Artifact ReadUri(const Field& field) {
  Artifact artifact;
  field.Read(artifact.uri);
  artifact.extract = IsArchive(artifact.uri);
  return artifact;
}

std::set<std::string> UrisOf(const std::vector<Artifact>& artifacts) {
  std::set<std::string> uris;
  for (const Artifact& artifact : artifacts) uris.insert(artifact.uri);
  return uris;
}

// Marathon 1.4 and earlier wrote both fields into every answer.
std::vector<Artifact> ReadFetch(const Field& app) {
  std::vector<Artifact> fetch = app["fetch"].ReadEach(ReadArtifact);
  std::vector<Artifact> uris = app["uris"].ReadEach(ReadUri);
  if (uris.empty()) return fetch;
  if (fetch.empty()) return uris;
  if (UrisOf(uris) != UrisOf(fetch)) {
    app["uris"].Fail("names other files than 'fetch'; remove 'uris'");
  }
  return fetch;
}

ExternalVolume ReadExternalVolume(const Field& field) {
  ExternalVolume volume;
  field["name"].Required().Read(volume.name);
  volume.provider = volumes::kProvider;
  field["provider"].Read(volume.provider);
  field["size"].Read(volume.size);
  field["options"].Read(volume.options);
  field["shared"].Read(volume.shared);
  return volume;
}

VolumeSpec ReadAppVolume(const Field& field) {
  VolumeSpec volume;
  if (!field.IsObject()) return volume;
  field["containerPath"].Required().Read(volume.container_path);
  const Field persistent = field["persistent"];
  const Field external = field["external"];
  const Field secret = field["secret"];
  const Field host_path = field["hostPath"];
  const int sources = persistent.present() + external.present() +
                      secret.present() + host_path.present();
  if (sources != 1) {
    field.Fail(
        "must have exactly one of 'hostPath', 'persistent', 'external' and "
        "'secret'");
  }
  if (secret.Read(volume.secret)) {
    volume.kind = VolumeSpec::Kind::kSecret;
    return volume;
  }
  field["mode"].Required().ReadEnum(volume.read_only, kReadOnlyNames);
  host_path.Read(volume.host_path);
  if (persistent.IsObject()) {
    volume.kind = VolumeSpec::Kind::kPersistent;
    volume.persistent = ReadPersistentVolume(persistent);
  } else if (external.IsObject()) {
    volume.kind = VolumeSpec::Kind::kExternal;
    volume.external = ReadExternalVolume(external);
  }
  return volume;
}

std::pair<std::string, std::string> ReadParameter(const Field& field) {
  std::pair<std::string, std::string> parameter;
  field["key"].Required().Read(parameter.first);
  field["value"].Required().Read(parameter.second);
  return parameter;
}

void ReadDocker(const Field& docker, AppContainer& container) {
  ImageSpec& image = container.image.emplace();
  docker["image"].Required().Read(image.name);
  docker["forcePullImage"].Read(image.force_pull);
  if (const Field config = docker["pullConfig"]; config.IsObject()) {
    config["secret"].Required().Read(image.pull_secret);
  }
  docker["privileged"].Read(container.privileged);
  container.parameters = docker["parameters"].ReadEach(ReadParameter);
  if (docker["credential"].present()) {
    docker["credential"].Fail("is not supported; use pullConfig");
  }
  if (container.type != AppContainer::Type::kMesos) return;
  if (docker["network"].present()) {
    docker["network"].Fail("needs container type DOCKER; use networks");
  }
  if (!docker["portMappings"].Items().empty()) {
    docker["portMappings"].Fail(
        "needs container type DOCKER; use container.portMappings");
  }
}

std::optional<AppContainer> ReadAppContainer(const Field& field) {
  if (!field.IsObject()) return std::nullopt;
  AppContainer container;
  field["type"].ReadEnum(container.type, kContainerTypeNames);
  if (const Field docker = field["docker"]; docker.IsObject()) {
    ReadDocker(docker, container);
  }
  if (field["appc"].present()) {
    field["appc"].Fail("AppC images are not supported; use a Docker image");
  }
  container.volumes = field["volumes"].ReadEach(ReadAppVolume);
  container.linux_info = ReadLinuxInfo(field["linuxInfo"]);
  return container;
}

HealthCheckSpec ReadHealthCheck(const Field& field) {
  HealthCheckSpec check;
  field["protocol"].ReadEnum(check.protocol, kHealthProtocolNames);
  field["ipProtocol"].ReadEnum(check.ipv6, kIpProtocolNames);
  field["path"].Read(check.path);
  field["port"].Read(check.port);
  field["portIndex"].Read(check.port_index);
  if (const Field command = field["command"]; command.IsObject()) {
    if (command["value"].present() || !command["argv"].Read(check.argv))
      command["value"].Required().Read(check.command);
  }
  field["ignoreHttp1xx"].Read(check.ignore_http_1xx);
  if (check.protocol == Protocol::kImage) {
    check.grace_period_seconds = check.interval_seconds =
        check.timeout_seconds = check.max_consecutive_failures =
            HealthCheckSpec::kAsInImage;
    check.delay_seconds = 0;
  }
  ReadCheckTiming(field, check);
  // Old releases wrote these two into every check that they exported.
  if (check.protocol != Protocol::kHttp && check.protocol != Protocol::kHttps &&
      std::exchange(check.ignore_http_1xx, false)) {
    field["ignoreHttp1xx"].Warn(
        "is ignored unless the protocol is HTTP or HTTPS; remove it");
  }
  if (check.protocol == Protocol::kCommand &&
      std::exchange(check.port_index, std::nullopt).value_or(0) != 0) {
    field["portIndex"].Warn(
        "is ignored with the protocol COMMAND; name the port in the command");
  }
  return check;
}

ReadinessCheckSpec ReadReadinessCheck(const Field& field) {
  ReadinessCheckSpec check;
  field["name"].Read(check.name);
  field["protocol"].ReadEnum(check.https, kSchemeNames);
  field["path"].Read(check.path);
  field["portName"].Read(check.port_name);
  field["intervalSeconds"].Read(check.interval_seconds);
  field["timeoutSeconds"].Read(check.timeout_seconds);
  field["httpStatusCodesForReady"].Read(check.ready_statuses);
  field["preserveLastResponse"].Read(check.preserve_last_response);
  return check;
}

void SetDefaultPortIndexes(const Field& field, App& app) {
  const bool has_mappings =
      app.container && !app.container->port_mappings.empty();
  if (!has_mappings && field["portDefinitions"].Items().empty()) return;
  for (HealthCheckSpec& check : app.health_checks) {
    if (check.protocol != Protocol::kCommand &&
        check.protocol != Protocol::kImage && !check.port &&
        !check.port_index) {
      check.port_index = 0;
    }
  }
}

App ReadAppBody(const Field& field) {
  App app;
  if (field["cmd"].Read(app.cmd) && app.cmd.empty()) {
    field["cmd"].Fail("must not be empty; leave it out or set it to null");
  }
  field["args"].Read(app.args);
  field["executor"].Read(app.executor);
  app.resources = ReadResources(field, ResourceSpec());
  app.limits = ReadLimits(field["resourceLimits"]);
  app.fetch = ReadFetch(field);
  if (!field.value()["files"][size_t{0}]["containerPath"].is_null())
    field["files"].Fail("must be uploaded; deploy the app with 'mesos deploy'");
  app.container = ReadAppContainer(field["container"]);
  app.health_checks = field["healthChecks"].ReadEach(ReadHealthCheck);
  app.check = ReadExecutorCheck(field["check"], CheckKind::kAppCheck);
  app.readiness_checks = field["readinessChecks"].ReadEach(ReadReadinessCheck);
  field["taskKillGracePeriodSeconds"].Read(app.kill_grace_period_seconds);
  field["tty"].Read(app.tty);
  return app;
}

void ReadWholeSeconds(const Field& field, double& out) {
  int seconds = 0;
  if (field.Read(seconds)) out = seconds;
}

void ReadStrategies(const Field& field, RunSpec& spec) {
  const bool has_residency = field["residency"].IsObject();
  if (has_residency || HasPersistentVolumes(spec)) SetResidentDefaults(spec);
  if (HasExclusiveVolume(spec)) spec.upgrade = {0, 0};
  if (HasReplicaVolumes(spec)) spec.upgrade = {1, 0};
  if (RunsOnEveryAgent(spec)) spec.upgrade.maximum_over_capacity = 0;
  if (const Field upgrade = field["upgradeStrategy"]; upgrade.IsObject()) {
    upgrade["minimumHealthCapacity"].Read(spec.upgrade.minimum_health_capacity);
    upgrade["maximumOverCapacity"].Read(spec.upgrade.maximum_over_capacity);
  }
  ReadUnreachableStrategy(field["unreachableStrategy"], spec.unreachable);
  if (has_residency && !HasPersistentVolumes(spec) &&
      (spec.upgrade.maximum_over_capacity != 0 || !spec.unreachable.disabled)) {
    field["residency"].Fail(
        "needs maximumOverCapacity 0 and unreachableStrategy 'disabled'; "
        "remove it from an app without persistent volumes");
  }
  ReadWholeSeconds(field["backoffSeconds"], spec.backoff.seconds);
  field["backoffFactor"].Read(spec.backoff.factor);
  ReadWholeSeconds(field["maxLaunchDelaySeconds"],
                   spec.backoff.max_launch_delay_seconds);
  field["killSelection"].ReadEnum(spec.kill_selection, kKillSelectionNames);
}

}  // namespace

RunSpec ReadApp(const Field& field, const ReadOptions& options) {
  RunSpec spec;
  if (!field.IsObject()) return spec;
  field["id"].Required().Read(spec.id);
  spec.id = ResolveId(spec.id, options.id_base);
  field["instances"].Read(spec.instances);
  spec.role.clear();
  field["role"].Read(spec.role);
  field["user"].Read(spec.user);
  spec.env = ReadEnv(field["env"]);
  field["labels"].Read(spec.labels);
  spec.secrets = ReadSecrets(field["secrets"]);
  spec.constraints = field["constraints"].ReadEach(ReadConstraintArray);
  const Field roles = field["acceptedResourceRoles"];
  if (roles.Read(spec.accepted_resource_roles) &&
      spec.accepted_resource_roles.empty()) {
    roles.Fail("must not be empty; leave it out to accept the default roles");
  }
  spec.dependencies =
      ReadDependencies(field["dependencies"], options.dependency_base);
  if (const Field resources = field["executorResources"];
      resources.IsObject()) {
    spec.executor_resources =
        ReadResources(resources, kDefaultExecutorResources);
  }
  spec.body = ReadAppBody(field);
  ReadAppNetworking(field, spec);
  if (options.default_port_index) {
    SetDefaultPortIndexes(field, std::get<App>(spec.body));
  }
  ReadStrategies(field, spec);
  return spec;
}

}  // namespace quorate::marathon
