// The name of a named volume is a path, such as "/shop/pg_data". The team that
// owns the group owns the volume.

#ifndef QUORATE_CORE_PROTOCOL_VOLUMES_NAME_H_
#define QUORATE_CORE_PROTOCOL_VOLUMES_NAME_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::volumes {

// In the definition of an app or a job: the `provider`, and its options.
inline constexpr char kProvider[] = "local";
inline constexpr char kNoCopy[] = "nocopy";
inline constexpr char kSubpath[] = "subpath";
// The driver in a task. Definitions may not name it, since they would then
// escape the check of rights.
inline constexpr char kDriver[] = "quorate.local";

// The errors are predicates, which follow the name of a field.
absl::Status ValidateName(absl::string_view name);
absl::Status ValidateOption(absl::string_view key, absl::string_view value);

bool IsCopyId(absl::string_view id);

// The directory of an agent that has one directory for each copy.
std::string CopiesDirectory(const std::string& work_dir);
// What tasks mount.
std::string DataDirectory(const std::string& work_dir, const std::string& copy);
bool IsDataDirectory(absl::string_view path);

}  // namespace quorate::volumes

#endif  // QUORATE_CORE_PROTOCOL_VOLUMES_NAME_H_
