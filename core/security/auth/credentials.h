// Files of principals and secrets, and checking a password against them.
//
//   {"credentials": [{"principal": "ops", "secret": "in clear"},
//                    {"principal": "web", "secret_hash": "SCRAM-SHA-256$..."}]}
//
// A file may also hold one such entry alone, or lines of "PRINCIPAL SECRET" or
// "PRINCIPAL:SECRET". A principal may have several entries, so that its secret
// can be replaced without an outage.

#ifndef QUORATE_CORE_SECURITY_AUTH_CREDENTIALS_H_
#define QUORATE_CORE_SECURITY_AUTH_CREDENTIALS_H_

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/crypto/secret.h"

namespace quorate::auth {

inline constexpr size_t kMaxSecretsPerPrincipal = 4;
inline constexpr size_t kMaxPrincipalBytes = 255;
inline constexpr size_t kMaxSecretBytes = 4096;

// Errors are InvalidArgument. They name the entry and never quote a secret.
// At least one entry, and none is hashed.
absl::StatusOr<std::vector<crypto::Credential>> ParseCredentials(
    absl::string_view text);
// Exactly one entry.
absl::StatusOr<crypto::Credential> ParseCredential(absl::string_view text);
// A file that holds only a secret, which may end with a line break.
absl::StatusOr<crypto::Credential> ParseSecret(absl::string_view principal,
                                               absl::string_view text);
// What an HTTP client logs in with: one entry, or only an access token, which
// is returned as a secret without a principal.
absl::StatusOr<crypto::Credential> ParseLogin(absl::string_view text);
// The value of the Authorization header for such a login.
std::string LoginAuthorization(const crypto::Credential& login);

// The principals that a server accepts.
class CredentialStore {
 public:
  // Accepts no credential.
  CredentialStore() = default;
  static absl::StatusOr<CredentialStore> Parse(absl::string_view text);

  // Compares with the secrets that are stored in clear or were verified before,
  // which takes about a microsecond.
  bool AcceptsQuickly(const crypto::Credential& credential) const;
  // Compares with the hashed secrets, and remembers a match.
  bool AcceptsSlowly(const crypto::Credential& credential);
  // The PBKDF2 iterations that AcceptsSlowly takes. They are spent for unknown
  // principals too, so that the time does not show which ones exist.
  size_t SlowCost(absl::string_view principal) const;

  bool Has(absl::string_view principal) const {
    return secrets_.contains(principal);
  }
  size_t principals() const { return secrets_.size(); }
  // For challenge-response. Empty for an unknown principal.
  std::vector<crypto::Verifier> Verifiers(absl::string_view principal);
  // Like the overload above, but uses `salt` for the secrets that are stored in
  // clear.
  std::vector<crypto::Verifier> Verifiers(absl::string_view principal,
                                          absl::string_view salt);
  // For CRAM-MD5: the principal's secrets that are not stored as hashes.
  std::vector<std::string> ClearSecrets(absl::string_view principal) const;

  std::vector<std::string> Names() const;
  // Replaces the principal's secrets. Without any, only its tokens are valid.
  void Set(const std::string& principal,
           const std::vector<crypto::Verifier>& verifiers);
  void Remove(const std::string& principal) { secrets_.erase(principal); }
  // Accepts quickly what `earlier` has verified, where the hash is the same.
  void KeepVerified(const CredentialStore& earlier);

 private:
  struct Secret {
    // Sha256 of the secret, once it is known. Its fixed length keeps the length
    // of the secret out of the time of a comparison.
    std::string digest;
    std::optional<std::string> clear;
    std::optional<crypto::Verifier> verifier;
  };

  std::map<std::string, std::vector<Secret>, std::less<>> secrets_;
  // The first hashed secret, if there is one.
  std::optional<crypto::Verifier> decoy_;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_CREDENTIALS_H_
