#include <optional>
#include <string>
#include <utility>

#include "core/definitions/json/read.h"
#include "core/definitions/json/read_parts.h"

namespace quorate::marathon {
namespace {

constexpr absl::string_view kImageKinds[] = {"DOCKER"};
constexpr absl::string_view kScalingKinds[] = {"fixed"};

PodEndpoint ReadEndpoint(const Field& field) {
  PodEndpoint endpoint;
  field["name"].Required().Read(endpoint.name);
  field["containerPort"].Read(endpoint.container_port);
  field["hostPort"].Read(endpoint.host_port);
  field["protocol"].Read(endpoint.protocols);
  if (endpoint.protocols.empty()) endpoint.protocols = {"tcp"};
  field["labels"].Read(endpoint.labels);
  field["networkNames"].Read(endpoint.network_names);
  return endpoint;
}

std::optional<ImageSpec> ReadImage(const Field& field) {
  if (!field.IsObject()) return std::nullopt;
  ImageSpec image;
  std::string kind;
  field["kind"].Required().ReadName(kind, kImageKinds);
  field["id"].Required().Read(image.name);
  field["forcePull"].Read(image.force_pull);
  if (const Field config = field["pullConfig"]; config.IsObject()) {
    config["secret"].Required().Read(image.pull_secret);
  }
  return image;
}

VolumeMount ReadVolumeMount(const Field& field) {
  VolumeMount mount;
  field["name"].Required().Read(mount.name);
  field["mountPath"].Required().Read(mount.mount_path);
  field["readOnly"].Read(mount.read_only);
  return mount;
}

VolumeSpec ReadPodVolume(const Field& field) {
  VolumeSpec volume;
  volume.kind = VolumeSpec::Kind::kEphemeral;
  field["name"].Required().Read(volume.name);
  const Field host = field["host"];
  const Field secret = field["secret"];
  const Field persistent = field["persistent"];
  // It would otherwise be an ephemeral volume, and lose its files.
  if (!host.present() && !secret.present() && !persistent.present() &&
      field["external"].present())
    field["external"].Fail(
        "is only for apps and jobs; a pod keeps data in a 'persistent' volume");
  if (host.present() + secret.present() + persistent.present() > 1) {
    field.Fail("must have at most one of 'host', 'secret' and 'persistent'");
  } else if (host.Read(volume.host_path)) {
    volume.kind = VolumeSpec::Kind::kHost;
  } else if (secret.Read(volume.secret)) {
    volume.kind = VolumeSpec::Kind::kSecret;
  } else if (persistent.IsObject()) {
    volume.kind = VolumeSpec::Kind::kPersistent;
    volume.persistent = ReadPersistentVolume(persistent);
  }
  return volume;
}

PodContainer ReadPodContainer(const Field& field) {
  PodContainer container;
  if (!field.IsObject()) return container;
  field["name"].Required().Read(container.name);
  if (const Field exec = field["exec"]; exec.IsObject()) {
    ReadCommand(exec["command"], container.shell, container.argv);
    exec["overrideEntrypoint"].Read(container.override_entrypoint);
  }
  container.resources =
      ReadResources(field["resources"].Required(), ResourceSpec());
  container.limits = ReadLimits(field["resourceLimits"]);
  container.endpoints = field["endpoints"].ReadEach(ReadEndpoint);
  container.image = ReadImage(field["image"]);
  container.env = ReadEnv(field["environment"]);
  field["user"].Read(container.user);
  container.health_check =
      ReadExecutorCheck(field["healthCheck"], CheckKind::kPodHealthCheck);
  container.check = ReadExecutorCheck(field["check"], CheckKind::kPodCheck);
  container.volume_mounts = field["volumeMounts"].ReadEach(ReadVolumeMount);
  container.artifacts = field["artifacts"].ReadEach(ReadArtifact);
  field["labels"].Read(container.labels);
  field["lifecycle"]["killGracePeriodSeconds"].Read(
      container.kill_grace_period_seconds);
  field["tty"].Read(container.tty);
  container.linux_info = ReadLinuxInfo(field["linuxInfo"]);
  return container;
}

void SetDefaultHostPorts(Pod& pod) {
  for (PodContainer& container : pod.containers) {
    for (PodEndpoint& endpoint : container.endpoints) {
      endpoint.host_port = endpoint.host_port.value_or(0);
    }
  }
}

void ReadScheduling(const Field& field, RunSpec& spec) {
  if (HasPersistentVolumes(spec)) SetResidentDefaults(spec);
  const Field backoff = field["backoff"];
  backoff["backoff"].Read(spec.backoff.seconds);
  backoff["backoffFactor"].Read(spec.backoff.factor);
  backoff["maxLaunchDelay"].Read(spec.backoff.max_launch_delay_seconds);
  const Field upgrade = field["upgrade"];
  upgrade["minimumHealthCapacity"].Read(spec.upgrade.minimum_health_capacity);
  upgrade["maximumOverCapacity"].Read(spec.upgrade.maximum_over_capacity);
  const Field placement = field["placement"];
  spec.constraints = placement["constraints"].ReadEach(ReadConstraintObject);
  placement["acceptedResourceRoles"].Read(spec.accepted_resource_roles);
  field["killSelection"].ReadEnum(spec.kill_selection, kKillSelectionNames);
  ReadUnreachableStrategy(field["unreachableStrategy"], spec.unreachable);
}

}  // namespace

RunSpec ReadPod(const Field& field, const ReadOptions& options) {
  RunSpec spec;
  Pod& pod = spec.body.emplace<Pod>();
  if (!field.IsObject()) return spec;
  field["id"].Required().Read(spec.id);
  spec.id = ResolveId(spec.id, options.id_base);
  std::string kind;
  field["scaling"]["kind"].ReadName(kind, kScalingKinds);
  field["scaling"]["instances"].Read(spec.instances);
  spec.role.clear();
  field["role"].Read(spec.role);
  field["user"].Read(spec.user);
  spec.env = ReadEnv(field["environment"]);
  field["labels"].Read(spec.labels);
  spec.secrets = ReadSecrets(field["secrets"]);
  spec.networks = field["networks"].ReadEach(ReadNetwork);
  if (spec.networks.empty()) spec.networks.emplace_back();
  spec.executor_resources =
      ReadResources(field["executorResources"], kDefaultExecutorResources);
  pod.containers = field["containers"].Required().ReadEach(ReadPodContainer);
  if (options.default_host_port &&
      spec.network_mode() != NetworkSpec::Mode::kContainer) {
    SetDefaultHostPorts(pod);
  }
  pod.volumes = field["volumes"].ReadEach(ReadPodVolume);
  pod.linux_info = ReadLinuxInfo(field["linuxInfo"]);
  field["legacySharedCgroups"].Read(pod.legacy_shared_cgroups);
  ReadScheduling(field["scheduling"], spec);
  return spec;
}

}  // namespace quorate::marathon
