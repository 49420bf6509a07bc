#include "core/base/crypto/secret.h"

#include <glog/logging.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/password.h"

namespace quorate::crypto {
namespace {

constexpr size_t kDigestBytes = SHA256_DIGEST_LENGTH;
constexpr size_t kMaxSaltBytes = 64;
constexpr absl::string_view kVerifierPrefix = "SCRAM-SHA-256$";
constexpr absl::string_view kBasicPrefix = "Basic ";

const unsigned char* Bytes(absl::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.empty() ? ""
                                                             : text.data());
}

unsigned char* Bytes(std::string* text) {
  return reinterpret_cast<unsigned char*>(text->data());
}

// Fetched once: OpenSSL 3 otherwise looks the algorithm up at every call.
const EVP_MD* Digest() {
  static const EVP_MD* const digest =
      CHECK_NOTNULL(EVP_MD_fetch(nullptr, "SHA256", nullptr));
  return digest;
}

absl::StatusOr<Verifier> ParseHash(absl::string_view text,
                                   uint32_t max_iterations) {
  const bool prefixed = absl::ConsumePrefix(&text, kVerifierPrefix);
  const std::vector<absl::string_view> parts =
      absl::StrSplit(text, absl::ByAnyChar(":$"));
  Verifier verifier;
  if (!prefixed || parts.size() != 4 ||
      !absl::SimpleAtoi(parts[0], &verifier.iterations) ||
      !absl::Base64Unescape(parts[1], &verifier.salt) ||
      !absl::Base64Unescape(parts[2], &verifier.stored_key) ||
      !absl::Base64Unescape(parts[3], &verifier.server_key) ||
      verifier.salt.empty() || verifier.salt.size() > kMaxSaltBytes ||
      verifier.stored_key.size() != kDigestBytes ||
      verifier.server_key.size() != kDigestBytes) {
    return absl::InvalidArgumentError(
        "expected SCRAM-SHA-256$ITERATIONS:SALT$STORED_KEY:SERVER_KEY, as "
        "`mesos security hash` prints it");
  }
  if (verifier.iterations < kDefaultIterations ||
      verifier.iterations > max_iterations) {
    return absl::InvalidArgumentError(
        absl::StrCat("the number of iterations must be between ",
                     kDefaultIterations, " and ", max_iterations));
  }
  return verifier;
}

}  // namespace

std::string Sha256(absl::string_view data) {
  std::string digest(kDigestBytes, '\0');
  CHECK(EVP_Digest(Bytes(data), data.size(), Bytes(&digest), nullptr, Digest(),
                   nullptr));
  return digest;
}

std::string HmacSha256(absl::string_view key, absl::string_view data) {
  std::string digest(kDigestBytes, '\0');
  CHECK(HMAC(Digest(), Bytes(key), static_cast<int>(key.size()), Bytes(data),
             data.size(), Bytes(&digest), nullptr));
  return digest;
}

bool ConstantTimeEquals(absl::string_view a, absl::string_view b) {
  return a.size() == b.size() &&
         CRYPTO_memcmp(Bytes(a), Bytes(b), a.size()) == 0;
}

Keys DeriveKeys(absl::string_view secret, absl::string_view salt,
                uint32_t iterations) {
  CHECK(iterations >= 1 && iterations <= kPasswordIterations) << iterations;
  std::string salted(kDigestBytes, '\0');
  CHECK(PKCS5_PBKDF2_HMAC(
      secret.empty() ? "" : secret.data(), static_cast<int>(secret.size()),
      Bytes(salt), static_cast<int>(salt.size()), static_cast<int>(iterations),
      Digest(), kDigestBytes, Bytes(&salted)));
  Keys keys;
  keys.client_key = HmacSha256(salted, "Client Key");
  keys.stored_key = Sha256(keys.client_key);
  keys.server_key = HmacSha256(salted, "Server Key");
  return keys;
}

Verifier MakeVerifier(absl::string_view secret, absl::string_view salt,
                      uint32_t iterations) {
  Keys keys = DeriveKeys(secret, salt, iterations);
  return {std::string(salt), iterations, std::move(keys.stored_key),
          std::move(keys.server_key)};
}

bool Verifies(const Verifier& verifier, absl::string_view secret) {
  return ConstantTimeEquals(
      DeriveKeys(secret, verifier.salt, verifier.iterations).stored_key,
      verifier.stored_key);
}

std::string VerifierText(const Verifier& verifier) {
  return absl::StrCat(kVerifierPrefix, verifier.iterations, ":",
                      absl::Base64Escape(verifier.salt), "$",
                      absl::Base64Escape(verifier.stored_key), ":",
                      absl::Base64Escape(verifier.server_key));
}

absl::StatusOr<Verifier> ParseVerifier(absl::string_view text) {
  return ParseHash(text, kMaxIterations);
}

absl::StatusOr<Verifier> ParsePasswordHash(absl::string_view text) {
  return ParseHash(text, kPasswordIterations);
}

std::string BasicAuthorization(const Credential& credential) {
  return absl::StrCat(kBasicPrefix,
                      absl::Base64Escape(absl::StrCat(credential.principal, ":",
                                                      credential.secret)));
}

std::optional<Credential> ParseBasicAuthorization(absl::string_view header) {
  if (!absl::StartsWithIgnoreCase(header, kBasicPrefix)) return std::nullopt;
  header.remove_prefix(kBasicPrefix.size());
  std::string text;
  if (!absl::Base64Unescape(absl::StripAsciiWhitespace(header), &text)) {
    return std::nullopt;
  }
  const size_t colon = text.find(':');
  if (colon == std::string::npos) return std::nullopt;
  return Credential{text.substr(0, colon), text.substr(colon + 1)};
}

}  // namespace quorate::crypto
