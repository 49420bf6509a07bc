#include "core/base/outside_call.h"

#include <string>

#include "gtest/gtest.h"

namespace quorate {
namespace {

TEST(OutsideCallTest, OnlyAPassingFaultIsRepeatedAndNotForever) {
  Attempts attempts;
  for (const int pause : {1, 2, 4, 8}) {
    EXPECT_EQ(attempts.After("happened during read: unexpected EOF"),
              std::chrono::seconds(pause));
  }
  EXPECT_EQ(attempts.After("unexpected EOF"), std::nullopt);
  for (const char* error :
       {"reading manifest 1 in r.test/timeout: manifest unknown",
        "invalid status code from registry 403 (Forbidden)",
        "reading blob: too many requests to registry"}) {
    EXPECT_EQ(Attempts().After(error), std::nullopt) << error;
  }
}

TEST(OutsideCallTest, OnlyARefusedRequestIsALastingFaultOfAcme) {
  EXPECT_TRUE(
      IsAcmeRefusal("acme: error: 400 :: POST :: https://a.test/order "
                    ":: urn:ietf:params:acme:error:rejectedIdentifier"));
  for (const char* error :
       {"acme: error: 403 :: urn:ietf:params:acme:error:unauthorized :: 404",
        "acme: error: 429 :: POST :: https://a.test/order :: rateLimited",
        "acme: error: 400 :: POST :: https://a.test/order :: badNonce"}) {
    EXPECT_FALSE(IsAcmeRefusal(error)) << error;
  }
}

TEST(OutsideCallTest, ResticIsStoppedOnlyByRepeatedRefusals) {
  const std::string retry = "Stat returned error, retrying after 1s: ";
  const std::string refused = retry + "401 Unauthorized\n";
  EXPECT_TRUE(IsResticRefused(refused + refused + refused));
  EXPECT_FALSE(IsResticRefused(refused + refused + retry + "502 Bad Gateway\n" +
                               "cannot read /data/403 Forbidden\n"));
}

}  // namespace
}  // namespace quorate
