// The hashes of passwords that people choose, which must withstand guessing.
// Making or checking one takes too long for the event loop.

#ifndef QUORATE_CORE_BASE_CRYPTO_PASSWORD_H_
#define QUORATE_CORE_BASE_CRYPTO_PASSWORD_H_

#include <cstdint>

#include "core/base/crypto/secret.h"

namespace quorate::crypto {

// OWASP recommends this number for PBKDF2-HMAC-SHA-256. DeriveKeys accepts it,
// although it exceeds kMaxIterations, which bounds files and internal links.
inline constexpr uint32_t kPasswordIterations = 600000;

// Like ParseVerifier, but allows up to kPasswordIterations.
absl::StatusOr<Verifier> ParsePasswordHash(absl::string_view text);

}  // namespace quorate::crypto

#endif  // QUORATE_CORE_BASE_CRYPTO_PASSWORD_H_
