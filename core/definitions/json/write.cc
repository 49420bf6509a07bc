#include "core/definitions/json/write.h"

#include <cmath>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/definitions/spec/names.h"

namespace quorate::marathon {
namespace {

using Protocol = HealthCheckSpec::Protocol;

// Parts that apps and pods share.

void PutEnv(absl::string_view key, const Env& env, ObjectWriter& out) {
  if (env.empty()) return;
  ObjectWriter object = out.Object(key);
  for (const auto& [name, value] : env) {
    if (value.is_secret) {
      object.Object(name).Put("secret", value.text);
    } else {
      object.Put(name, value.text);
    }
  }
}

void PutSecrets(const RunSpec& spec, ObjectWriter& out) {
  if (spec.secrets.empty()) return;
  ObjectWriter object = out.Object("secrets");
  for (const auto& [name, source] : spec.secrets) {
    object.Object(name).Put("source", source);
  }
}

void WriteResources(const ResourceSpec& resources, ObjectWriter& out) {
  out.Put("cpus", resources.cpus).Put("mem", resources.mem);
  out.Put("disk", resources.disk).Put("gpus", resources.gpus);
}

void PutExecutorResources(const RunSpec& spec, ObjectWriter& out) {
  if (!spec.executor_resources) return;
  const ResourceSpec& resources = *spec.executor_resources;
  ObjectWriter object = out.Object("executorResources");
  object.Put("cpus", resources.cpus).Put("mem", resources.mem);
  object.Put("disk", resources.disk);
}

void PutLimits(const ResourceLimits& limits, ObjectWriter& out) {
  if (!limits.cpus && !limits.mem) return;
  ObjectWriter object = out.Object("resourceLimits");
  for (const auto& [key, limit] :
       {std::pair("cpus", limits.cpus), std::pair("mem", limits.mem)}) {
    if (limit && std::isinf(*limit)) {
      object.Put(key, "unlimited");
    } else {
      object.PutIfSet(key, limit);
    }
  }
}

void WriteArtifact(const Artifact& artifact, ObjectWriter& out) {
  out.Put("uri", artifact.uri).Put("extract", artifact.extract);
  out.Put("executable", artifact.executable).Put("cache", artifact.cache);
  out.PutIfSet("destPath", artifact.dest_path);
}

void WriteNetwork(const NetworkSpec& network, ObjectWriter& out) {
  out.PutIfSet("name", network.name);
  out.Put("mode", NameOf(network.mode, kNetworkModeNames));
  out.PutIfSet("labels", network.labels);
}

void PutPersistent(const VolumeSpec& volume, ObjectWriter& out) {
  if (!volume.persistent) return;
  const PersistentVolume& persistent = *volume.persistent;
  out.Object("persistent")
      .Put("type", persistent.type)
      .Put("size", persistent.size)
      .PutIfSet("maxSize", persistent.max_size)
      .PutIfSet("profileName", persistent.profile_name)
      .Put("constraints", ConstraintArrays(persistent.constraints));
}

void PutLinuxInfo(const std::optional<LinuxSpec>& info, ObjectWriter& out) {
  if (!info) return;
  ObjectWriter object = out.Object("linuxInfo");
  if (info->seccomp_unconfined) {
    object.Object("seccomp")
        .PutIfSet("profileName", info->seccomp_profile)
        .Put("unconfined", *info->seccomp_unconfined);
  }
  if (!info->ipc_mode.empty()) {
    object.Object("ipcInfo")
        .Put("mode", info->ipc_mode)
        .PutIfSet("shmSize", info->shm_size);
  }
}

void PutPullConfig(const ImageSpec& image, ObjectWriter& out) {
  if (image.pull_secret.empty()) return;
  out.Object("pullConfig").Put("secret", image.pull_secret);
}

void PutCommand(const std::string& shell, const std::vector<std::string>& argv,
                ObjectWriter& out) {
  out.Object("command").PutIfSet("shell", shell).PutIfSet("argv", argv);
}

void WriteExecutorCheck(const HealthCheckSpec& check, ObjectWriter& out) {
  if (check.protocol == Protocol::kCommand) {
    ObjectWriter exec = out.Object("exec");
    PutCommand(check.command, check.argv, exec);
  } else {
    const bool is_tcp = check.protocol == Protocol::kMesosTcp;
    ObjectWriter probe = out.Object(is_tcp ? "tcp" : "http");
    probe.PutIfSet("endpoint", check.endpoint).PutIfSet("path", check.path);
    probe.PutIfSet("port", check.port).PutIfSet("portIndex", check.port_index);
    if (!is_tcp) {
      probe.Put("scheme",
                NameOf(check.protocol == Protocol::kMesosHttps, kSchemeNames));
    }
  }
  out.Put("intervalSeconds", check.interval_seconds);
  out.Put("timeoutSeconds", check.timeout_seconds);
  out.Put("delaySeconds", check.delay_seconds);
}

void PutCheck(const std::optional<HealthCheckSpec>& check, ObjectWriter& out) {
  if (!check) return;
  ObjectWriter object = out.Object("check");
  WriteExecutorCheck(*check, object);
}

void PutStrategies(absl::string_view upgrade_key, const RunSpec& spec,
                   ObjectWriter& out) {
  out.Object(upgrade_key)
      .Put("maximumOverCapacity", spec.upgrade.maximum_over_capacity)
      .Put("minimumHealthCapacity", spec.upgrade.minimum_health_capacity);
  out.Put("killSelection", NameOf(spec.kill_selection, kKillSelectionNames));
  if (spec.unreachable.disabled) {
    out.Put("unreachableStrategy", "disabled");
    return;
  }
  out.Object("unreachableStrategy")
      .Put("inactiveAfterSeconds", spec.unreachable.inactive_after_seconds)
      .Put("expungeAfterSeconds", spec.unreachable.expunge_after_seconds);
}

// Apps.

void WritePortDefinition(const PortDefinition& port, ObjectWriter& out) {
  out.Put("port", port.port).PutIfSet("name", port.name);
  out.PutIfSet("labels", port.labels).Put("protocol", port.protocol);
}

void WritePortMapping(const PortMapping& mapping, ObjectWriter& out) {
  out.Put("containerPort", mapping.container_port);
  out.PutIfSet("hostPort", mapping.host_port).Put("labels", mapping.labels);
  out.PutIfSet("name", mapping.name).Put("protocol", mapping.protocol);
  out.Put("servicePort", mapping.service_port);
  out.PutIfSet("networkNames", mapping.network_names);
}

void WriteAppVolume(const VolumeSpec& volume, ObjectWriter& out) {
  out.Put("containerPath", volume.container_path);
  if (volume.kind == VolumeSpec::Kind::kSecret) {
    out.Put("secret", volume.secret);
    return;
  }
  if (volume.kind == VolumeSpec::Kind::kHost) {
    out.Put("hostPath", volume.host_path);
  }
  PutPersistent(volume, out);
  if (const std::optional<ExternalVolume>& external = volume.external) {
    ObjectWriter object = out.Object("external");
    object.Put("name", external->name).Put("provider", external->provider);
    object.PutIfSet("size", external->size).Put("options", external->options);
    if (external->shared) object.Put("shared", true);
  }
  out.Put("mode", NameOf(volume.read_only, kReadOnlyNames));
}

void WriteParameter(const std::pair<std::string, std::string>& parameter,
                    ObjectWriter& out) {
  out.Put("key", parameter.first).Put("value", parameter.second);
}

void PutAppContainer(const AppContainer& container, bool has_mappings,
                     ObjectWriter& out) {
  ObjectWriter object = out.Object("container");
  object.Put("type", NameOf(container.type, kContainerTypeNames));
  if (container.image) {
    ObjectWriter docker = object.Object("docker");
    docker.Put("forcePullImage", container.image->force_pull);
    docker.Put("image", container.image->name);
    docker.PutEach("parameters", container.parameters, WriteParameter);
    docker.Put("privileged", container.privileged);
    PutPullConfig(*container.image, docker);
  }
  object.PutEach("volumes", container.volumes, WriteAppVolume);
  if (has_mappings) {
    object.PutEach("portMappings", container.port_mappings, WritePortMapping);
  }
  PutLinuxInfo(container.linux_info, object);
}

void WriteReadinessCheck(const ReadinessCheckSpec& check, ObjectWriter& out) {
  out.Put("name", check.name);
  out.Put("protocol", NameOf(check.https, kSchemeNames));
  out.Put("path", check.path).Put("portName", check.port_name);
  out.Put("intervalSeconds", check.interval_seconds);
  out.Put("timeoutSeconds", check.timeout_seconds);
  out.Put("httpStatusCodesForReady", check.ready_statuses);
  out.Put("preserveLastResponse", check.preserve_last_response);
}

void WriteApp(const RunSpec& spec, const App& app, ObjectWriter& out) {
  const bool on_host = spec.network_mode() == NetworkSpec::Mode::kHost;
  out.PutIfSet("cmd", app.cmd).PutIfSet("args", app.args);
  out.Put("instances", spec.instances);
  WriteResources(app.resources, out);
  PutLimits(app.limits, out);
  out.Put("executor", app.executor);
  PutEnv("env", spec.env, out);
  out.PutIfSet("constraints", ConstraintArrays(spec.constraints));
  out.PutIfSet("acceptedResourceRoles", spec.accepted_resource_roles);
  out.PutIfSet("dependencies", spec.dependencies);
  out.PutEachIfAny("fetch", app.fetch, WriteArtifact);
  if (app.container) PutAppContainer(*app.container, !on_host, out);
  if (on_host) {
    out.PutEach("portDefinitions", app.port_definitions, WritePortDefinition);
  }
  out.Put("requirePorts", app.require_ports);
  out.PutEachIfAny("healthChecks", app.health_checks, WriteAppHealthCheck);
  PutCheck(app.check, out);
  out.PutEachIfAny("readinessChecks", app.readiness_checks,
                   WriteReadinessCheck);
  out.Put("backoffSeconds", static_cast<int64_t>(spec.backoff.seconds));
  out.Put("backoffFactor", spec.backoff.factor);
  out.Put("maxLaunchDelaySeconds",
          static_cast<int64_t>(spec.backoff.max_launch_delay_seconds));
  PutStrategies("upgradeStrategy", spec, out);
  if (HasPersistentVolumes(spec)) {
    out.Object("residency")
        .Put("relaunchEscalationTimeoutSeconds", 3600)
        .Put("taskLostBehavior", "WAIT_FOREVER");
  }
  out.PutIfSet("taskKillGracePeriodSeconds", app.kill_grace_period_seconds);
  out.PutIfSet("tty", app.tty);
}

// Pods.

void WriteEndpoint(const PodEndpoint& endpoint, ObjectWriter& out) {
  out.Put("name", endpoint.name);
  out.PutIfSet("containerPort", endpoint.container_port);
  out.PutIfSet("hostPort", endpoint.host_port);
  out.Put("protocol", endpoint.protocols).PutIfSet("labels", endpoint.labels);
  out.PutIfSet("networkNames", endpoint.network_names);
}

void WriteVolumeMount(const VolumeMount& mount, ObjectWriter& out) {
  out.Put("name", mount.name).Put("mountPath", mount.mount_path);
  out.Put("readOnly", mount.read_only);
}

void WritePodVolume(const VolumeSpec& volume, ObjectWriter& out) {
  out.Put("name", volume.name).PutIfSet("host", volume.host_path);
  out.PutIfSet("secret", volume.secret);
  PutPersistent(volume, out);
}

void WritePodConstraint(const Constraint& constraint, ObjectWriter& out) {
  out.Put("fieldName", constraint.field);
  out.Put("operator", NameOf(constraint.op, kConstraintOpNames));
  out.PutIfSet("value", constraint.value);
}

void WritePodContainer(const PodContainer& container, ObjectWriter& out) {
  out.Put("name", container.name);
  if (!container.shell.empty() || !container.argv.empty()) {
    ObjectWriter exec = out.Object("exec");
    PutCommand(container.shell, container.argv, exec);
    exec.PutIfSet("overrideEntrypoint", container.override_entrypoint);
  }
  {
    ObjectWriter resources = out.Object("resources");
    WriteResources(container.resources, resources);
  }
  PutLimits(container.limits, out);
  out.PutEachIfAny("endpoints", container.endpoints, WriteEndpoint);
  if (container.image) {
    ObjectWriter image = out.Object("image");
    image.Put("kind", "DOCKER").Put("id", container.image->name);
    image.Put("forcePull", container.image->force_pull);
    PutPullConfig(*container.image, image);
  }
  PutEnv("environment", container.env, out);
  out.PutIfSet("user", container.user);
  if (const std::optional<HealthCheckSpec>& check = container.health_check) {
    ObjectWriter object = out.Object("healthCheck");
    WriteExecutorCheck(*check, object);
    object.Put("gracePeriodSeconds", check->grace_period_seconds);
    object.Put("maxConsecutiveFailures", check->max_consecutive_failures);
  }
  PutCheck(container.check, out);
  out.PutEachIfAny("volumeMounts", container.volume_mounts, WriteVolumeMount);
  out.PutEachIfAny("artifacts", container.artifacts, WriteArtifact);
  out.PutIfSet("labels", container.labels);
  if (container.kill_grace_period_seconds) {
    out.Object("lifecycle")
        .Put("killGracePeriodSeconds", *container.kill_grace_period_seconds);
  }
  out.PutIfSet("tty", container.tty);
  PutLinuxInfo(container.linux_info, out);
}

void WritePod(const RunSpec& spec, const Pod& pod, ObjectWriter& out) {
  PutEnv("environment", spec.env, out);
  out.PutEach("containers", pod.containers, WritePodContainer);
  out.PutEachIfAny("volumes", pod.volumes, WritePodVolume);
  out.Object("scaling").Put("kind", "fixed").Put("instances", spec.instances);
  PutLinuxInfo(pod.linux_info, out);
  out.PutIfSet("legacySharedCgroups", pod.legacy_shared_cgroups);
  ObjectWriter scheduling = out.Object("scheduling");
  scheduling.Object("backoff")
      .Put("backoff", spec.backoff.seconds)
      .Put("backoffFactor", spec.backoff.factor)
      .Put("maxLaunchDelay", spec.backoff.max_launch_delay_seconds);
  scheduling.Object("placement")
      .PutEach("constraints", spec.constraints, WritePodConstraint)
      .PutIfSet("acceptedResourceRoles", spec.accepted_resource_roles);
  PutStrategies("upgrade", spec, scheduling);
}

}  // namespace

std::vector<std::vector<absl::string_view>> ConstraintArrays(
    const std::vector<Constraint>& constraints) {
  std::vector<std::vector<absl::string_view>> arrays;
  for (const Constraint& constraint : constraints) {
    arrays.push_back(
        {constraint.field, NameOf(constraint.op, kConstraintOpNames)});
    if (constraint.value) arrays.back().emplace_back(*constraint.value);
  }
  return arrays;
}

void WriteAppHealthCheck(const HealthCheckSpec& check, ObjectWriter& out) {
  out.Put("protocol", NameOf(check.protocol, kHealthProtocolNames));
  out.PutIfSet("path", check.path).PutIfSet("port", check.port);
  out.PutIfSet("portIndex", check.port_index);
  if (!check.command.empty()) out.Object("command").Put("value", check.command);
  if (!check.argv.empty()) out.Object("command").Put("argv", check.argv);
  const auto put = [&out](absl::string_view key, int value) {
    if (value != HealthCheckSpec::kAsInImage) out.Put(key, value);
  };
  put("gracePeriodSeconds", check.grace_period_seconds);
  put("intervalSeconds", check.interval_seconds);
  put("timeoutSeconds", check.timeout_seconds);
  out.Put("delaySeconds", check.delay_seconds);
  put("maxConsecutiveFailures", check.max_consecutive_failures);
  out.Put("ipProtocol", NameOf(check.ipv6, kIpProtocolNames));
  if (check.protocol == Protocol::kHttp || check.protocol == Protocol::kHttps) {
    out.Put("ignoreHttp1xx", check.ignore_http_1xx);
  }
}

void WriteSpec(const RunSpec& spec, ObjectWriter& out) {
  out.Put("id", spec.id);
  if (const App* app = spec.app()) {
    WriteApp(spec, *app, out);
  } else {
    WritePod(spec, *spec.pod(), out);
  }
  out.PutEach("networks", spec.networks, WriteNetwork);
  PutExecutorResources(spec, out);
  PutSecrets(spec, out);
  out.Put("labels", spec.labels).PutIfSet("user", spec.user);
  out.Put("role", spec.role).Put("version", spec.version);
}

// A configuration is named by the version that has introduced it.
void WriteVersionInfo(const RunSpec& spec, ObjectWriter& out) {
  out.Object("versionInfo")
      .Put("lastScalingAt", spec.last_scaling_at)
      .Put("lastConfigChangeAt", spec.config);
}

std::string SpecToJson(const RunSpec& spec) {
  return ObjectText([&](ObjectWriter& out) { WriteSpec(spec, out); });
}

}  // namespace quorate::marathon
