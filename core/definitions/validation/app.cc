#include <algorithm>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/definitions/spec/anonymous_volumes.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/validation/parts.h"
#include "core/protocol/volumes/archive.h"
#include "core/protocol/volumes/file_options.h"
#include "core/protocol/volumes/name.h"

namespace quorate::marathon {
namespace {

using Protocol = HealthCheckSpec::Protocol;

constexpr size_t kMaxHealthChecks = 32;

void ValidateCommand(const App& app, const Scope& scope) {
  const bool has_image = app.container && app.container->image;
  scope.Check(app.cmd.empty() || app.args.empty(),
              "AppDefinition must contain only one of 'cmd' and 'args'.");
  scope.Check(!app.cmd.empty() || !app.args.empty() || has_image,
              "AppDefinition must either contain one of 'cmd' or 'args', "
              "and/or a 'container'.");
  scope["cmd"].Check(app.cmd.size() != 1, "must have at least 2 characters");
  scope["executor"].Check(
      app.executor == "//cmd" || (!absl::StrContains(app.executor, "//") &&
                                  !absl::EndsWith(app.executor, "/")),
      "must be '//cmd' or the path of a program");
}

void ValidatePortDefinitions(const App& app, const Scope& scope) {
  std::set<int> numbers;
  std::set<std::string> names;
  scope.Each(app.port_definitions,
             [&](const PortDefinition& port, const Scope& item) {
               item["port"].InRange(port.port, 0, kMaxPort);
               scope.Check(port.port == 0 || numbers.insert(port.port).second,
                           "Ports must be unique.");
               if (!port.name.empty()) {
                 ValidateUniqueName(port.name, names, item["name"]);
               }
             });
}

void ValidatePortMappings(const AppContainer& container, const Scope& scope) {
  std::set<std::string> names;
  scope.Each(container.port_mappings, [&](const PortMapping& mapping,
                                          const Scope& item) {
    item["containerPort"].InRange(mapping.container_port, 0, kMaxPort);
    item["hostPort"].InRange(mapping.host_port.value_or(0), 0, kMaxPort);
    item["servicePort"].InRange(mapping.service_port, 0, kMaxPort);
    if (!mapping.name.empty()) {
      ValidateUniqueName(mapping.name, names, item["name"]);
    }
    ValidateNetworkNames(mapping.network_names, mapping.host_port.has_value(),
                         item["networkNames"]);
  });
}

// It names a directory in the sandbox, and is a part of the volume's id.
void ValidateVolumeName(const std::string& path, const Scope& scope) {
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
  };
  const auto is_namesake = [&](const VolumeSpec& other) {
    return other.container_path == path;
  };
  scope.Check(path.size() <= 100 && std::ranges::all_of(path, is_plain) &&
                  path != "." && path != "..",
              "must be a name of at most 100 letters, digits, '.', '_' and '-' "
              "in a persistent volume, and must not contain '/'");
  scope.Check(std::ranges::count_if(VolumesOf(scope.spec()), is_namesake) == 1,
              "is used twice; each volume needs its own path");
}

void ValidateNamedVolume(const ExternalVolume& volume, const Scope& scope) {
  // An empty variable in the name must not lead to another volume.
  const std::string given =
      absl::StrReplaceAll(volume.name, {{kSlotTemplate, "1"}});
  const size_t slot = volume.name.find(kSlotTemplate);
  scope["name"].Check(
      slot == volume.name.rfind(kSlotTemplate) &&
          volume.name.find('/', slot) == std::string::npos,
      absl::StrCat("may have ", kSlotTemplate, " only once, in its last part"));
  scope["name"].Check(
      slot != std::string::npos || !HasReplicaVolumes(scope.spec()) ||
          HasOwnAndCommonVolumes(scope.spec()),
      absl::StrCat("needs ", kSlotTemplate,
                   " like the other volumes, because the replicas are on "
                   "different hosts"));
  absl::Status name =
      volumes::ValidateName(given.starts_with('/') ? given : "/" + given);
  name.Update(
      volumes::ValidateName(FullName(scope.spec(), volume, kMaxReplicas)));
  scope["name"].Check(name.ok(), name.message());
  for (const auto& [key, value] : volume.options) {
    const absl::Status option = volumes::ValidateOption(key, value);
    scope["options"].Check(option.ok(), option.message());
  }
  scope["size"].Check(!volume.size,
                      "must be left out: a named volume has no size, unlike a "
                      "'persistent' one");
  scope.Check(
      !HasPersistentVolumes(scope.spec()),
      "cannot be combined with a persistent volume; use one kind in an app");
}

void ValidateFiles(const VolumeSpec& volume, const Scope& scope) {
  const ExternalVolume& files = *volume.external;
  const Scope external = scope["external"];
  if (const auto secret = SecretOf(files)) {
    ValidateSecretName(*secret, external["name"]);
    scope["mode"].Check(volume.read_only, "must be RO for a secret");
  } else {
    external["name"].Check(volumes::IsArchiveDigest(files.name),
                           "must be the digest of an upload, or 'secret:KEY'");
  }
  for (const auto& [key, value] : files.options) {
    const absl::Status option = volumes::FileOptions().Set(key, value);
    external["options"].Check(option.ok(), option.message());
  }
  external["size"].Check(!files.size, "must be left out for files");
  scope["containerPath"].Check(
      std::ranges::count(VolumesOf(scope.spec()), volume.container_path,
                         &VolumeSpec::container_path) == 1,
      "is used twice; each volume and file needs its own path");
}

void ValidateAppVolume(const VolumeSpec& volume, const Scope& scope) {
  scope["containerPath"].NotEmpty(volume.container_path);
  if (volume.kind == VolumeSpec::Kind::kHost) {
    scope["hostPath"].NotEmpty(volume.host_path);
  } else if (volume.kind == VolumeSpec::Kind::kSecret) {
    ValidateSecretName(volume.secret, scope["secret"]);
  } else if (volume.persistent) {
    ValidateVolumeName(volume.container_path, scope["containerPath"]);
    scope["mode"].Check(!volume.read_only, "must be RW in a persistent volume");
    ValidatePersistentVolume(*volume.persistent, scope["persistent"]);
  } else if (IsFiles(volume)) {
    ValidateFiles(volume, scope);
  } else if (IsNamed(volume)) {
    ValidateNamedVolume(*volume.external, scope["external"]);
  } else if (volume.external) {
    const Scope external = scope["external"];
    external.NeedsFeature("external_volumes");
    external["name"].NotEmpty(volume.external->name);
    external["provider"].Check(
        volume.external->provider == "dvdi" ||
            volume.external->provider == "csi",
        "must be 'dvdi' or 'csi', or 'local' for a named volume");
    for (const auto& [key, value] : volume.external->options) {
      external["options"].Check(
          value != volumes::kDriver,
          "must not name the built-in driver; use the provider 'local'");
    }
    external["size"].Check(volume.external->size.value_or(1) > 0,
                           "must be positive");
  }
}

void ValidateAppContainer(const AppContainer& container, const Scope& scope) {
  const bool is_docker = container.type == AppContainer::Type::kDocker;
  const Scope docker = scope["docker"];
  if (container.image) {
    ValidateImage(*container.image, "image", docker);
  } else {
    docker.Check(
        !is_docker,
        "must be set for the container type DOCKER, which is the "
        "default; use the type MESOS for a container without an image");
  }
  docker["parameters"].Check(is_docker || container.parameters.empty(),
                             "needs the container type DOCKER");
  docker["privileged"].Check(is_docker || !container.privileged,
                             "needs the container type DOCKER");
  docker["pullConfig"].Check(
      !is_docker || !container.image || container.image->pull_secret.empty(),
      "needs the container type MESOS");
  docker["parameters"].Each(container.parameters,
                            [](const auto& parameter, const Scope& item) {
                              item["key"].NotEmpty(parameter.first);
                            });
  ValidatePortMappings(container, scope["portMappings"]);
  const size_t files = std::ranges::count_if(container.volumes, IsFiles);
  if (scope["volumes"].Check(
          files <= volumes::kMaxFileMounts,
          "may have at most 64 files; upload a directory instead")) {
    scope["volumes"].Each(container.volumes, ValidateAppVolume);
  }
  if (container.linux_info) {
    ValidateLinuxInfo(*container.linux_info, scope["linuxInfo"]);
  }
}

void ValidateCheckTarget(const HealthCheckSpec& check, const Scope& scope) {
  if (check.protocol == Protocol::kCommand) {
    scope.Check(!check.command.empty() || !check.argv.empty(),
                "needs a non-empty 'command' with the protocol COMMAND");
    scope.Check(check.path.empty() && !check.port,
                "must not have a 'path' or 'port' with the protocol COMMAND");
    return;
  }
  scope["command"].Check(check.command.empty() && check.argv.empty(),
                         "needs the protocol COMMAND");
  ValidateHttpPath(check.path, scope["path"]);
  if (check.port) {
    scope["port"].InRange(*check.port, 1, kMaxPort);
    scope.Check(!check.port_index,
                "must have either a 'port' or a 'portIndex', not both");
    return;
  }
  const auto ports = static_cast<int>(ServicePorts(scope.spec()).size());
  scope.Check(check.port_index
                  ? *check.port_index >= 0 && *check.port_index < ports
                  : ports == 1,
              "Health check port indices must address an element of the ports "
              "array or container port mappings.");
}

void ValidateImageCheck(HealthCheckSpec check, const Scope& scope) {
  const App& app = *scope.spec().app();
  scope.Check(
      app.container && app.container->image &&
          (app.executor.empty() || app.executor == "//cmd"),
      "needs an image and the default executor with the protocol IMAGE");
  scope.Check(check.command.empty() && check.argv.empty() &&
                  check.path.empty() && !check.port && !check.port_index,
              "must not have a command, path or port with the protocol IMAGE");
  scope.Check(
      std::ranges::count_if(app.health_checks,
                            &HealthCheckSpec::RunsOnExecutor) == 1,
      "has the protocol IMAGE, which combines only with HTTP, HTTPS and TCP");
  for (int* number :
       {&check.grace_period_seconds, &check.interval_seconds,
        &check.timeout_seconds, &check.max_consecutive_failures}) {
    if (*number == HealthCheckSpec::kAsInImage) *number = 1;
  }
  ValidateCheckTiming(check, scope);
}

void ValidateAppCheck(const HealthCheckSpec& check, const Scope& scope) {
  if (check.protocol == Protocol::kImage)
    return ValidateImageCheck(check, scope);
  ValidateCheckTarget(check, scope);
  ValidateCheckTiming(check, scope);
}

// COMMAND checks run as one, so they cannot have different settings.
void ValidateJoinedCommands(const App& app, const Scope& scope) {
  const auto timing = [](const HealthCheckSpec& check) {
    return std::tie(check.grace_period_seconds, check.interval_seconds,
                    check.timeout_seconds, check.delay_seconds,
                    check.max_consecutive_failures);
  };
  const auto first = std::ranges::find(app.health_checks, Protocol::kCommand,
                                       &HealthCheckSpec::protocol);
  scope.Each(
      app.health_checks, [&](const HealthCheckSpec& check, const Scope& item) {
        item.Check(check.protocol != Protocol::kCommand ||
                       timing(check) == timing(*first),
                   "must have the same times and maxConsecutiveFailures as the "
                   "first COMMAND check, because Mesos runs them as one check");
      });
}

void ValidateHealthChecks(const App& app, const Scope& scope) {
  if (!scope.Check(app.health_checks.size() <= kMaxHealthChecks,
                   "must have at most 32 items")) {
    return;
  }
  scope.Each(app.health_checks, ValidateAppCheck);
  ValidateJoinedCommands(app, scope);
  // A Mesos task has one health check. Only commands can be joined into one.
  const auto on_executor = std::ranges::count_if(
      app.health_checks, &HealthCheckSpec::RunsOnExecutor);
  const auto commands = std::ranges::count(
      app.health_checks, Protocol::kCommand, &HealthCheckSpec::protocol);
  scope.Check(on_executor <= 1 || on_executor == commands,
              "may hold either one MESOS_HTTP, MESOS_HTTPS or MESOS_TCP check, "
              "or COMMAND checks");
  scope.Check(commands <= 1 || std::ranges::all_of(app.health_checks,
                                                   [](const auto& check) {
                                                     return check.argv.empty();
                                                   }),
              "may hold a command with 'argv' only as its one COMMAND check");
}

void ValidateReadinessCheck(const ReadinessCheckSpec& check,
                            const Scope& scope) {
  scope["name"].NotEmpty(check.name);
  ValidateHttpPath(check.path, scope["path"]);
  scope["portName"].Check(
      !check.port_name.empty() &&
          std::ranges::count(PortNames(scope.spec()), check.port_name) > 0,
      absl::StrCat("'", check.port_name,
                   "' is not the name of a port definition or port mapping"));
  scope["intervalSeconds"].InRange(check.interval_seconds, 1, kMaxSeconds);
  scope["timeoutSeconds"].Check(
      check.timeout_seconds > 0 &&
          check.timeout_seconds < check.interval_seconds,
      "must be positive and less than intervalSeconds");
  const Scope statuses = scope["httpStatusCodesForReady"];
  statuses.Check(!check.ready_statuses.empty(), "must not be empty");
  statuses.Each(check.ready_statuses, [](int status, const Scope& item) {
    item.InRange(status, 100, 999);
  });
}

void ValidateStrategies(const Scope& scope) {
  const RunSpec& spec = scope.spec();
  scope["constraints"].Each(spec.constraints, ValidateConstraint);
  ValidateAcceptedRoles(scope["acceptedResourceRoles"]);
  ValidateUpgradeStrategy(scope["upgradeStrategy"]);
  ValidateUnreachableStrategy(scope["unreachableStrategy"]);
  scope["backoffSeconds"].InRange(spec.backoff.seconds, 0, kMaxSeconds);
  scope["backoffFactor"].InRange(spec.backoff.factor, 1, kMaxSeconds);
  scope["maxLaunchDelaySeconds"].InRange(spec.backoff.max_launch_delay_seconds,
                                         0, kMaxSeconds);
}

}  // namespace

void ValidateApp(const App& app, const Scope& scope) {
  ValidateCommand(app, scope);
  ValidateResources(app.resources, scope);
  ValidateLimits(app.limits, app.resources, scope["resourceLimits"]);
  ValidateEnv(scope.spec().env, scope["env"]);
  scope["fetch"].Each(app.fetch, ValidateArtifact);
  ValidatePortDefinitions(app, scope["portDefinitions"]);
  if (app.container) ValidateAppContainer(*app.container, scope["container"]);
  ValidateHealthChecks(app, scope["healthChecks"]);
  if (app.check) {
    ValidateAppCheck(*app.check, scope["check"]);
    ValidateCheckScheme(*app.check, scope["check"]);
  }
  if (scope["readinessChecks"].Check(app.readiness_checks.size() <= 1,
                                     "must have at most one item")) {
    scope["readinessChecks"].Each(app.readiness_checks, ValidateReadinessCheck);
  }
  scope["taskKillGracePeriodSeconds"].InRange(
      app.kill_grace_period_seconds.value_or(0), 0, kMaxSeconds);
  ValidateStrategies(scope);
}

}  // namespace quorate::marathon
