// Readers for the parts that app and pod definitions share. They check types
// and enum names; value ranges are left to validation.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_READ_PARTS_H_
#define QUORATE_CORE_DEFINITIONS_JSON_READ_PARTS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/json/field.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

Env ReadEnv(const Field& field);
std::map<std::string, std::string> ReadSecrets(const Field& field);
ResourceSpec ReadResources(const Field& field, ResourceSpec defaults);
ResourceLimits ReadLimits(const Field& field);
Artifact ReadArtifact(const Field& field);
NetworkSpec ReadNetwork(const Field& field);
PersistentVolume ReadPersistentVolume(const Field& field);
std::optional<LinuxSpec> ReadLinuxInfo(const Field& field);

// ["rack", "LIKE", "a.*"]
Constraint ReadConstraintArray(const Field& field);
// {"fieldName": "rack", "operator": "LIKE", "value": "a.*"}
Constraint ReadConstraintObject(const Field& field);

// Resolves each id against `base`, sorts, and drops duplicates.
std::vector<std::string> ReadDependencies(const Field& field,
                                          absl::string_view base);

// {"shell": "..."} or {"argv": [...]}.
void ReadCommand(const Field& field, std::string& shell,
                 std::vector<std::string>& argv);

// The timing fields of any kind of check.
void ReadCheckTiming(const Field& field, HealthCheckSpec& check);

// A check with exactly one of `http`, `tcp` and `exec`. It names a port by
// `endpoint` in a pod, and by `port` or `portIndex` in an app.
enum class CheckKind { kAppCheck, kPodCheck, kPodHealthCheck };
std::optional<HealthCheckSpec> ReadExecutorCheck(const Field& field,
                                                 CheckKind kind);

// Leaves `out` alone if the field is absent.
void ReadUnreachableStrategy(const Field& field, UnreachableStrategy& out);

// Sets the default strategies of a definition with persistent volumes.
void SetResidentDefaults(RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_READ_PARTS_H_
