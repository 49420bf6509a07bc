// The definition of an app or a pod, in normalized form: the id is canonical,
// defaults are filled in, and deprecated fields are converted.
//
// Stored definitions are immutable and shared through RunSpecPtr.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_RUN_SPEC_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_RUN_SPEC_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/definitions/spec/parts.h"
#include "core/definitions/spec/version.h"

namespace quorate::marathon {

struct AppContainer {
  enum class Type { kDocker, kMesos };
  Type type = Type::kDocker;
  std::optional<ImageSpec> image;  // Always present for kDocker.
  bool privileged = false;
  std::vector<std::pair<std::string, std::string>> parameters;
  std::vector<PortMapping> port_mappings;  // Empty on the host network.
  std::vector<VolumeSpec> volumes;
  std::optional<LinuxSpec> linux_info;
  bool operator==(const AppContainer&) const = default;
};

// The fields that only apps have.
struct App {
  std::string cmd;
  std::vector<std::string> args;
  std::string executor;  // Empty or "//cmd" for the command executor.
  ResourceSpec resources;
  ResourceLimits limits;
  std::vector<Artifact> fetch;
  std::vector<PortDefinition> port_definitions;  // Host network only.
  bool require_ports = false;
  // Always present on a bridge or container network.
  std::optional<AppContainer> container;
  std::vector<HealthCheckSpec> health_checks;
  std::optional<HealthCheckSpec> check;
  std::vector<ReadinessCheckSpec> readiness_checks;  // At most one.
  std::optional<int> kill_grace_period_seconds;
  std::optional<bool> tty;
  bool operator==(const App&) const = default;
};

struct PodContainer {
  std::string name;
  // At most one of the two is set. With neither, the image's entry point runs.
  std::string shell;
  std::vector<std::string> argv;
  std::optional<bool> override_entrypoint;
  ResourceSpec resources;
  ResourceLimits limits;
  std::vector<PodEndpoint> endpoints;
  std::optional<ImageSpec> image;
  Env env;
  std::string user;
  std::optional<HealthCheckSpec> health_check;
  std::optional<HealthCheckSpec> check;
  std::vector<VolumeMount> volume_mounts;
  std::vector<Artifact> artifacts;
  Labels labels;
  std::optional<double> kill_grace_period_seconds;
  std::optional<bool> tty;
  std::optional<LinuxSpec> linux_info;
  bool operator==(const PodContainer&) const = default;
};

// The fields that only pods have.
struct Pod {
  std::vector<PodContainer> containers;  // At least one.
  std::vector<VolumeSpec> volumes;
  std::optional<LinuxSpec> linux_info;
  std::optional<bool> legacy_shared_cgroups;
  bool operator==(const Pod&) const = default;
};

inline constexpr ResourceSpec kDefaultExecutorResources = {
    .cpus = 0.1, .mem = 32, .disk = 10};

// Identifies the definitions that can share their instances. It is the version
// of the change or restart that first required those instances. A rollback
// brings a configuration back with its id; Change::restored says that it did.
using ConfigId = Version;

struct RunSpec {
  std::string id;
  int instances = 1;
  std::string role = "*";
  std::string user;
  Env env;
  Labels labels;
  // Maps each secret's name to its source.
  std::map<std::string, std::string> secrets;
  std::vector<Constraint> constraints;
  // Empty means --default_accepted_resource_roles.
  std::vector<std::string> accepted_resource_roles;
  // One host network, one bridge network, or one or more container networks.
  std::vector<NetworkSpec> networks = {NetworkSpec{}};
  // Canonical ids of apps, pods or groups, which need not exist. Apps only.
  std::vector<std::string> dependencies;
  std::optional<ResourceSpec> executor_resources;  // Always present for pods.
  UpgradeStrategy upgrade;
  BackoffStrategy backoff;
  UnreachableStrategy unreachable;
  KillSelection kill_selection = KillSelection::kYoungestFirst;
  std::variant<App, Pod> body;

  Version version;
  Version last_scaling_at;
  // An instance is up to date if its definition has the same configuration as
  // the current one. Marathon's API shows it as `lastConfigChangeAt`.
  ConfigId config;
  // The latest time in `contested_claims`, or the epoch. In the records of
  // earlier releases, which lack that map, this time applies to all claims.
  Version claims_since;
  // For each port, route or DNS name that another definition had first, the
  // change that asked for it. The earlier time wins such a conflict.
  std::map<std::string, Version> contested_claims;

  // Exactly one of the two is not null.
  const App* app() const { return std::get_if<App>(&body); }
  const Pod* pod() const { return std::get_if<Pod>(&body); }

  NetworkSpec::Mode network_mode() const { return networks.front().mode; }
  bool operator==(const RunSpec&) const = default;
};

using RunSpecPtr = std::shared_ptr<const RunSpec>;

// True if the two differ in more than `instances` and the versions.
bool ConfigDiffers(const RunSpec& a, const RunSpec& b);

// The volumes of an app's container or of a pod.
const std::vector<VolumeSpec>& VolumesOf(const RunSpec& spec);

// The CPUs and the memory that one instance takes from its agent, including a
// pod's executor.
ResourceSpec InstanceResources(const RunSpec& spec);

bool HasPersistentVolumes(const RunSpec& spec);
bool HasHealthChecks(const RunSpec& spec);

// One for each port definition or port mapping, in order. Pods have none.
std::vector<int> ServicePorts(const RunSpec& spec);

// The names of the same ports. A port without a name has an empty one.
std::vector<std::string> PortNames(const RunSpec& spec);

// Explains why no instance of `spec` can be launched although the definition
// is valid. Empty if instances can be launched.
std::string LaunchObstacle(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_RUN_SPEC_H_
