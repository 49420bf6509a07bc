#include "prod/platform/security/aes_gcm.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/escaping.h"

namespace quorate::prod {
namespace {

// Test case 14 of McGrew and Viega, "The Galois/Counter Mode of Operation".
TEST(AesGcmTest, MatchesThePublishedVector) {
  const std::string key(32, '\0'), nonce(12, '\0'), clear(16, '\0');
  EXPECT_EQ(absl::BytesToHexString(AesGcm().Seal({key, nonce, ""}, clear)),
            "cea7403d4d606b6e074ec5d3baf39d18d0d1c8a799996bf0265b98b5d48ab919");
}

TEST(AesGcmTest, OpensOnlyWhatWasSealedWithTheSameParameters) {
  const AesGcm cipher;
  const std::string key(32, 'k'), nonce(12, 'n');
  const std::string sealed = cipher.Seal({key, nonce, "a/b"}, "value");
  EXPECT_EQ(cipher.Open({key, nonce, "a/b"}, sealed), "value");
  EXPECT_FALSE(cipher.Open({key, nonce, "a/c"}, sealed));
  EXPECT_FALSE(cipher.Open({std::string(32, 'x'), nonce, "a/b"}, sealed));
  EXPECT_FALSE(cipher.Open({key, "short", "a/b"}, sealed));
  for (size_t i = 0; i < sealed.size(); ++i) {
    std::string damaged = sealed;
    damaged[i] ^= 1;
    EXPECT_FALSE(cipher.Open({key, nonce, "a/b"}, damaged));
    EXPECT_FALSE(cipher.Open({key, nonce, "a/b"}, sealed.substr(0, i)));
  }
}

}  // namespace
}  // namespace quorate::prod
