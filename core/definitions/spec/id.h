// Ids of apps, pods and groups. A canonical id is an absolute path without a
// trailing slash, such as "/shop/db". The root group is "/".

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_ID_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_ID_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::marathon {

inline constexpr char kRootId[] = "/";

// A task id adds about 60 bytes to the id, and must be a valid file name.
inline constexpr size_t kMaxIdBytes = 180;
inline constexpr size_t kMaxIdSegments = 24;

// Resolves `id` against the canonical id `base` unless it starts with a slash.
// Drops empty and "." segments and applies "..". Does not validate.
std::string ResolveId(absl::string_view id, absl::string_view base = kRootId);

// True for lower-case letters and digits, with dashes allowed between them.
bool IsDnsLabel(absl::string_view text);

// InvalidArgument unless the canonical `id` is within the limits and each
// segment consists of lower-case DNS labels joined by dots.
absl::Status ValidateId(absl::string_view id);

// "/a" for "/a/b"; "/" for "/a" and for "/".
absl::string_view ParentId(absl::string_view id);

// True if `id` is `group` or lies below it.
bool IsWithin(absl::string_view id, absl::string_view group);

// "/a" for "/a/b/c". Empty for "/a" and "/", which are in no top-level group.
absl::string_view TopLevelGroup(absl::string_view id);

// "shop_db" for "/shop/db": the prefix of task ids.
std::string UnderscoredId(absl::string_view id);

// "db.shop" for "/shop/db": the Mesos task name and the discovery name.
std::string ReversedId(absl::string_view id);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_ID_H_
