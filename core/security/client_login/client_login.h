// Finds the login of a command-line client.

#ifndef QUORATE_CORE_SECURITY_CLIENT_LOGIN_CLIENT_LOGIN_H_
#define QUORATE_CORE_SECURITY_CLIENT_LOGIN_CLIENT_LOGIN_H_

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/crypto/secret.h"

namespace quorate::auth {

struct LoginSources {
  std::optional<std::string> flag;  // --credential.
  std::map<std::string, std::string> variables;
  std::function<absl::StatusOr<std::string>(const std::string& path)> read;
};

// From the file that the flag names, or else MESOS_CREDENTIAL. Nothing if
// neither is set.
absl::StatusOr<std::optional<crypto::Credential>> ClientCredential(
    LoginSources sources);

// The same as the value of an Authorization header, or an empty string. The
// file may hold a token, and MESOS_TOKEN takes precedence over
// MESOS_CREDENTIAL.
absl::StatusOr<std::string> ClientAuthorization(LoginSources sources);

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_CLIENT_LOGIN_CLIENT_LOGIN_H_
