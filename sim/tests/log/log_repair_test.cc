// Replicas that get from the others what their own disks do not give them.

#include <gtest/gtest.h>

#include <functional>
#include <string>

#include "absl/strings/match.h"
#include "sim/log_cluster.h"
#include "sim/tests/log/log_workload.h"

namespace quorate::log {
namespace {

using std::chrono::seconds;

constexpr uint64_t kSectorBytes = sim::FileSystem::kSectorBytes;

sim::LogClusterOptions Options() {
  sim::LogClusterOptions options;
  options.log.scrub_interval = seconds(1);
  // Small segments make tables so short that the damage hits only their
  // indexes.
  options.log.segment_bytes = 1 << 20;
  return options;
}

class LogRepairTest : public testing::Test {
 protected:
  LogRepairTest() : log_(world_, Options()) {
    EXPECT_TRUE(Soon([&] { return log_.Converged(); }));
    log_.Elect(0);
    EXPECT_TRUE(Soon([&] { return log_.Leaders().size() == 1; }));
  }
  ~LogRepairTest() override {
    EXPECT_FALSE(world_.failure()) << *world_.failure();
  }

  bool Soon(const std::function<bool()>& condition) {
    return world_.RunUntil(condition, seconds(60));
  }
  void Append(int entries, size_t bytes) {
    for (int i = 0; i < entries; ++i) {
      const uint64_t before = log_.acknowledged();
      log_.Append(0, bytes);
      ASSERT_TRUE(Soon([&] { return log_.acknowledged() > before; }));
    }
    ASSERT_TRUE(Soon([&] { return log_.Converged(); }));
  }
  double Metric(const std::string& name) {
    return log_.status(1).metrics.at(name);
  }
  // Damages one byte, at that relative offset, in each table of running replica
  // 1.
  void DamageTables(double where) {
    for (auto& [path, file] : log_.Files(1)) {
      if (!absl::EndsWith(path, ".ldb") || file->content.empty()) continue;
      const double at = where * static_cast<double>(file->content.size());
      file->content[static_cast<size_t>(at)] ^= 0x20;
      file->durable = file->content;
    }
  }
  bool Repaired() {
    return log_.up(1) && Metric("log/repaired") > 0 &&
           Metric("log/damaged") == 0 && log_.Converged();
  }

  sim::World world_{1};
  sim::LogCluster log_;
};

// No reader asks for these entries any more.
TEST_F(LogRepairTest, WhatAScrubFindsIsFetched) {
  Append(20, 5000);
  // Into tables.
  log_.Kill(1);
  log_.Start(1);
  ASSERT_TRUE(Soon([&] { return log_.Converged(); }));
  ASSERT_EQ(Metric("log/damaged_found"), 0);
  DamageTables(0.5);
  EXPECT_TRUE(Soon([&] { return Repaired(); }));
  EXPECT_GT(Metric("log/damaged_found"), 0);
}

// It was whole when the disk was opened, and is not when it is delivered.
TEST_F(LogRepairTest, WhatIsDamagedBeforeItIsDeliveredIsFetched) {
  Append(100, 100000);
  log_.Kill(1);
  log_.Start(1);
  ASSERT_TRUE(Soon([&] { return log_.status(1).learned_upto > 5; }));
  ASSERT_LT(log_.status(1).learned_upto, log_.status(0).learned_upto);
  DamageTables(0.9);
  EXPECT_TRUE(Soon([&] { return Repaired(); }));
}

// The same on a full disk, where a record may only be waiting for space: it is
// not called damaged before there is some.
TEST_F(LogRepairTest, WhatIsDamagedOnAFullDiskIsFetchedWhenThereIsSpace) {
  Append(100, 100000);
  // Into tables: LevelDB needs little space to start again.
  log_.Kill(1);
  log_.Start(1);
  ASSERT_TRUE(Soon([&] { return log_.Converged(); }));
  log_.Kill(1);
  sim::FileSystem& files = log_.host(1).files();
  for (const auto& [path, file] : log_.Files(1)) {
    if (!absl::EndsWith(path, "/reserve")) continue;
    ASSERT_TRUE(WatchedDisk(files).disk().Remove(path).ok());
  }
  files.capacity = files.used() + (8 << 10);
  log_.Start(1);
  ASSERT_TRUE(Soon([&] { return log_.status(1).learned_upto > 5; }));
  ASSERT_LT(log_.status(1).learned_upto, log_.status(0).learned_upto);
  ASSERT_EQ(Metric("log/disk_full"), 1);
  DamageTables(0.9);
  world_.RunFor(seconds(20));
  ASSERT_TRUE(log_.up(1)) << log_.process(1).ended()->message;
  EXPECT_LT(log_.status(1).learned_upto, log_.status(0).learned_upto);
  EXPECT_EQ(Metric("log/damaged_found"), 0);
  files.capacity = 0;
  EXPECT_TRUE(Soon([&] { return Repaired(); }));
}

// While it delivers what it holds, or in a scrub: what is out of reach is not
// taken for damaged. The next process may read it.
TEST_F(LogRepairTest, WhatCannotBeReadEndsTheReplica) {
  Append(100, 100000);
  log_.Kill(1);
  for (const bool delivering : {true, false}) {
    SCOPED_TRACE(delivering);
    log_.Start(1);
    ASSERT_TRUE(Soon([&] {
      return delivering ? log_.status(1).learned_upto > 5 : log_.Converged();
    }));
    for (auto& [path, file] : log_.Files(1)) {
      if (!absl::EndsWith(path, ".ldb")) continue;
      for (uint64_t at = 0; at < file->content.size(); at += kSectorBytes) {
        file->unreadable.insert(at / kSectorBytes);
      }
    }
    ASSERT_TRUE(Soon([&] { return !log_.up(1); }));
    EXPECT_EQ(log_.process(1).ended()->code, io::kExitDiskFailure);
    for (auto& [path, file] : log_.Files(1)) file->unreadable.clear();
  }
  log_.Start(1);
  EXPECT_TRUE(Soon([&] { return log_.Converged() && log_.status(1).voting; }));
  EXPECT_EQ(Metric("log/damaged_found"), 0);
}

// What is learned waits in memory for space on the disk, up to a limit.
TEST_F(LogRepairTest, AFullDiskTakesOnlySoMuchIntoMemory) {
  log_.host(1).files().SetFull(true);
  for (int i = 0; i < 450; ++i) {
    const uint64_t before = log_.acknowledged();
    log_.Append(0, 100000);
    ASSERT_TRUE(Soon([&] { return log_.acknowledged() > before; }));
  }
  world_.RunFor(seconds(10));
  EXPECT_LT(log_.status(1).learned_upto, log_.status(0).learned_upto);
  log_.host(1).files().SetFull(false);
  EXPECT_TRUE(Soon([&] { return log_.Converged(); }));
}

}  // namespace
}  // namespace quorate::log
