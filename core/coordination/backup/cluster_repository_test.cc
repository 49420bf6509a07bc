#include "core/coordination/backup/cluster_repository.h"

#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/backup/memory_restic.h"
#include "core/coordination/store/backup_file.h"

namespace quorate::backup {
namespace {

class ClusterRepositoryTest : public testing::Test {
 protected:
  ClusterRepository Open() {
    notes_.clear();
    return {restic_, [this](auto text) { absl::StrAppend(&notes_, text); }};
  }
  // Returns the ids that are left.
  std::string BackUp(const std::string& cluster, int keep,
                     ClusterRepository::Addition addition = {}) {
    const std::string masters = store::EncodeBackup(
        kMastersPart, {{"cluster_id", cluster}, {"generation", generation_}});
    addition.bytes = EncodeCluster({{kMastersPart, masters}}).value();
    ClusterRepository repository = Open();
    EXPECT_EQ(repository.Add(addition).status(), absl::OkStatus());
    EXPECT_EQ(repository.RemoveDisplaced({keep}), absl::OkStatus());
    std::string ids;
    for (const auto& each : restic_.snapshots) ids += each.id;
    return ids;
  }
  // Each letter of `copies` is a backup by that copy of one cluster.
  std::string BackUpCopies(absl::string_view copies, int keep) {
    std::string ids;
    for (const char copy : copies) {
      generation_ = absl::StrCat(copy - 'a');
      ids = BackUp("own", keep, {.as = {.period = ++period_, .span = span_}});
    }
    return ids;
  }
  bool Says(const char* text) const { return absl::StrContains(notes_, text); }

  MemoryRestic restic_;
  std::string notes_;
  std::string generation_ = "0";
  int64_t period_ = 0;
  int64_t span_ = 1;
};

TEST_F(ClusterRepositoryTest, AnAppendOnlyStoreKeepsAllAndFailsNothing) {
  restic_.before_forget = absl::PermissionDeniedError("403 Forbidden");
  BackUp("own", 1);
  EXPECT_EQ(BackUp("own", 1), "12");
  EXPECT_TRUE(Says("refuses deletions"));
}

TEST_F(ClusterRepositoryTest, ANewClusterNeitherRemovesNorOutranksALostOne) {
  for (const bool is_of_earlier_release : {false, true}) {
    restic_ = {};
    BackUp("lost", 1);
    EXPECT_EQ(notes_, "");
    if (is_of_earlier_release) restic_.DropNewTags();
    EXPECT_EQ(BackUp("new", 1), "12");
    EXPECT_EQ(BackUp("new", 1), "13");
    EXPECT_TRUE(Says("'mesos restore'"));
    EXPECT_TRUE(absl::IsFailedPrecondition(Open().Choose("latest").status()));
    EXPECT_EQ(Open().Choose("1")->id, "1");
    EXPECT_EQ(BackUp("lost", 1), "34");
  }
}

TEST_F(ClusterRepositoryTest, TwoCopiesThatTakeTurnsRemoveNothing) {
  EXPECT_EQ(BackUpCopies("abbaabba", 1), "12345678");
  EXPECT_TRUE(Says("another copy"));
  EXPECT_TRUE(absl::IsFailedPrecondition(Open().Choose("latest").status()));
  EXPECT_EQ(BackUpCopies("a", 1), "123456789");
  // The backups of a later copy may be all that is left of its work.
  EXPECT_EQ(BackUpCopies("a", 1), "23678910");
  EXPECT_EQ(notes_, "");
  EXPECT_EQ(Open().Choose("latest")->id, "10");
  EXPECT_EQ(BackUpCopies("a", 1), "236791011");
}

TEST_F(ClusterRepositoryTest, AnOriginalThatReturnsIsNotTheLatest) {
  EXPECT_EQ(BackUpCopies("abbba", 1), "45");
  EXPECT_TRUE(Says("another copy"));
  EXPECT_TRUE(absl::IsFailedPrecondition(Open().Choose("latest").status()));
}

TEST_F(ClusterRepositoryTest, ARestoredClusterContinuesItsOriginalsBackups) {
  EXPECT_EQ(BackUpCopies("aaabb", 3), "12345");
  EXPECT_EQ(notes_, "");
  EXPECT_EQ(Open().Choose("latest")->id, "5");
  EXPECT_EQ(BackUpCopies("b", 3), "456");
}

TEST_F(ClusterRepositoryTest, ARestoredClusterKeepsToItsOriginalsRetention) {
  span_ = 5;
  EXPECT_EQ(BackUpCopies("abbbbb", 3), "1456");
  EXPECT_EQ(BackUpCopies("b", 3), "567");
}

TEST_F(ClusterRepositoryTest, OnlyTheFileOfAnEarlierReleaseNamesItsCopy) {
  BackUpCopies("bb", 9);
  restic_.DropNewTags();
  BackUpCopies("b", 9);
  EXPECT_EQ(notes_, "");
  BackUpCopies("a", 9);
  restic_.DropNewTags();
  BackUpCopies("b", 9);
  EXPECT_TRUE(Says("another copy"));
}

TEST_F(ClusterRepositoryTest, ARestoredCopysBackupWithoutATagExpires) {
  BackUpCopies("bb", 9);
  restic_.DropNewTags();
  EXPECT_EQ(BackUpCopies("b", 1), "3");
}

TEST_F(ClusterRepositoryTest, BackupsWithoutATagAreReadOnceAndExpire) {
  for (int i = 0; i < 3; ++i) {
    BackUp("own", 3);
    restic_.DropNewTags();
  }
  EXPECT_EQ(Open().Choose("latest")->id, "3");
  EXPECT_EQ(BackUp("own", 3), "234");
  restic_.reads = 0;
  EXPECT_EQ(BackUp("own", 3), "345");
  EXPECT_EQ(restic_.reads, 1);
  EXPECT_EQ(notes_, "");
}

TEST_F(ClusterRepositoryTest, AnUnreadableBackupStaysAndBlocksNoRestore) {
  BackUp("own", 1);
  restic_.DropNewTags();
  restic_.files["1"] = "garbage";
  EXPECT_EQ(BackUp("own", 1), "12");
  EXPECT_TRUE(Says("1 cannot be read"));
  EXPECT_EQ(Open().Choose("latest")->id, "2");
}

TEST_F(ClusterRepositoryTest, ARestoreSaysWhyABackupIsDoubtful) {
  BackUp("own", 1);
  EXPECT_EQ(BackUp("own", 1, {.as = {Kind::kSpare}, .lacks_image = true}),
            "12");
  EXPECT_EQ(Open().Choose("latest")->id, "2");
  EXPECT_TRUE(Says("doubtful: it lacks a built image; --backup=1 "));
  restic_.check = absl::DataLossError("a pack is damaged");
  EXPECT_EQ(BackUp("own", 1), "13");
  EXPECT_EQ(Open().Choose("3")->id, "3");
  EXPECT_TRUE(Says("failed its check"));
  restic_.DropNewTags();
  EXPECT_EQ(Open().Choose("latest")->id, "3");
  EXPECT_TRUE(Says("doubtful: it was late, lacks a built image, or met a"));
}

}  // namespace
}  // namespace quorate::backup
