#include "core/security/auth/access_token.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "io/status_macros.h"

namespace quorate::auth {
namespace {

// Lets scanners recognize a leaked token.
constexpr absl::string_view kAccessTokenPrefix = "qtk_";
constexpr size_t kAccessTokenDigits = 64;
constexpr size_t kTokenIdBytes = 8;

}  // namespace

std::string NewAccessToken(io::Random& random) {
  std::string token(kAccessTokenPrefix);
  for (size_t digits = 0; digits < kAccessTokenDigits; digits += 16) {
    absl::StrAppend(&token, absl::Hex(random.Next(), absl::kZeroPad16));
  }
  return token;
}

bool IsAccessToken(absl::string_view text) {
  return absl::ConsumePrefix(&text, kAccessTokenPrefix) &&
         text.size() == kAccessTokenDigits &&
         std::ranges::all_of(text, absl::ascii_isxdigit);
}

std::string TokenIdOf(absl::string_view hash) {
  return absl::BytesToHexString(hash.substr(0, kTokenIdBytes));
}

std::optional<std::string> AccessTokenOf(const http::Request& request) {
  constexpr absl::string_view kScheme = "Bearer ";
  const std::string header = request.headers.Get("Authorization").value_or("");
  if (!absl::StartsWithIgnoreCase(header, kScheme)) return std::nullopt;
  const absl::string_view token = absl::StripAsciiWhitespace(
      absl::string_view(header).substr(kScheme.size()));
  if (!absl::StartsWith(token, kAccessTokenPrefix)) return std::nullopt;
  return std::string(token);
}

absl::StatusOr<std::string> VerifyAccessToken(const TokenSource& source,
                                              absl::string_view token,
                                              io::WallTime now) {
  const std::string hash = crypto::Sha256(token);
  ASSIGN_OR_RETURN(const auto found, source.Find(TokenIdOf(hash)));
  const std::optional<TokenGrant>& grant = found;
  if (grant && crypto::ConstantTimeEquals(grant->hash, hash) &&
      now < grant->expires) {
    return grant->principal;
  }
  return absl::UnauthenticatedError(absl::StrCat(
      grant ? "The token has expired"
            : "The token is unknown, has been revoked or has expired",
      "; make another with `mesos security token create`"));
}

}  // namespace quorate::auth
