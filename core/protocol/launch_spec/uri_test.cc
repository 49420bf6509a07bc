#include "core/protocol/launch_spec/uri.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate::launch_spec {
namespace {

using Action = io::FetchTarget::Action;

absl::StatusOr<FetchItem> Plan(const std::string& value,
                               const std::string& output = "") {
  mesos::v1::CommandInfo::URI uri;
  uri.set_value(value);
  uri.set_output_file(output);
  return PlanFetch(uri, "");
}

TEST(PlanFetch, NamesTheFileAfterThePath) {
  EXPECT_EQ(Plan("HTTPS://h/a/b.tgz?x=/y#z").value().file, "b.tgz");
  EXPECT_EQ(Plan(" file://localhost/a/b?c\n").value().source, "/a/b?c");
  EXPECT_EQ(Plan("/a/b?c").value().file, "b?c");
  EXPECT_EQ(Plan("http://h/", "./d//e/../f").value().file, "d/f");
}

TEST(PlanFetch, ExtractsByTheNameInTheSandbox) {
  EXPECT_EQ(Plan("/a.TAR.GZ").value().action, Action::kExtract);
  EXPECT_EQ(Plan("/a.sql.gz").value().action, Action::kDecompress);
  EXPECT_EQ(Plan("/a.jar").value().action, Action::kCopy);
  EXPECT_EQ(Plan("http://h/download", "a.zip").value().action,
            Action::kExtract);
}

TEST(PlanFetch, RefusesWhatItCannotFetchSafely) {
  for (const char* value :
       {"", "http://h", "http://h/a/", "http://h/..", "file://a/b", "relative",
        "s3://bucket/a", "http://h/a\r\nHost: b"}) {
    EXPECT_FALSE(Plan(value).ok()) << value;
  }
  for (const char* output : {"/a", "..", "a/../../b", "."}) {
    EXPECT_FALSE(Plan("/a", output).ok()) << output;
  }
}

TEST(RedactUri, DropsCredentialsAndTheQuery) {
  EXPECT_EQ(RedactUri("https://u:p@ss@h:1/a@b?token=t"), "https://h:1/a@b");
}

}  // namespace
}  // namespace quorate::launch_spec
