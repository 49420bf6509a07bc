// Access tokens, with which scripts log in: "Authorization: Bearer qtk_...".
//
// A token is 256 random bits. The registry has its hash, and each server checks
// requests against its own copy of the hashes. A copy is valid for kTokenLease
// after the leading master last confirmed it, which bounds the time for which a
// server that is cut off can accept a revoked token.

#ifndef QUORATE_CORE_SECURITY_AUTH_ACCESS_TOKEN_H_
#define QUORATE_CORE_SECURITY_AUTH_ACCESS_TOKEN_H_

#include <chrono>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "io/clock.h"
#include "io/random.h"

namespace quorate::auth {

inline constexpr io::Duration kTokenLease = std::chrono::seconds(60);
inline constexpr io::Duration kTokenRenewal = std::chrono::seconds(10);

// A session of the web UI is a token, which a POST to this path creates. It is
// no cookie, since a browser would also send that to the apps on other ports of
// a master's host, and along with the requests of their pages.
inline constexpr char kSessionPath[] = "/ui/session";
inline constexpr char kSessionDescription[] = "web session";

// `random` is Environment::random() itself, since a stream that is split from
// it is predictable.
std::string NewAccessToken(io::Random& random);
bool IsAccessToken(absl::string_view text);
// The public name of the token with this SHA-256.
std::string TokenIdOf(absl::string_view hash);

// The request's bearer token, if it begins like an access token.
std::optional<std::string> AccessTokenOf(const http::Request& request);

// What a server knows about a token.
struct TokenGrant {
  std::string hash;
  std::string principal;
  io::WallTime expires;
};

// A server's copy of the tokens.
class TokenSource {
 public:
  virtual ~TokenSource() = default;
  // Nothing for an unknown id. Unavailable if the lease has run out.
  virtual absl::StatusOr<std::optional<TokenGrant>> Find(
      const std::string& id) const = 0;
};

// Returns the token's principal. Fails with Unauthenticated, or as Find does.
absl::StatusOr<std::string> VerifyAccessToken(const TokenSource& source,
                                              absl::string_view token,
                                              io::WallTime now);

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_ACCESS_TOKEN_H_
