#include "core/hosts/join_token.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/crypto/secret.h"

namespace quorate::hosts {
namespace {

constexpr char kTokenPrefix[] = "qjt1";
constexpr size_t kHashDigits = 64;
constexpr size_t kIdDigits = 12;
constexpr size_t kSecretDigits = 32;

bool IsHex(absl::string_view text, size_t digits) {
  return text.size() == digits &&
         std::ranges::all_of(text, absl::ascii_isxdigit);
}

}  // namespace

const char* RoleName(Role role) {
  return role == Role::kMaster ? "master" : "agent";
}

absl::StatusOr<Role> ParseRole(absl::string_view name) {
  if (name == "agent") return Role::kAgent;
  if (name == "master") return Role::kMaster;
  return absl::InvalidArgumentError("the role must be 'agent' or 'master'");
}

std::string JoinToken::ToString() const {
  return absl::StrCat(kTokenPrefix, "-", RoleName(role), "-", authority_hash,
                      "-", secret, "@", EndpointsText(masters));
}

absl::StatusOr<JoinToken> ParseJoinToken(absl::string_view text) {
  const std::pair<absl::string_view, absl::string_view> halves =
      absl::StrSplit(absl::StripAsciiWhitespace(text), absl::MaxSplits('@', 1));
  const std::vector<std::string> parts = absl::StrSplit(halves.first, '-');
  const auto masters = ParseEndpoints(halves.second);
  if (parts.size() != 4 || parts[0] != kTokenPrefix ||
      !ParseRole(parts[1]).ok() || !IsHex(parts[2], kHashDigits) ||
      !IsHex(parts[3], kSecretDigits) || !masters.ok()) {
    return absl::InvalidArgumentError(
        "this is not a whole join token; copy the line that `mesos hosts token "
        "agent` or `mesos hosts token master` prints");
  }
  return JoinToken{*ParseRole(parts[1]), parts[2], parts[3], *masters};
}

std::string JoinTokenId(absl::string_view secret) {
  return HexHash(secret).substr(0, kIdDigits);
}

std::string HexHash(absl::string_view text) {
  return absl::BytesToHexString(crypto::Sha256(text));
}

std::string NewHexSecret(io::Random& random) {
  std::string bytes(kSecretDigits / 2, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.Next());
  return absl::BytesToHexString(bytes);
}

}  // namespace quorate::hosts
