#include "core/cli/migration/file/export_file.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/cli/migration/file/mesos_objects.h"
#include "core/cli/migration/file/records.h"

namespace quorate::migration {
namespace {

constexpr char kHeader[] =
    R"({"format":"quorate-export","version":1,"time":5})";

// A released format: never rewrite this file.
std::string Version1() {
  std::ifstream file("core/cli/migration/file/testdata/version1.jsonl");
  return {std::istreambuf_iterator<char>(file), {}};
}

std::string Small() {
  Export cluster;
  cluster.apps = {json::Parse(R"({"id":"/a","cmd":"a\nb"})").value()};
  return EncodeExport(cluster).value();
}

std::string Edited(const std::string& records) {
  return absl::StrCat(kHeader, "\n", records, "\n", R"({"end":{}})");
}

void ExpectRefused(const std::string& bytes, const char* cause) {
  const absl::Status status = ParseExport(bytes).status();
  EXPECT_TRUE(absl::StrContains(status.message(), cause)) << status;
}

TEST(ExportFileTest, ReadsVersion1) {
  const absl::StatusOr<Export> file = ParseExport(Version1());
  ASSERT_TRUE(file.ok()) << file.status();
  EXPECT_EQ(file->cluster["version"].AsString(), "1.11.0");
  EXPECT_EQ(CheckRecords(*file), absl::OkStatus());
  EXPECT_EQ(file->tasks.size(), 5);
  EXPECT_EQ(file->apps.size(), 3);
  EXPECT_EQ(file->jobs.size(), 2);
  EXPECT_EQ(EncodeExport(*file).value(), Version1());

  const json::Value& agent = file->agents.at(2);
  const mesos::v1::AgentInfo info = AgentInfoOf(agent).value();
  EXPECT_EQ(info.hostname(), "node2");
  EXPECT_EQ(info.attributes(0).scalar().value(), 3);
  const Resources total = TotalResourcesOf(agent).value();
  EXPECT_EQ(total.Scalar("disk"), 50000);
  EXPECT_EQ(total.Reserved().at("shop").Scalar("disk"), 100);
}

// Commit 6e3436c6 wrote this file from a cluster of its own.
TEST(ExportFileTest, ReadsTheExportOfVersion3) {
  std::ifstream in("core/cli/migration/file/testdata/version1_quorate.jsonl");
  const std::string bytes(std::istreambuf_iterator<char>(in), {});
  const absl::StatusOr<Export> file = ParseExport(bytes);
  ASSERT_TRUE(file.ok()) << file.status();
  EXPECT_EQ(file->tasks.size(), 5);
  EXPECT_EQ(CheckRecords(*file), absl::OkStatus());
  EXPECT_EQ(file->pod_instances.size(), 1);
  EXPECT_EQ(file->deployments.size(), 2);
  EXPECT_EQ(file->jobs.size(), 3);
  EXPECT_EQ(EncodeExport(*file).value(), bytes);
  const Resources total = TotalResourcesOf(file->agents.at(0)).value();
  EXPECT_EQ(total.Reserved().at("db").Scalar("disk"), 16);
}

TEST(ExportFileTest, ReadsTheRecordsThatTheFixtureLacks) {
  EXPECT_TRUE(ParseExport(Edited(R"({"recovered_agent":{"id":"a"}}
      {"executor":{"executor_id":"e"}}
      {"down_machine":{"hostname":"h"}}
      {"plugin":{"id":"p"}}
      {"pod_instance":{"podId":"/p"}}
      {"deployment":{"id":"d"}}
      {"omission":{"object":"o"}})"))
                  .ok());
}

TEST(ExportFileTest, NamesARecordThatLacksANeededKey) {
  const Export file = ParseExport(Edited(R"({"task":{"id":"t"}})")).value();
  EXPECT_EQ(CheckRecords(file).message(),
            "in task number 1, t, 'state' is missing");
}

TEST(ExportFileTest, RefusesEveryTruncation) {
  const std::string bytes = Small();
  for (size_t size = 0; size < bytes.size() - 1; ++size) {
    ExpectRefused(bytes.substr(0, size),
                  size < bytes.find('\n') ? "not a file of" : "truncated");
  }
}

TEST(ExportFileTest, RefusesEveryFlippedBit) {
  const std::string bytes = Small();
  // The final line end may turn into other white space.
  for (size_t bit = 0; bit < 8 * (bytes.size() - 1); ++bit) {
    std::string damaged = bytes;
    damaged[bit / 8] ^= static_cast<char>(1 << bit % 8);
    EXPECT_FALSE(ParseExport(damaged).ok()) << damaged;
  }
}

TEST(ExportFileTest, AcceptsWindowsLineEndsAndDeclaredEdits) {
  EXPECT_TRUE(ParseExport("\xEF\xBB\xBF" +
                          absl::StrReplaceAll(Small(), {{"\n", "\r\n\r\n"}}))
                  .ok());
  EXPECT_EQ(ParseExport(Edited(R"({"job":{"name":"a"}})"))->jobs.size(), 1);
}

TEST(ExportFileTest, NamesTheCause) {
  ExpectRefused(absl::StrReplaceAll(Small(), {{":1,", ":3,"}}), "version 3");
  ExpectRefused(Small() + Small(), "line 4 follows its end");
  ExpectRefused("{\n  \"format\": 1\n}", "jq -c");
  ExpectRefused("\x1f\x8b", "gunzip");
  ExpectRefused(Edited(R"({"ap":{"id":"/a"}})"), "line 2: unknown record 'ap'");
  ExpectRefused(Edited(R"({"app":{}})"), "lacks the string 'id'");
  ExpectRefused(Edited("{\"app\":{\"id\":\"/a\"}}\n{\"app\":{\"id\":\"/a\"}}"),
                "appears twice");
  ExpectRefused(Edited("{\"chronos\":{}}\n{\"chronos\":{}}"), "a second");
  ExpectRefused(Edited(std::string(kMaxRecordBytes + 1, '1')), "16 MiB");
}

TEST(ExportFileTest, WritesNothingThatItWouldRefuse) {
  Export cluster;
  cluster.windows = {json::Value(json::Value::Object{
      {"text", json::Value(std::string(kMaxRecordBytes, 'x'))}})};
  EXPECT_FALSE(EncodeExport(cluster).ok());
}

TEST(ExportFileTest, BoundsTheMemoryOfItsRecords) {
  std::string record = R"({"window":{"a":[)";
  for (int i = 0; i < 100'000; ++i) record += "0,";
  record += "0]}}\n";
  EXPECT_TRUE(ParseExport(Edited(record), 16 << 20).ok());
  EXPECT_TRUE(absl::StrContains(
      ParseExport(Edited(record), 4 << 20).status().message(), "ulimit -v"));
  std::string records;
  for (int i = 0; i < 240; ++i) records += record;
  ExpectRefused(Edited(records), "far more values");
}

}  // namespace
}  // namespace quorate::migration
