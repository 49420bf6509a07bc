// A checkpoint whose write makes LevelDB switch memtables. LevelDB does not
// sync the old log then, so its entries are durable only after the flush.

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/log/storage/records.h"
#include "io/random.h"
#include "sim/tests/log/log_workload.h"

namespace quorate::log {
namespace {

const std::string kCluster(16, 'c');
// Together these exceed LevelDB's write buffer of 8 MiB.
constexpr uint64_t kEntries = 9;
constexpr size_t kEntryBytes = 1 << 20;

struct Attempt {
  bool call_failed = false;
  absl::Status checkpoint;
};

// Fills the memtable, then fails the checkpoint's n-th disk call.
Attempt CheckpointWithFailure(sim::FileSystem& files, uint64_t n) {
  WatchedDisk disk(files);
  EXPECT_TRUE(disk.disk().MakeDirectories(kLogDirectory).ok());
  for (const char* parent : {"/", "/var", "/var/lib"}) {
    EXPECT_TRUE(disk.disk().SyncDirectory(parent).ok());
  }
  Records records(disk.disk(), kLogDirectory, kCluster);
  EXPECT_TRUE(records.Open().ok());
  const Entry entry = EntryOf(std::string(kEntryBytes, 'x'));
  std::vector<LearnedEntry> learned;
  for (uint64_t position = 0; position < kEntries; ++position) {
    learned.push_back({position, {1, kMe}, entry});
  }
  EXPECT_TRUE(records.Absorb(learned).ok());
  const uint64_t failing = disk.calls() + n;
  disk.on_call = [&] {
    return disk.calls() == failing
               ? absl::UnavailableError("input/output error")
               : absl::OkStatus();
  };
  Attempt attempt;
  attempt.checkpoint = records.Checkpoint({});
  attempt.call_failed = disk.calls() >= failing;
  disk.on_call = nullptr;
  return attempt;
}

TEST(Checkpoint, SucceedsOnlyIfEarlierEntriesSurviveAPowerLoss) {
  int refused = 0;
  Attempt attempt{.call_failed = true};
  for (uint64_t call = 1; attempt.call_failed; ++call) {
    sim::FileSystem files;
    attempt = CheckpointWithFailure(files, call);
    if (!attempt.checkpoint.ok()) {
      ++refused;
      continue;
    }
    io::SeededRandom random(call);
    files.LosePower(random);
    WatchedDisk disk(files);
    Records records(disk.disk(), kLogDirectory, kCluster);
    ASSERT_TRUE(records.Open().ok());
    const auto contents = records.Load(0, 0);
    ASSERT_TRUE(contents.ok()) << contents.status();
    EXPECT_EQ(contents->settled, kEntries) << "disk call " << call << " failed";
  }
  EXPECT_TRUE(attempt.checkpoint.ok()) << attempt.checkpoint;
  // More calls than the checkpoint's own write has: the flush was reached.
  EXPECT_GT(refused, 10);
}

}  // namespace
}  // namespace quorate::log
