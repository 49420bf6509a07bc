// Validates role names such as "*", "eng" and "eng/ci".

#ifndef QUORATE_CORE_RESOURCES_ROLES_H_
#define QUORATE_CORE_RESOURCES_ROLES_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate {

// The role of unreserved resources.
inline constexpr absl::string_view kDefaultRole = "*";

// A role, with its slashes replaced, names a directory of persistent volumes,
// so it must fit in a file name.
inline constexpr size_t kMaxRoleBytes = 255;

// InvalidArgument with a message like "Role '/bad' cannot start with a slash".
absl::Status ValidateRole(absl::string_view role);

}  // namespace quorate

#endif  // QUORATE_CORE_RESOURCES_ROLES_H_
