// The edits of POST, PUT and PATCH on /v2/apps and /v2/pods.

#ifndef QUORATE_CORE_DEFINITIONS_REQUESTS_SPEC_EDITS_H_
#define QUORATE_CORE_DEFINITIONS_REQUESTS_SPEC_EDITS_H_

#include <string>

#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "core/definitions/requests/context.h"

namespace quorate::marathon {

// If `as_sent` is not null, it receives the normalized app before its service
// ports are assigned.
absl::StatusOr<Change> CreateApp(const EditContext& context,
                                 const json::Value& body,
                                 RunSpec* as_sent = nullptr);

enum class UpdateMode {
  kPatch,    // Changes the given fields. NotFound for an unknown app.
  kMerge,    // Like kPatch, but creates an unknown app.
  kReplace,  // Absent fields return to their defaults. Creates an unknown app.
};

// `id` overrides the id in the body. In kPatch and kMerge, a body that holds
// only `version` restores that version of an existing app.
absl::StatusOr<Change> UpdateApp(const EditContext& context,
                                 const std::string& id, const json::Value& body,
                                 UpdateMode mode);

// Applies an array of updates, each with its id, as one change.
absl::StatusOr<Change> UpdateApps(const EditContext& context,
                                  const json::Value& body, UpdateMode mode);

absl::StatusOr<Change> CreatePod(const EditContext& context,
                                 const json::Value& body);

// Replaces or creates a pod. InvalidArgument without problems if the body has
// another id.
absl::StatusOr<Change> UpdatePod(const EditContext& context,
                                 const std::string& id,
                                 const json::Value& body);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_REQUESTS_SPEC_EDITS_H_
