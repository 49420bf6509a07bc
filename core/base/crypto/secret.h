// Secrets, their hashed form, and the cryptography for both (OpenSSL).
//
// A hashed secret is a SCRAM-SHA-256 verifier (RFC 5802, RFC 7677). The same
// verifier checks a password from HTTP Basic authentication and a proof from
// the challenge-response on internal links.

#ifndef QUORATE_CORE_BASE_CRYPTO_SECRET_H_
#define QUORATE_CORE_BASE_CRYPTO_SECRET_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::crypto {

inline constexpr uint32_t kDefaultIterations = 4096;
// Keys are derived on the event loop, and this many iterations take 30 ms.
inline constexpr uint32_t kMaxIterations = 65536;

// What a client presents.
struct Credential {
  std::string principal;
  std::string secret;

  friend bool operator==(const Credential&, const Credential&) = default;
};

// What a server keeps. All strings are raw bytes.
struct Verifier {
  std::string salt;
  uint32_t iterations = kDefaultIterations;
  std::string stored_key;
  std::string server_key;
};

struct Keys {
  std::string client_key;
  std::string stored_key;  // Sha256(client_key)
  std::string server_key;
};

// Both return 32 raw bytes.
std::string Sha256(absl::string_view data);
std::string HmacSha256(absl::string_view key, absl::string_view data);

// The running time depends on the lengths only.
bool ConstantTimeEquals(absl::string_view a, absl::string_view b);

// Requires 1 <= iterations <= kMaxIterations.
Keys DeriveKeys(absl::string_view secret, absl::string_view salt,
                uint32_t iterations);
Verifier MakeVerifier(absl::string_view secret, absl::string_view salt,
                      uint32_t iterations = kDefaultIterations);
bool Verifies(const Verifier& verifier, absl::string_view secret);

// The text form of RFC 5803, which PostgreSQL also uses:
// "SCRAM-SHA-256$ITERATIONS:SALT$STORED_KEY:SERVER_KEY", in base64.
std::string VerifierText(const Verifier& verifier);
// InvalidArgument, without quoting the text.
absl::StatusOr<Verifier> ParseVerifier(absl::string_view text);

// The value of an Authorization header: "Basic dXNlcjpwYXNz".
std::string BasicAuthorization(const Credential& credential);
// Nothing for another scheme or a malformed value.
std::optional<Credential> ParseBasicAuthorization(absl::string_view header);

}  // namespace quorate::crypto

#endif  // QUORATE_CORE_BASE_CRYPTO_SECRET_H_
