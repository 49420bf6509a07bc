// The value of a deleted or replaced secret stays in the registry for a time,
// as "NAME VERSION (deleted)". No task can refer to such a name, so it is never
// delivered. Its `updated` and `updater` describe the deletion or the
// replacement.

#ifndef QUORATE_CORE_MASTER_SECRETS_DELETED_H_
#define QUORATE_CORE_MASTER_SECRETS_DELETED_H_

#include <chrono>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace quorate::master {

inline constexpr std::chrono::hours kSecretRetention{7 * 24};
inline constexpr char kDeletedSuffix[] = " (deleted)";

inline bool IsDeletedSecret(absl::string_view stored_name) {
  return absl::EndsWith(stored_name, kDeletedSuffix);
}

inline std::string NameBeforeDeletion(absl::string_view stored_name) {
  return std::string(stored_name.substr(0, stored_name.find(' ')));
}

inline std::string KeptName(absl::string_view name, int64_t version) {
  return absl::StrCat(name, " ", version, kDeletedSuffix);
}

// A later value of a name has a higher version.
inline int64_t VersionOfKept(absl::string_view stored_name) {
  stored_name = absl::StripSuffix(stored_name, kDeletedSuffix);
  int64_t version = 0;
  return absl::SimpleAtoi(stored_name.substr(stored_name.find(' ') + 1),
                          &version)
             ? version
             : 0;
}

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_DELETED_H_
