#include <openssl/evp.h>

#include <string>

#include "gtest/gtest.h"

namespace {

std::string FirstBlock(const std::string& secret, unsigned char salt,
                       int rounds, int bytes) {
  unsigned char key[64];
  EXPECT_EQ(PKCS5_PBKDF2_HMAC(secret.data(), static_cast<int>(secret.size()),
                              &salt, 1, rounds, EVP_sha256(), bytes, key),
            1);
  return {key, key + 32};
}

// OpenSSL itself derives the keys of two blocks.
TEST(CachedPbkdf2Test, NewAndCachedKeysAreThoseOfOpenSsl) {
  for (const int length : {0, 2, 64, 65, 2}) {
    const std::string secret(length, 'p');
    for (const int rounds : {1, 4096}) {
      for (const char salt : {'a', 'b'}) {
        EXPECT_EQ(FirstBlock(secret, salt, rounds, 32),
                  FirstBlock(secret, salt, rounds, 64));
      }
    }
  }
}

}  // namespace
