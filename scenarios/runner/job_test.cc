// A result that a worker writes is read back unchanged, or rejected.

#include "scenarios/runner/job.h"

#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {

SCENARIO(Job, WaitsOneSecond) { world.RunFor(1s); }

namespace {

Result SomeResult() {
  Result result;
  result.job.seed = 7;
  result.job.extra_fault = "3:clog:node1>node2";
  result.ending = Ending::kViolation;
  result.cause = "two\tleaders\nin one epoch";
  result.report = "a \\ report";
  result.trace_hash = 1;
  result.events = 2;
  result.steps = 5;
  result.simulated = 3s;
  result.faults.Add(sim::Fault::kKill, 4);
  result.tolerated = {{"a reason", 3}, {"another: one", 1}};
  result.marks = {"a\tmark", "b"};
  result.cpu_seconds = 0.25;
  return result;
}

TEST(JobTest, ALineIsReadBack) {
  const absl::StatusOr<Result> read = FromLine(ToLine(SomeResult()));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_EQ(ToLine(*read), ToLine(SomeResult()));
  EXPECT_EQ(read->cause, SomeResult().cause);
  EXPECT_EQ(read->faults.of(sim::Fault::kKill), 4u);
  EXPECT_EQ(read->tolerated, SomeResult().tolerated);
  EXPECT_EQ(read->marks, SomeResult().marks);
}

TEST(JobTest, MalformedLinesAreRefused) {
  const std::vector<std::string> fields =
      absl::StrSplit(ToLine(SomeResult()), '\t');
  const auto refused = [&fields](size_t field, const std::string& text) {
    std::vector<std::string> other = fields;
    other[field] = text;
    return !FromLine(absl::StrJoin(other, "\t")).ok();
  };
  EXPECT_TRUE(refused(0, std::to_string(All().size())));
  EXPECT_TRUE(refused(1, "x"));
  EXPECT_TRUE(refused(3, "6"));
  EXPECT_TRUE(refused(3, "-1"));
  EXPECT_TRUE(refused(4, "\\"));
  EXPECT_TRUE(refused(9, "-1"));
  EXPECT_TRUE(refused(10, ""));
  EXPECT_TRUE(refused(10, "1 2"));
  EXPECT_TRUE(refused(10, fields[10] + " 0"));
  EXPECT_TRUE(refused(10, fields[10] + " "));
  EXPECT_TRUE(refused(11, "\\"));
  EXPECT_TRUE(refused(11, "many reasons"));
  EXPECT_TRUE(refused(12, "x"));
  EXPECT_TRUE(refused(13, "\\"));
  EXPECT_FALSE(refused(13, "c"));
  EXPECT_FALSE(FromLine("").ok());
}

}  // namespace
}  // namespace quorate::scenarios
