#include "core/base/outside_call.h"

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

}  // namespace
}  // namespace quorate
