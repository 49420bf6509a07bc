// The file with the keys of the stored secrets. Each line is a key of 64
// hexadecimal digits, a comment that begins with '#', or empty.

#ifndef QUORATE_CORE_SECURITY_AUTH_KEY_FILE_H_
#define QUORATE_CORE_SECURITY_AUTH_KEY_FILE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::auth {

inline constexpr size_t kMaxKeys = 16;

// Returns at least one key, as raw bytes. An error never quotes a line.
absl::StatusOr<std::vector<std::string>> ParseKeyFile(absl::string_view bytes);

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_KEY_FILE_H_
