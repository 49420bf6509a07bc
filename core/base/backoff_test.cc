#include "core/base/backoff.h"

#include "gtest/gtest.h"

namespace quorate {
namespace {

using std::chrono::seconds;

TEST(BackoffTest, DoublesUpToTheLimitUntilItIsReset) {
  Backoff backoff(seconds(1), seconds(5));
  EXPECT_EQ(backoff.Next(), seconds(1));
  EXPECT_EQ(backoff.Next(), seconds(2));
  EXPECT_EQ(backoff.Next(), seconds(4));
  EXPECT_EQ(backoff.Next(), seconds(5));
  EXPECT_EQ(backoff.Next(), seconds(5));
  backoff.Reset();
  EXPECT_EQ(backoff.delay(), seconds(1));
}

TEST(BackoffTest, TheFirstDelayMayExceedTheLimit) {
  Backoff backoff(seconds(9), seconds(5));
  EXPECT_EQ(backoff.Next(), seconds(9));
  EXPECT_EQ(backoff.Next(), seconds(5));
}

}  // namespace
}  // namespace quorate
