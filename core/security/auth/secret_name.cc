#include "core/security/auth/secret_name.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::auth {

bool IsSecretScope(absl::string_view scope) {
  const auto is_allowed = [](char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
  };
  for (absl::string_view part : absl::StrSplit(scope, '/')) {
    if (part.empty() || part == "." || part == ".." ||
        !std::ranges::all_of(part, is_allowed)) {
      return false;
    }
  }
  return true;
}

absl::Status CheckSecretName(absl::string_view name) {
  if (name.size() <= kMaxSecretNameBytes && absl::StrContains(name, '/') &&
      IsSecretScope(name)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "the name of a stored secret is SCOPE/NAME, such as shop/db-password, "
      "with at most ",
      kMaxSecretNameBytes, " letters, digits, '.', '_', '-' and '/'"));
}

absl::string_view ScopeOfSecret(absl::string_view name) {
  return name.substr(0, name.rfind('/'));
}

bool ScopeIncludes(absl::string_view outer, absl::string_view inner) {
  return absl::ConsumePrefix(&inner, outer) &&
         (inner.empty() || inner.front() == '/');
}

}  // namespace quorate::auth
