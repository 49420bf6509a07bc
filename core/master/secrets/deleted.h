// A deleted secret stays in the registry for a time, under a name that no task
// can refer to. Masters of earlier releases therefore replicate it, but never
// deliver it. Its `updated` and `updater` describe the deletion.

#ifndef QUORATE_CORE_MASTER_SECRETS_DELETED_H_
#define QUORATE_CORE_MASTER_SECRETS_DELETED_H_

#include <chrono>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace quorate::master {

inline constexpr std::chrono::hours kSecretRetention{7 * 24};
inline constexpr char kDeletedSuffix[] = " (deleted)";

inline bool IsDeletedSecret(absl::string_view stored_name) {
  return absl::EndsWith(stored_name, kDeletedSuffix);
}

inline std::string NameBeforeDeletion(absl::string_view stored_name) {
  return std::string(absl::StripSuffix(stored_name, kDeletedSuffix));
}

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SECRETS_DELETED_H_
