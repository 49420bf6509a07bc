// Stands in for AES-GCM, which only the production build has.

#ifndef QUORATE_SIM_MODELS_CRYPTO_HASH_CIPHER_H_
#define QUORATE_SIM_MODELS_CRYPTO_HASH_CIPHER_H_

#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/security/auth/cipher.h"

namespace quorate::sim {

class HashCipher final : public auth::Cipher {
 public:
  std::string Seal(const Parameters& parameters,
                   absl::string_view clear) const override {
    return Mask(parameters, clear) + Tag(parameters, clear);
  }
  std::optional<std::string> Open(const Parameters& parameters,
                                  absl::string_view sealed) const override {
    const std::string clear =
        Mask(parameters, sealed.substr(0, sealed.size() - kTagBytes));
    if (!absl::EndsWith(sealed, Tag(parameters, clear))) return std::nullopt;
    return clear;
  }

 private:
  static std::string Mask(const Parameters& with, absl::string_view bytes) {
    const std::string pad = crypto::HmacSha256(with.key, with.nonce);
    std::string masked(bytes);
    for (size_t i = 0; i < masked.size(); ++i) masked[i] ^= pad[i % pad.size()];
    return masked;
  }
  static std::string Tag(const Parameters& with, absl::string_view clear) {
    return crypto::HmacSha256(with.key,
                              absl::StrCat(with.nonce, with.associated, clear))
        .substr(0, kTagBytes);
  }
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_CRYPTO_HASH_CIPHER_H_
