// Writes definitions in the API's JSON form. The output is a valid request
// that reads back as the same definition.
//
// Strict clients reject unknown keys, so newer fields appear only when set.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_WRITE_H_
#define QUORATE_CORE_DEFINITIONS_JSON_WRITE_H_

#include <string>
#include <vector>

#include "core/definitions/json/object.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

// Writes all members of an app or a pod except `versionInfo`.
void WriteSpec(const RunSpec& spec, ObjectWriter& out);

// Writes the member `versionInfo`.
void WriteVersionInfo(const RunSpec& spec, ObjectWriter& out);

// Writes the members of an entry of an app's `healthChecks`.
void WriteAppHealthCheck(const HealthCheckSpec& check, ObjectWriter& out);

// As an app's `constraints` are written.
std::vector<std::vector<absl::string_view>> ConstraintArrays(
    const std::vector<Constraint>& constraints);

// The object that WriteSpec fills.
std::string SpecToJson(const RunSpec& spec);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_WRITE_H_
