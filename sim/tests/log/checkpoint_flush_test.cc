// A checkpoint whose write makes LevelDB switch memtables. LevelDB does not
// sync the old log then, so its entries are durable only after the flush.

#include <gtest/gtest.h>

#include <algorithm>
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
Attempt CheckpointWithFailure(sim::FileSystem& files, uint64_t n,
                              size_t entry_bytes, uint64_t burst_bytes) {
  WatchedDisk disk(files);
  EXPECT_TRUE(disk.disk().MakeDirectories(kLogDirectory).ok());
  for (const char* parent : {"/", "/var", "/var/lib"}) {
    EXPECT_TRUE(disk.disk().SyncDirectory(parent).ok());
  }
  Records records(disk.disk(), kLogDirectory, kCluster);
  EXPECT_TRUE(records.Open().ok());
  records.set_burst_bytes(burst_bytes);
  const Entry entry = EntryOf(std::string(entry_bytes, 'x'));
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

void FailEachCall(size_t entry_bytes, uint64_t burst_bytes) {
  int refused = 0;
  Attempt attempt{.call_failed = true};
  for (uint64_t call = 1; attempt.call_failed; ++call) {
    sim::FileSystem files;
    attempt = CheckpointWithFailure(files, call, entry_bytes, burst_bytes);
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

TEST(Checkpoint, SucceedsOnlyIfEarlierEntriesSurviveAPowerLoss) {
  FailEachCall(kEntryBytes, /*burst_bytes=*/0);
}

TEST(Checkpoint, FailsIfAnyBurstOfItsTableFails) {
  FailEachCall(/*entry_bytes=*/32 << 10, /*burst_bytes=*/32 << 10);
}

TEST(Checkpoint, WritesATableInBursts) {
  sim::FileSystem files;
  WatchedDisk disk(files);
  const Storage::Options options = SmallOptions();
  const auto storage = Storage::Open(disk.disk(), options);
  ASSERT_TRUE(storage.ok()) << storage.status();
  const Entry entry = EntryOf(std::string(64 << 10, 'x'));
  for (uint64_t position = 0; position < 48; ++position) {
    ASSERT_TRUE((*storage)->Absorb({{position, {1, kMe}, entry}}).ok());
  }
  uint64_t most_unsynced = 0;
  disk.on_call = [&] {
    uint64_t unsynced = 0;
    for (const auto& risk : files.ListAtRisk()) {
      if (risk.path.ends_with(".ldb")) unsynced += risk.bytes;
    }
    most_unsynced = std::max(most_unsynced, unsynced);
    return absl::OkStatus();
  };
  EXPECT_TRUE((*storage)->Checkpoint({}).ok());
  disk.on_call = nullptr;
  EXPECT_GE(most_unsynced, options.burst_bytes);
  EXPECT_LT(most_unsynced, 2 * options.burst_bytes);
}

// Returns the number of tables after 4 MiB of entries.
size_t TablesAfterWritesOf(size_t entry_bytes) {
  sim::FileSystem files;
  WatchedDisk disk(files);
  EXPECT_TRUE(disk.disk().MakeDirectories(kLogDirectory).ok());
  Records records(disk.disk(), kLogDirectory, kCluster);
  EXPECT_TRUE(records.Open().ok());
  const Entry entry = EntryOf(std::string(entry_bytes, 'x'));
  const uint64_t count = (4 << 20) / entry_bytes;
  for (uint64_t position = 0; position < count; ++position) {
    EXPECT_TRUE(records.Absorb({{position, {1, kMe}, entry}}).ok());
    // Such a checkpoint only syncs.
    if (position % 100 == 0) EXPECT_TRUE(records.Checkpoint({}).ok());
  }
  EXPECT_EQ(records.Read(0, count, 8 << 20)->entries.size(), count);
  return std::ranges::count_if(
      *disk.disk().List(std::string(kLogDirectory) + "/records"),
      [](const std::string& name) { return name.ends_with(".ldb"); });
}

TEST(Memtable, StaysSmallUnlessTheLogIsBusy) {
  EXPECT_EQ(TablesAfterWritesOf(2 << 10), 4);
  EXPECT_EQ(TablesAfterWritesOf(256 << 10), 0);
}

}  // namespace
}  // namespace quorate::log
