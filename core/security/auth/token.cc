#include "core/security/auth/token.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/value.h"
#include "core/base/json/writer.h"
#include "core/security/auth/config.h"

namespace quorate::auth {
namespace {

// {"alg":"HS256","typ":"JWT"}. A token cannot choose another algorithm.
constexpr absl::string_view kHeader = "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9.";

std::string Signature(absl::string_view key, absl::string_view text) {
  return absl::WebSafeBase64Escape(crypto::HmacSha256(key, text));
}

}  // namespace

std::string SignToken(absl::string_view key, const ExecutorClaims& claims) {
  std::string payload;
  json::JsonWriter writer(&payload);
  writer.StartObject();
  writer.Key("cid").String(claims.container_id);
  writer.Key("eid").String(claims.executor_id);
  writer.Key("fid").String(claims.framework_id);
  writer.EndObject();
  const std::string text =
      absl::StrCat(kHeader, absl::WebSafeBase64Escape(payload));
  return absl::StrCat(text, ".", Signature(key, text));
}

absl::StatusOr<ExecutorClaims> VerifyToken(absl::string_view key,
                                           absl::string_view token) {
  const size_t dot = token.rfind('.');
  absl::string_view text = token.substr(0, dot);
  if (key.empty() || dot == token.npos ||
      !crypto::ConstantTimeEquals(token.substr(dot + 1),
                                  Signature(key, text))) {
    return absl::UnauthenticatedError("This agent did not sign the token");
  }
  std::string payload;
  if (absl::ConsumePrefix(&text, kHeader) &&
      absl::WebSafeBase64Unescape(text, &payload)) {
    const absl::StatusOr<json::Value> claims = json::Parse(payload);
    if (claims.ok() && !(*claims)["cid"].AsString().empty()) {
      return ExecutorClaims{std::string((*claims)["fid"].AsString()),
                            std::string((*claims)["eid"].AsString()),
                            std::string((*claims)["cid"].AsString())};
    }
  }
  return absl::UnauthenticatedError("The token is not an executor token");
}

std::optional<std::string> ExecutorToken(const Config* config,
                                         const ExecutorClaims& claims) {
  if (config == nullptr || config->token_key.empty()) return std::nullopt;
  return SignToken(config->token_key, claims);
}

}  // namespace quorate::auth
