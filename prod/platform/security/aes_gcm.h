// AES-256-GCM, from OpenSSL.

#ifndef QUORATE_PROD_PLATFORM_SECURITY_AES_GCM_H_
#define QUORATE_PROD_PLATFORM_SECURITY_AES_GCM_H_

#include <optional>
#include <string>

#include "core/security/auth/cipher.h"

namespace quorate::prod {

class AesGcm final : public auth::Cipher {
 public:
  std::string Seal(const Parameters& parameters,
                   absl::string_view clear) const override;
  std::optional<std::string> Open(const Parameters& parameters,
                                  absl::string_view sealed) const override;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_SECURITY_AES_GCM_H_
