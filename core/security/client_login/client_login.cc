#include "core/security/client_login/client_login.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/security/auth/access_token.h"
#include "core/security/auth/credentials.h"
#include "io/status_macros.h"

namespace quorate::auth {
namespace {

absl::StatusOr<std::optional<crypto::Credential>> ReadClientFile(
    LoginSources& sources,
    absl::StatusOr<crypto::Credential> (*parse)(absl::string_view)) {
  const std::string given =
      sources.flag.value_or(sources.variables["MESOS_CREDENTIAL"]);
  if (given.empty()) return std::nullopt;
  absl::StatusOr<std::string> text = given;
  if (!given.starts_with('{'))
    text = sources.read(std::string(absl::StripPrefix(given, "file://")));
  absl::StatusOr<crypto::Credential> credential =
      text.ok() ? parse(*text) : text.status();
  if (credential.ok()) return *std::move(credential);
  return absl::InvalidArgumentError(
      absl::StrCat(sources.flag ? "--credential" : "MESOS_CREDENTIAL", ": ",
                   credential.status().message()));
}

}  // namespace

absl::StatusOr<std::optional<crypto::Credential>> ClientCredential(
    LoginSources sources) {
  return ReadClientFile(sources, ParseCredential);
}

absl::StatusOr<std::string> ClientAuthorization(LoginSources sources) {
  const absl::string_view token =
      sources.flag
          ? ""
          : absl::StripAsciiWhitespace(sources.variables["MESOS_TOKEN"]);
  if (IsAccessToken(token)) return absl::StrCat("Bearer ", token);
  if (!token.empty()) {
    return absl::InvalidArgumentError(
        "MESOS_TOKEN is not what `mesos security token create` prints; name a "
        "file with a token in MESOS_CREDENTIAL instead");
  }
  ASSIGN_OR_RETURN(const auto login, ReadClientFile(sources, ParseLogin));
  return login ? LoginAuthorization(*login) : "";
}

}  // namespace quorate::auth
