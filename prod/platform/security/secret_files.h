// Files that hold secrets. Errors name the file.

#ifndef QUORATE_PROD_PLATFORM_SECURITY_SECRET_FILES_H_
#define QUORATE_PROD_PLATFORM_SECURITY_SECRET_FILES_H_

#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/crypto/secret.h"

namespace quorate::prod {

// From OpenSSL's generator.
std::string RandomBytes(size_t size);
// 192 random bits as hexadecimal digits.
std::string NewSecret();

absl::StatusOr<std::string> ReadSecretFile(const std::string& path);

// Never replaces a file: AlreadyExists if there is one. The file appears whole
// or not at all, and has `mode` whatever the umask is.
absl::Status CreateFile(const std::string& path, absl::string_view content,
                        mode_t mode = 0600);
// Replaces the file atomically and durably, and keeps its owner and mode. One
// that was missing gets `mode`. `path` is absolute.
absl::Status ReplaceFileOrCreate(const std::string& path,
                                 absl::string_view content, mode_t mode);
// Checks that the file can be appended to. A new one is for its owner only.
absl::Status CreateIfMissing(const std::string& path);

// A key for HMAC: the file's bytes, at least 16 of them.
absl::StatusOr<std::string> ReadKey(const std::string& path);
absl::StatusOr<std::string> ReadOrCreateKey(const std::string& path);

// Creates the directory for AgentOptions::held_secrets_dir below `runtime_dir`
// and returns its path. Returns an empty string if `runtime_dir` is not in
// memory.
absl::StatusOr<std::string> MakeHeldSecretsDir(const std::string& runtime_dir);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_SECURITY_SECRET_FILES_H_
