#include "core/base/build/release.h"

#include "gtest/gtest.h"

namespace quorate {
namespace {

TEST(Release, OnlyReleasesBeforeThePreviousOneAreTooOld) {
  for (const char* release : {"1.12.0", "3.2.0", "3.4.9", "3.4"})
    EXPECT_TRUE(IsReleaseTooOld(release)) << release;
  for (const char* release :
       {kPreviousRelease, "3.5.0", "3.10.0", kRelease, "10.0.0"})
    EXPECT_FALSE(IsReleaseTooOld(release)) << release;
}

TEST(Release, AServerThatReportsNoReleaseIsNotTooOld) {
  for (const char* release : {"", "3", "unknown"})
    EXPECT_FALSE(IsReleaseTooOld(release)) << release;
}

}  // namespace
}  // namespace quorate
