#include "core/base/text/text.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/match.h"
#include "core/base/metrics/metrics.h"
#include "core/flags/text.h"

namespace quorate::text {
namespace {

TEST(Text, OrdinaryTextStays) {
  const std::string text = "a\\b \u00e9 \u65e5\u672c \U0001F600 \U0010FFFF";
  EXPECT_EQ(ValidUtf8(text), text);
  EXPECT_EQ(Escaped(text), text);
}

TEST(Text, BytesOutsideUtf8AreSpelledOut) {
  EXPECT_EQ(ValidUtf8("a\xff\n"), "a\\xff\n");
  EXPECT_EQ(ValidUtf8("\xe2\x82"), "\\xe2\\x82");           // Cut off.
  EXPECT_EQ(ValidUtf8("\xc3("), "\\xc3(");                  // No tail.
  EXPECT_EQ(ValidUtf8("\xc0\xaf"), "\\xc0\\xaf");           // Overlong.
  EXPECT_EQ(ValidUtf8("\xed\xa0\x80"), "\\xed\\xa0\\x80");  // A surrogate.
  EXPECT_EQ(ValidUtf8("\xf4\x90\x80\x80"), "\\xf4\\x90\\x80\\x80");
}

TEST(Text, ControlCharactersAreSpelledOut) {
  EXPECT_EQ(Escaped("a\x1b[2J\r\n\t\x7f"), "a\\x1b[2J\\r\\n\\t\\x7f");
  EXPECT_EQ(Escaped("\xc2\x9b \x9b \xe2\x80\xa8"),
            "\\xc2\\x9b \\x9b \\xe2\\x80\\xa8");
  EXPECT_EQ(Escaped("a\tb\n\r", "\t\n"), "a\tb\n\\r");
  EXPECT_EQ(flags::Printable("\xc2\x9b\xff"), "\\xc2\\x9b\\xff");
}

// One invalid label makes Prometheus reject the whole page.
TEST(Text, PrometheusLabelsStayValidAndDistinct) {
  metrics::Metrics metrics;
  metrics.AddFamily("roles/{role}/share", metrics::Kind::kGauge, "Help.",
                    [](const metrics::Metrics::Emit& emit) {
                      emit({"a\xff\"\n"}, 1);
                      emit({"a\xfe\"\n"}, 2);
                    });
  const std::string page = metrics.ToPrometheus();
  EXPECT_TRUE(absl::StrContains(page, R"({role="a\\xff\"\n"} 1)")) << page;
  EXPECT_TRUE(absl::StrContains(page, R"({role="a\\xfe\"\n"} 2)")) << page;
}

}  // namespace
}  // namespace quorate::text
