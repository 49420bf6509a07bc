#include "core/marathon/older_records/older_records.h"

#include <gtest/gtest.h>

#include <string>

#include "core/marathon/state/storage/records.pb.h"
#include "core/marathon/volumes/transfer.pb.h"

namespace quorate::marathon {
namespace {

template <typename Record>
Record Converted(const std::string& key, const Record& record) {
  const store::State stored = {{key, record.SerializeAsString()}};
  Record result;
  EXPECT_TRUE(result.ParseFromString(OlderRecords(stored).records().at(key)));
  return result;
}

TEST(OlderRecordsTest, WordsShowARemovedHostOnlyIfNoFieldDoes) {
  records::Workload workload;
  workload.mutable_last_failure()->set_message("Agent marked gone by operator");
  EXPECT_TRUE(Converted("workload:/a", workload).last_failure().host_removed());
  workload.mutable_last_failure()->set_host_removed(false);
  EXPECT_FALSE(
      Converted("workload:/a", workload).last_failure().host_removed());
}

TEST(OlderRecordsTest, ErrorsLoseTheirPasswords) {
  const std::string error = "cannot open http://bk:horse@h/b";
  records::Transfer transfer;
  transfer.set_error(error);
  EXPECT_EQ(Converted("transfer:1", transfer).error().find("horse"),
            std::string::npos);
  records::BackupPlan plan;
  plan.add_series()->set_last_error(error);
  EXPECT_EQ(Converted("backups:/a", plan).series(0).last_error().find("horse"),
            std::string::npos);
}

TEST(OlderRecordsTest, ARepositoryWithABackupWasCreated) {
  records::BackupPlan plan;
  plan.mutable_settings()->set_repository("s3:backups");
  records::BackupPlan::Series& series = *plan.add_series();
  EXPECT_EQ(Converted("backups:/a", plan).created_repository(), "");
  series.add_backups("1");
  EXPECT_EQ(Converted("backups:/a", plan).created_repository(), "s3:backups");
}

TEST(OlderRecordsTest, OtherAndUnreadableRecordsStayAsTheyAre) {
  store::State stored = {{"framework", "f"}, {"transfer:1", "\xff"}};
  EXPECT_EQ(&OlderRecords(stored).records(), &stored);
  records::Transfer transfer;
  transfer.set_error("http://bk:horse@h/b");
  stored["transfer:2"] = transfer.SerializeAsString();
  const OlderRecords older(stored);
  EXPECT_NE(older.records().at("transfer:2"), stored.at("transfer:2"));
  EXPECT_EQ(older.records().at("transfer:1"), "\xff");
  EXPECT_EQ(older.records().at("framework"), "f");
}

}  // namespace
}  // namespace quorate::marathon
