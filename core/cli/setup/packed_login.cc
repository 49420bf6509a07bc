#include "core/cli/setup/packed_login.h"

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/security/auth/access_token.h"

namespace quorate::cli {

constexpr char kPackedLoginPrefix[] = "qlg1";

std::string PackedLogin::ToString() const {
  return absl::StrCat(kPackedLoginPrefix, ".",
                      absl::WebSafeBase64Escape(authority), ".", token, "@",
                      addresses);
}

absl::StatusOr<PackedLogin> PackedLogin::Parse(absl::string_view text) {
  const std::pair<std::string, std::string> halves =
      absl::StrSplit(absl::StripAsciiWhitespace(text), absl::MaxSplits('@', 1));
  const std::vector<std::string> parts = absl::StrSplit(halves.first, '.');
  std::string authority;
  if (parts.size() != 3 || parts[0] != kPackedLoginPrefix ||
      !absl::WebSafeBase64Unescape(parts[1], &authority) ||
      !absl::StrContains(authority, "END CERTIFICATE") ||
      !auth::IsAccessToken(parts[2]) || halves.second.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat("MESOS_LOGIN is ", text.empty() ? "empty" : "damaged",
                     "; set it to the line that 'mesos login --print' prints"));
  }
  return PackedLogin{std::move(authority), parts[2], halves.second};
}

}  // namespace quorate::cli
