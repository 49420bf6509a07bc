// Rules for the parts that apps and pods share. Each function takes the scope
// of the part itself.

#ifndef QUORATE_CORE_DEFINITIONS_VALIDATION_PARTS_H_
#define QUORATE_CORE_DEFINITIONS_VALIDATION_PARTS_H_

#include <set>
#include <string>
#include <vector>

#include "core/definitions/spec/run_spec.h"
#include "core/definitions/validation/scope.h"

namespace quorate::marathon {

inline constexpr int kMaxPort = 65535;
inline constexpr size_t kMaxNetworks = 64;
// About three years: any sum of a few such durations fits io::Duration.
inline constexpr int kMaxSeconds = 100'000'000;

void ValidateResources(const ResourceSpec& resources, const Scope& scope);
void ValidateLimits(const ResourceLimits& limits, const ResourceSpec& requests,
                    const Scope& scope);
void ValidateEnv(const Env& env, const Scope& scope);
void ValidateSecretName(const std::string& name, const Scope& scope);
void ValidateConstraint(const Constraint& constraint, const Scope& scope);
void ValidateArtifact(const Artifact& artifact, const Scope& scope);
void ValidateImage(const ImageSpec& image, absl::string_view name_key,
                   const Scope& scope);
void ValidateLinuxInfo(const LinuxSpec& info, const Scope& scope);
void ValidatePersistentVolume(const PersistentVolume& volume,
                              const Scope& scope);
void ValidateHttpPath(const std::string& path, const Scope& scope);
void ValidateCheckTiming(const HealthCheckSpec& check, const Scope& scope);
// For a `check`, as opposed to a health check: Mesos probes it without TLS.
void ValidateCheckScheme(const HealthCheckSpec& check, const Scope& scope);

// A DNS label that is not in `seen` yet. Adds it to `seen`.
void ValidateUniqueName(const std::string& name, std::set<std::string>& seen,
                        const Scope& scope);

// The `networkNames` of a port, which `is_published` if it has a host port.
void ValidateNetworkNames(const std::vector<std::string>& names,
                          bool is_published, const Scope& scope);

void ValidateAcceptedRoles(const Scope& scope);
void ValidateUpgradeStrategy(const Scope& scope);
void ValidateUnreachableStrategy(const Scope& scope);

// The rules for the fields of one kind of definition.
void ValidateApp(const App& app, const Scope& scope);
void ValidatePod(const Pod& pod, const Scope& scope);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_VALIDATION_PARTS_H_
