// The edits of POST, PUT, PATCH and DELETE on /v2/groups. `id` is the group in
// the URL. An id in the body may repeat it or name a group below it.

#ifndef QUORATE_CORE_DEFINITIONS_REQUESTS_GROUP_EDITS_H_
#define QUORATE_CORE_DEFINITIONS_REQUESTS_GROUP_EDITS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/base/json/value.h"
#include "core/definitions/requests/context.h"

namespace quorate::marathon {

// The group that a request with this URL and body addresses.
std::string TargetGroup(const std::string& id, const json::Value& body);

absl::StatusOr<Change> CreateGroup(const EditContext& context,
                                   const std::string& id,
                                   const json::Value& body);

// The body holds `scaleBy` alone, `version` alone, or a definition. Each of
// `apps`, `pods`, `groups` and `dependencies` that a definition has replaces
// the stored list, so members that it does not list are removed. A definition
// creates the group if it does not exist.
absl::StatusOr<Change> UpdateGroup(const EditContext& context,
                                   const std::string& id,
                                   const json::Value& body);

// Changes `enforceRole` only.
absl::StatusOr<Change> PatchGroup(const EditContext& context,
                                  const std::string& id,
                                  const json::Value& body);

absl::StatusOr<Change> DeleteGroup(const EditContext& context,
                                   const std::string& id);

absl::Status GroupNotFound(const std::string& id);
absl::Status GroupNotFound(const std::string& id, Version version);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_REQUESTS_GROUP_EDITS_H_
