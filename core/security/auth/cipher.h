// Authenticated encryption. Production uses AES-256-GCM.

#ifndef QUORATE_CORE_SECURITY_AUTH_CIPHER_H_
#define QUORATE_CORE_SECURITY_AUTH_CIPHER_H_

#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace quorate::auth {

class Cipher {
 public:
  static constexpr size_t kKeyBytes = 32;
  static constexpr size_t kNonceBytes = 12;
  static constexpr size_t kTagBytes = 16;

  struct Parameters {
    absl::string_view key;
    absl::string_view nonce;       // Must not be used twice with one key.
    absl::string_view associated;  // Authenticated, but not encrypted.
  };

  virtual ~Cipher() = default;

  // Returns the ciphertext followed by the tag.
  virtual std::string Seal(const Parameters& parameters,
                           absl::string_view clear) const = 0;
  // Nothing unless Seal returned `sealed` for the same parameters.
  virtual std::optional<std::string> Open(const Parameters& parameters,
                                          absl::string_view sealed) const = 0;
};

}  // namespace quorate::auth

#endif  // QUORATE_CORE_SECURITY_AUTH_CIPHER_H_
