// Files that hold secrets. Errors name the file.

#ifndef QUORATE_PROD_SECURITY_SECRET_FILES_H_
#define QUORATE_PROD_SECURITY_SECRET_FILES_H_

#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/auth/secret.h"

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
// Checks that the file can be appended to. A new one is for its owner only.
absl::Status CreateIfMissing(const std::string& path);

// A key for HMAC: the file's bytes, at least 16 of them.
absl::StatusOr<std::string> ReadKey(const std::string& path);
absl::StatusOr<std::string> ReadOrCreateKey(const std::string& path);

// The credential of a command-line client: from the file `flag`, or else from
// the file that MESOS_CREDENTIAL names. Nothing if neither is set.
absl::StatusOr<std::optional<auth::Credential>> ClientCredential(
    const std::optional<std::string>& flag);
// The same as the value of an Authorization header, or an empty string.
absl::StatusOr<std::string> ClientAuthorization(
    const std::optional<std::string>& flag);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_SECURITY_SECRET_FILES_H_
