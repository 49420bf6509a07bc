// Executor tokens: JSON Web Tokens (HS256) with the claims of Mesos.
//
// The agent puts a token into each executor's environment. The executor sends
// it back as "Authorization: Bearer TOKEN". A token has no expiry time, because
// the agent accepts it only for calls about the container that it names.

#ifndef QUORATE_CORE_SECURITY_AUTH_TOKEN_H_
#define QUORATE_CORE_SECURITY_AUTH_TOKEN_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::auth {

struct Config;

inline constexpr char kExecutorTokenVariable[] =
    "MESOS_EXECUTOR_AUTHENTICATION_TOKEN";

struct ExecutorClaims {
  std::string framework_id;
  std::string executor_id;
  std::string container_id;

  friend bool operator==(const ExecutorClaims&,
                         const ExecutorClaims&) = default;
};

std::string SignToken(absl::string_view key, const ExecutorClaims& claims);

// Unauthenticated, with the reason, unless SignToken made `token` with `key`.
absl::StatusOr<ExecutorClaims> VerifyToken(absl::string_view key,
                                           absl::string_view token);

// The value of kExecutorTokenVariable. Nothing if `config` is null or has no
// key for tokens.
std::optional<std::string> ExecutorToken(const Config* config,
                                         const ExecutorClaims& claims);

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_TOKEN_H_
