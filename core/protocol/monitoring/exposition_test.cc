#include "core/protocol/monitoring/exposition.h"

#include <gtest/gtest.h>

#include <cmath>

namespace quorate::monitoring {
namespace {

TEST(Exposition, NoLabelValueBreaksTheFormat) {
  Exposition out;
  out.StartFamily("a.b-c", "gauge", "Two\nlines.");
  out.AddSample({{"app", "x\"} 1\n\\\xff"}, {"n", ""}}, 0.5);
  out.AddSample({}, INFINITY, "_sum");
  out.Add("d", "counter", "D.", 20);
  EXPECT_EQ(out.Take(), R"(# HELP a_b_c Two\nlines.
# TYPE a_b_c gauge
a_b_c{app="x\"} 1\n\\\\xff",n=""} 0.5
a_b_c_sum +Inf
# HELP d D.
# TYPE d counter
d 20
)");
}

TEST(Exposition, OnlyScrapersAreRecognized) {
  const auto is_scraper = [](const char* accept) {
    return IsScraper({.headers = {{"Accept", accept}}});
  };
  EXPECT_TRUE(is_scraper("text/plain;version=0.0.4;q=0.5,*/*;q=0.1"));
  EXPECT_TRUE(is_scraper("application/openmetrics-text; version=1.0.0"));
  EXPECT_FALSE(is_scraper("*/*"));
  EXPECT_FALSE(is_scraper("application/json, text/plain, */*"));
  EXPECT_FALSE(IsScraper({}));
}

}  // namespace
}  // namespace quorate::monitoring
