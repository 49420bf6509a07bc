// The fields in which two definitions differ, in terms of the API's JSON.

#ifndef QUORATE_CORE_DEFINITIONS_JSON_DIFF_H_
#define QUORATE_CORE_DEFINITIONS_JSON_DIFF_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/definitions/spec/run_spec.h"

namespace quorate::marathon {

struct FieldChange {
  std::string path;  // "/container/portMappings(0)/containerPort"
  // JSON texts. Empty if the field is absent on that side.
  std::string before;
  std::string after;
  // If the two are digests of an upload, its path in the container.
  std::string file;
  bool operator==(const FieldChange&) const = default;
};

// True if the field holds variables of an app, a pod or a job. Their values may
// be passwords, so commands print only the path.
bool HoldsVariables(absl::string_view path);

// Ignores the version. An array whose length differs counts as one field.
std::vector<FieldChange> ChangedFields(const RunSpec& before,
                                       const RunSpec& after);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_JSON_DIFF_H_
