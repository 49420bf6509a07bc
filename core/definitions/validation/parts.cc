#include "core/definitions/validation/parts.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/names.h"
#include "core/definitions/spec/policy.h"

namespace quorate::marathon {
namespace {

constexpr double kMinCpus = 0.001;
constexpr double kMaxCpus = 1e6;
constexpr double kMaxMib = 1e12;
constexpr size_t kMaxNameBytes = 63;

void ValidatePattern(const std::string& pattern, const Scope& scope) {
  const absl::Status status = scope.patterns().Admit(pattern);
  scope.Check(status.ok(), status.message());
}

bool IsPositiveInteger(const std::string& text) {
  int value = 0;
  return std::ranges::all_of(text, absl::ascii_isdigit) &&
         absl::SimpleAtoi(text, &value) && value > 0;
}

void ValidateLimit(std::optional<double> limit, double request, double max,
                   const Scope& scope) {
  if (limit && !std::isinf(*limit)) scope.InRange(*limit, request, max);
}

}  // namespace

void ValidateResources(const ResourceSpec& resources, const Scope& scope) {
  scope["cpus"].InRange(resources.cpus, kMinCpus, kMaxCpus);
  scope["mem"].InRange(resources.mem, 0, kMaxMib);
  scope["disk"].InRange(resources.disk, 0, kMaxMib);
  scope["gpus"].InRange(resources.gpus, 0, kMaxCpus);
  if (resources.gpus > 0) scope["gpus"].NeedsFeature("gpu_resources");
}

void ValidateLimits(const ResourceLimits& limits, const ResourceSpec& requests,
                    const Scope& scope) {
  ValidateLimit(limits.cpus, requests.cpus, kMaxCpus, scope["cpus"]);
  ValidateLimit(limits.mem, requests.mem, kMaxMib, scope["mem"]);
}

void ValidateEnv(const Env& env, const Scope& scope) {
  for (const auto& [name, value] : env) {
    scope[name].Check(!name.empty() && !absl::StrContains(name, '=') &&
                          !absl::StrContains(name, '\0'),
                      "must have a non-empty name without '=' or NUL");
    if (value.is_secret) ValidateSecretName(value.text, scope[name]["secret"]);
  }
}

void ValidateSecretName(const std::string& name, const Scope& scope) {
  scope.NeedsFeature("secrets");
  scope.Check(!name.empty() && scope.spec().secrets.contains(name),
              absl::StrCat("'", name, "' is not defined in 'secrets'"));
}

void ValidateConstraint(const Constraint& constraint, const Scope& scope) {
  using Op = Constraint::Op;
  scope.Check(!constraint.field.empty(), "must name a field");
  const absl::string_view op = NameOf(constraint.op, kConstraintOpNames);
  const std::string value = constraint.value.value_or("");
  switch (constraint.op) {
    case Op::kUnique:
      scope.Check(value.empty(), "UNIQUE takes no value");
      break;
    case Op::kCluster:
      break;
    case Op::kGroupBy:
    case Op::kMaxPer:
      scope.Check((constraint.op == Op::kGroupBy && !constraint.value) ||
                      IsPositiveInteger(value),
                  absl::StrCat(op, " takes a positive whole number"));
      break;
    case Op::kLike:
    case Op::kUnlike:
    case Op::kIs:
      scope.Check(!value.empty(), absl::StrCat(op, " needs a value"));
      if (constraint.op != Op::kIs) ValidatePattern(value, scope);
      break;
  }
}

void ValidateArtifact(const Artifact& artifact, const Scope& scope) {
  scope["uri"].NotEmpty(artifact.uri);
  const std::vector<absl::string_view> segments =
      absl::StrSplit(artifact.dest_path, '/');
  scope["destPath"].Check(!absl::StartsWith(artifact.dest_path, "/") &&
                              std::ranges::count(segments, "..") == 0,
                          "must be a relative path inside the sandbox");
}

void ValidateImage(const ImageSpec& image, absl::string_view name_key,
                   const Scope& scope) {
  scope[name_key].NotEmpty(image.name);
  if (!image.pull_secret.empty()) {
    ValidateSecretName(image.pull_secret, scope["pullConfig"]["secret"]);
  }
}

void ValidateLinuxInfo(const LinuxSpec& info, const Scope& scope) {
  if (info.seccomp_unconfined) {
    scope["seccomp"].Check(
        *info.seccomp_unconfined == info.seccomp_profile.empty(),
        "must have either a profileName or unconfined: true");
  }
  if (info.shm_size) {
    const Scope size = scope["ipcInfo"]["shmSize"];
    size.Check(*info.shm_size >= 0, "must not be negative");
    size.Check(info.ipc_mode == "PRIVATE", "needs the mode PRIVATE");
  }
}

void ValidatePersistentVolume(const PersistentVolume& volume,
                              const Scope& scope) {
  const auto size = static_cast<double>(volume.size);
  scope["size"].InRange(size, 1, kMaxMib);
  if (volume.max_size) {
    scope["maxSize"].InRange(static_cast<double>(*volume.max_size), size,
                             kMaxMib);
    scope["maxSize"].Check(volume.type == "mount", "needs the type 'mount'");
  }
  scope["constraints"].Each(
      volume.constraints, [&](const Constraint& constraint, const Scope& item) {
        ValidateConstraint(constraint, item);
        item.Check(volume.type != "root", "needs the type 'path' or 'mount'");
        item.Check(constraint.field == "path" &&
                       (constraint.op == Constraint::Op::kLike ||
                        constraint.op == Constraint::Op::kUnlike),
                   "must be LIKE or UNLIKE on the field 'path'");
      });
}

void ValidateHttpPath(const std::string& path, const Scope& scope) {
  scope.Check(std::ranges::all_of(path, absl::ascii_isgraph),
              "must consist of printable ASCII characters without spaces; "
              "percent-encode the others");
}

void ValidateCheckTiming(const HealthCheckSpec& check, const Scope& scope) {
  scope["gracePeriodSeconds"].InRange(check.grace_period_seconds, 0,
                                      kMaxSeconds);
  scope["intervalSeconds"].InRange(check.interval_seconds, 1, kMaxSeconds);
  scope["timeoutSeconds"].InRange(check.timeout_seconds, 0, kMaxSeconds);
  scope["delaySeconds"].InRange(check.delay_seconds, 0, kMaxSeconds);
  scope["maxConsecutiveFailures"].Check(check.max_consecutive_failures >= 0,
                                        "must not be negative");
}

void ValidateCheckScheme(const HealthCheckSpec& check, const Scope& scope) {
  scope["http"]["scheme"].Check(
      check.protocol != HealthCheckSpec::Protocol::kMesosHttps,
      "must be HTTP; only health checks support HTTPS");
}

void ValidateUniqueName(const std::string& name, std::set<std::string>& seen,
                        const Scope& scope) {
  scope.Check(IsDnsLabel(name) && name.size() <= kMaxNameBytes,
              "must have 1 to 63 lower-case letters, digits and dashes, with "
              "no dash at either end");
  scope.Check(seen.insert(name).second,
              absl::StrCat("'", name, "' is used twice; names must be unique"));
}

void ValidateNetworkNames(const std::vector<std::string>& names,
                          bool is_published, const Scope& scope) {
  const std::vector<NetworkSpec>& networks = scope.spec().networks;
  if (networks.size() > kMaxNetworks) return;  // Reported at `networks`.
  scope.Each(names, [&](const std::string& name, const Scope& item) {
    item.Check(std::ranges::count(networks, name, &NetworkSpec::name) > 0,
               absl::StrCat("'", name, "' is not one of 'networks'"));
  });
  if (is_published && networks.size() > 1) {
    scope.Check(names.size() == 1,
                "must name exactly one network for a port with a hostPort");
  }
}

void ValidateAcceptedRoles(const Scope& scope) {
  const RunSpec& spec = scope.spec();
  scope.Check(!HasPersistentVolumes(spec) ||
                  spec.accepted_resource_roles.empty() ||
                  std::ranges::count(spec.accepted_resource_roles, "*") > 0,
              "must include '*' with persistent volumes, because only "
              "unreserved resources can be reserved for an instance");
  for (const std::string& role : spec.accepted_resource_roles) {
    scope.Check(role == "*" || role == spec.role,
                absl::StrCat("may hold only '*' and the definition's own role "
                             "'",
                             spec.role, "', not '", role,
                             "'; remove it or set --mesos_role"));
  }
}

void ValidateUpgradeStrategy(const Scope& scope) {
  const UpgradeStrategy& upgrade = scope.spec().upgrade;
  const Scope minimum = scope["minimumHealthCapacity"];
  const Scope maximum = scope["maximumOverCapacity"];
  minimum.InRange(upgrade.minimum_health_capacity, 0, 1);
  maximum.InRange(upgrade.maximum_over_capacity, 0, 1);
  if (HasPersistentVolumes(scope.spec())) {
    maximum.Check(upgrade.maximum_over_capacity == 0,
                  "must be 0 with persistent volumes");
  }
  if (HasReplicaVolumes(scope.spec())) {
    maximum.Check(upgrade.maximum_over_capacity == 0,
                  "must be 0 with a volume for each replica");
  } else if (HasExclusiveVolume(scope.spec())) {
    constexpr char kError[] =
        "must be 0 with a named volume, unless that has the mode RO or "
        "\"shared\": true";
    minimum.Check(upgrade.minimum_health_capacity == 0, kError);
    maximum.Check(upgrade.maximum_over_capacity == 0, kError);
  }
  if (IsSingleInstance(scope.spec())) {
    const std::string error =
        absl::StrCat("must be 0 with the label ", kSingleInstanceLabel);
    minimum.Check(upgrade.minimum_health_capacity == 0, error);
    maximum.Check(upgrade.maximum_over_capacity == 0, error);
  }
}

void ValidateUnreachableStrategy(const Scope& scope) {
  // Users write very large values to mean "never".
  constexpr double kMaxUnreachableSeconds = 4.3e9;
  const UnreachableStrategy& strategy = scope.spec().unreachable;
  if (strategy.disabled) return;
  scope.Check(!HasPersistentVolumes(scope.spec()),
              "must be 'disabled' with persistent volumes");
  const auto inactive = static_cast<double>(strategy.inactive_after_seconds);
  scope["inactiveAfterSeconds"].InRange(inactive, 0, kMaxUnreachableSeconds);
  scope["expungeAfterSeconds"].InRange(
      static_cast<double>(strategy.expunge_after_seconds),
      std::max(inactive, 0.0), kMaxUnreachableSeconds);
}

}  // namespace quorate::marathon
