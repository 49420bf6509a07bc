#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/validation/parts.h"

namespace quorate::marathon {
namespace {

constexpr size_t kMaxContainers = 256;
// A task id holds both names and about 50 more bytes, and is a file name.
constexpr size_t kMaxIdAndNameBytes = 200;

// What must be unique across the containers of a pod.
struct Seen {
  std::set<std::string> containers;
  std::set<std::string> endpoints;
  std::set<std::string> volumes;
  std::set<std::pair<int, std::string>> host_ports;  // With the protocol.
};

void ValidateEndpoint(const PodEndpoint& endpoint, Seen& seen,
                      const Scope& scope) {
  ValidateUniqueName(endpoint.name, seen.endpoints, scope["name"]);
  if (scope.spec().network_mode() == NetworkSpec::Mode::kHost) {
    scope["hostPort"].Check(endpoint.host_port.has_value(),
                            "is required on the host network");
  } else {
    scope["containerPort"].Check(
        endpoint.container_port.has_value(),
        "is required on a container or bridge network");
  }
  scope["containerPort"].InRange(endpoint.container_port.value_or(1), 1,
                                 kMaxPort);
  const int host_port = endpoint.host_port.value_or(0);
  scope["hostPort"].InRange(host_port, 0, kMaxPort);
  for (const std::string& protocol : endpoint.protocols) {
    scope["protocol"].NotEmpty(protocol);
    scope["hostPort"].Check(
        host_port == 0 || seen.host_ports.emplace(host_port, protocol).second,
        "is used twice; host ports must be unique");
  }
  ValidateNetworkNames(endpoint.network_names, endpoint.host_port.has_value(),
                       scope["networkNames"]);
}

void ValidatePodCheck(const HealthCheckSpec& check,
                      const PodContainer& container, const Scope& scope) {
  ValidateCheckTiming(check, scope);
  scope["timeoutSeconds"].Check(check.timeout_seconds < check.interval_seconds,
                                "must be less than intervalSeconds");
  if (check.protocol == HealthCheckSpec::Protocol::kCommand) return;
  const Scope probe =
      scope[check.protocol == HealthCheckSpec::Protocol::kMesosTcp ? "tcp"
                                                                   : "http"];
  ValidateHttpPath(check.path, probe["path"]);
  probe["endpoint"].Check(
      std::ranges::count(container.endpoints, check.endpoint,
                         &PodEndpoint::name) > 0,
      absl::StrCat("'", check.endpoint,
                   "' is not an endpoint of this container"));
}

void ValidatePodContainer(const PodContainer& container, Seen& seen,
                          const Scope& scope) {
  ValidateUniqueName(container.name, seen.containers, scope["name"]);
  scope["name"].Check(
      scope.spec().id.size() + container.name.size() <= kMaxIdAndNameBytes,
      "must have at most 200 characters together with the pod's id");
  scope.Check(
      !container.shell.empty() || !container.argv.empty() || container.image,
      "must have an 'exec' or an 'image'");
  ValidateResources(container.resources, scope["resources"]);
  ValidateLimits(container.limits, container.resources,
                 scope["resourceLimits"]);
  scope["endpoints"].Each(container.endpoints,
                          [&](const PodEndpoint& endpoint, const Scope& item) {
                            ValidateEndpoint(endpoint, seen, item);
                          });
  if (container.image) ValidateImage(*container.image, "id", scope["image"]);
  ValidateEnv(container.env, scope["environment"]);
  if (container.health_check) {
    ValidatePodCheck(*container.health_check, container, scope["healthCheck"]);
  }
  if (container.check) {
    ValidatePodCheck(*container.check, container, scope["check"]);
    ValidateCheckScheme(*container.check, scope["check"]);
  }
  scope["volumeMounts"].Each(
      container.volume_mounts,
      [&](const VolumeMount& mount, const Scope& item) {
        item["name"].Check(
            seen.volumes.contains(mount.name),
            absl::StrCat("'", mount.name, "' is not one of the pod's volumes"));
        item["mountPath"].NotEmpty(mount.mount_path);
      });
  scope["artifacts"].Each(container.artifacts, ValidateArtifact);
  scope["lifecycle"]["killGracePeriodSeconds"].InRange(
      container.kill_grace_period_seconds.value_or(0), 0, kMaxSeconds);
  if (container.linux_info) {
    ValidateLinuxInfo(*container.linux_info, scope["linuxInfo"]);
  }
}

void ValidatePodVolume(const VolumeSpec& volume, Seen& seen,
                       const Scope& scope) {
  ValidateUniqueName(volume.name, seen.volumes, scope["name"]);
  if (volume.kind == VolumeSpec::Kind::kHost) {
    scope["host"].NotEmpty(volume.host_path);
  } else if (volume.kind == VolumeSpec::Kind::kSecret) {
    ValidateSecretName(volume.secret, scope["secret"]);
  } else if (volume.persistent) {
    ValidatePersistentVolume(*volume.persistent, scope["persistent"]);
  }
}

void ValidateScheduling(const Scope& scope) {
  const RunSpec& spec = scope.spec();
  const Scope backoff = scope["backoff"];
  backoff["backoff"].InRange(spec.backoff.seconds, 0, kMaxSeconds);
  backoff["backoffFactor"].InRange(spec.backoff.factor, 1, kMaxSeconds);
  backoff["maxLaunchDelay"].InRange(spec.backoff.max_launch_delay_seconds, 0,
                                    kMaxSeconds);
  scope["placement"]["constraints"].Each(spec.constraints, ValidateConstraint);
  ValidateAcceptedRoles(scope["placement"]["acceptedResourceRoles"]);
  ValidateUpgradeStrategy(scope["upgrade"]);
  ValidateUnreachableStrategy(scope["unreachableStrategy"]);
}

}  // namespace

void ValidatePod(const Pod& pod, const Scope& scope) {
  Seen seen;
  ValidateEnv(scope.spec().env, scope["environment"]);
  scope["volumes"].Each(pod.volumes,
                        [&](const VolumeSpec& volume, const Scope& item) {
                          ValidatePodVolume(volume, seen, item);
                        });
  const Scope containers = scope["containers"];
  if (containers.Check(
          !pod.containers.empty() && pod.containers.size() <= kMaxContainers,
          "must have 1 to 256 items")) {
    containers.Each(pod.containers,
                    [&](const PodContainer& container, const Scope& item) {
                      ValidatePodContainer(container, seen, item);
                    });
  }
  if (pod.linux_info) ValidateLinuxInfo(*pod.linux_info, scope["linuxInfo"]);
  ValidateScheduling(scope["scheduling"]);
}

}  // namespace quorate::marathon
