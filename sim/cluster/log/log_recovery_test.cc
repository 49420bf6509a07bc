#include "sim/cluster/log/log_recovery.h"

#include <functional>
#include <string>

#include "absl/strings/match.h"
#include "core/base/enable_mutation.h"
#include "gtest/gtest.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""s;

// Returns the outcome for a log of three replicas with some entries, which
// `inject` damages while all are down. `inject` also informs the oracle.
std::string OutcomeAfter(const std::function<void(LogCluster&)>& inject,
                         Recovery expected) {
  World world(1);
  LogCluster log(world, {.replicas = 3, .builtin_election = true});
  world.RunUntil([&] { return log.Leaders().size() == 1; }, 30s);
  for (int i = 0; i < 5; ++i) {
    log.Append(log.Leaders().at(0));
    world.RunFor(1s);
  }
  EXPECT_EQ(log.acknowledged(), 5u);
  for (int i = 0; i < 3; ++i) log.Kill(i);
  inject(log);
  EXPECT_EQ(AwaitRecovery(world, log), expected);
  return world.failure().value_or("");
}

TEST(LogRecoveryTest, AcceptsCorrectBehavior) {
  EXPECT_EQ(OutcomeAfter([](LogCluster&) {}, Recovery::kMust), "");
  EXPECT_EQ(OutcomeAfter([](LogCluster& log) { log.LoseContents(1, false); },
                         Recovery::kMust),
            "");
  EXPECT_EQ(OutcomeAfter(
                [](LogCluster& log) {
                  log.Retire(0);
                  log.Retire(1);
                },
                Recovery::kMustNot),
            "");
  EXPECT_EQ(OutcomeAfter(
                [](LogCluster& log) {
                  for (int i = 0; i < 3; ++i) log.LoseContents(i, true);
                },
                Recovery::kMustNot),
            "");
}

// At first no replica can report anything, because the disks are not open yet.
TEST(LogRecoveryTest, ALogThatHaltsInSilence) {
  EnableMutation(Bug::kHaltUnexplained);
  const std::string said = OutcomeAfter(
      [](LogCluster& log) {
        log.Retire(0);
        log.Retire(1);
      },
      Recovery::kMustNot);
  EnableMutation(Bug::kNone);
  EXPECT_TRUE(absl::StrContains(said, "no member says so")) << said;
}

TEST(LogRecoveryTest, ALogThatHaltsAndMustGoOn) {
  const std::string said = OutcomeAfter(
      [](LogCluster& log) {
        for (int i = 0; i < 3; ++i) {
          log.LoseContents(i, false);
          log.SetDiskState(i, DiskState::kWhole);
        }
      },
      Recovery::kMust);
  EXPECT_TRUE(absl::StrContains(said, "the log must go on")) << said;
}

TEST(LogRecoveryTest, ALogThatGoesOnAndMustHalt) {
  const std::string said = OutcomeAfter(
      [](LogCluster& log) {
        for (int i = 0; i < 3; ++i) log.SetDiskState(i, DiskState::kLost);
      },
      Recovery::kMustNot);
  EXPECT_TRUE(absl::StrContains(said, "the log goes on although")) << said;
}

// Two of three continue. They remember more of the third than its disk does,
// although the oracle knows of no fault of that disk.
TEST(LogRecoveryTest, AMemberThatHasForgottenSomething) {
  const auto recover = [](DiskState known) {
    World world(1);
    LogCluster log(world, {.replicas = 3, .builtin_election = true});
    const auto serves = [&] { return log.Leaders().size() == 1; };
    world.RunUntil(serves, 30s);
    log.Kill(0);
    const FileSystem::NodePtr backup = log.Backup(0);
    log.Start(0);
    world.RunUntil(serves, 30s);
    world.RunFor(5s);
    log.Kill(0);
    log.Restore(0, backup);
    log.SetDiskState(0, known);
    EXPECT_EQ(AwaitRecovery(world, log), Recovery::kMust);
    EXPECT_TRUE(log.disks().WasQuarantined(0));
    return world.failure().value_or("");
  };
  EXPECT_EQ(recover(DiskState::kDoubtful), "");
  const std::string said = recover(DiskState::kWhole);
  EXPECT_TRUE(absl::StrContains(said, "replica0 has lost nothing, and"))
      << said;
}

// No other replica exists that could remind it.
TEST(LogRecoveryTest, AForgottenPromiseIsSeenWhenTheDiskIsOpened) {
  World world(1);
  LogCluster log(world, 3);
  const auto leads = [&](int i) {
    log.Elect(i);
    return world.RunUntil([&] { return log.Leaders() == std::vector{i}; }, 30s);
  };
  ASSERT_TRUE(world.RunUntil([&] { return log.Converged(); }, 30s));
  ASSERT_TRUE(leads(1));
  world.RunFor(1s);
  log.Kill(0);
  FileSystem& files = log.host(0).files();
  const FileSystem::NodePtr older = FileSystem::Copy(*files.root());
  log.Start(0);
  ASSERT_TRUE(world.RunUntil([&] { return log.status(0).voting; }, 30s));
  ASSERT_TRUE(leads(2));
  world.RunFor(1s);
  for (int i = 0; i < log.size(); ++i) log.Kill(i);
  log.Start(0);
  world.RunFor(1s);
  EXPECT_FALSE(world.failure()) << *world.failure();
  log.Kill(0);
  files.Replace(older);
  log.Start(0);
  world.RunFor(1s);
  const std::string said = world.failure().value_or("");
  EXPECT_TRUE(absl::StrContains(said, "replica0/disk0 promised ballot"))
      << said;
}

// The read is retried, and keeps returning errors.
TEST(LogRecoveryTest, WhatIsLostEverywhereIsNotRead) {
  World world(1);
  LogCluster log(world, 3);
  const auto serves = [&] { return AskForLeader(log) >= 0; };
  ASSERT_TRUE(world.RunUntil(serves, 30s));
  log.Append(AskForLeader(log));
  world.RunFor(5s);
  // At its start a replica brings the records to the disk.
  for (int i = 0; i < log.size(); ++i) log.Kill(i);
  log.HealAll();
  ASSERT_TRUE(world.RunUntil(serves, 30s));
  EXPECT_TRUE(world.RunUntil(HasReadAll(world, log, 0), 10s));
  for (int i = 0; i < log.size(); ++i) {
    for (auto& [path, file] : log.Files(i)) {
      if (!absl::StrContains(path, "/records/")) continue;
      for (char& byte : file->content) byte ^= 0x5a;
      file->durable = file->content;
    }
  }
  EXPECT_FALSE(world.RunUntil(HasReadAll(world, log, 0), 60s));
  EXPECT_FALSE(world.failure()) << *world.failure();
}

}  // namespace
}  // namespace quorate::sim
