#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "prod/platform/disk/disk.h"

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;

class RunAfterChangeTest : public testing::Test {
 protected:
  RunAfterChangeTest() {
    fs::create_directories(root_ / "directory");
    std::ofstream(file_) << "first";
  }
  ~RunAfterChangeTest() override { fs::remove_all(root_); }

  void Ask(const fs::path& path) {
    queue_->RunAfterChange({path}, [] {}, [this] { ++runs_; });
  }

  // The first pieces of plain work let the loop see pending events, and the
  // last follows any work that those have released.
  int Runs() {
    for (int turn = 0; turn < 3; ++turn) {
      bool done = false;
      queue_->Run([] {}, [&done] { done = true; });
      while (!done) loop_.RunOnce();
    }
    return runs_;
  }

  // Returns when a call is being held back.
  void AskUntilHeld() {
    for (int attempt = 0; attempt < 3; ++attempt) {
      runs_ = 0;
      Ask(file_);
      if (Runs() == 0) return;
    }
    FAIL() << "the work runs although nothing changes";
  }

  const fs::path root_ =
      fs::canonical(testing::TempDir()) /
      testing::UnitTest::GetInstance()->current_test_info()->name();
  const fs::path file_ = root_ / "directory/file";
  int runs_ = 0;
  EventLoop loop_;
  const std::unique_ptr<io::WorkQueue> queue_ =
      NewThreadWorkQueue(&loop_, "test");
};

TEST_F(RunAfterChangeTest, RunsOnlyOnceWithoutAChange) {
  Ask(file_);
  EXPECT_EQ(Runs(), 1);
  Ask(file_);
  std::ofstream(root_ / "directory/other") << "text";
  std::ifstream(file_).get();
  EXPECT_EQ(Runs(), 1);
}

TEST_F(RunAfterChangeTest, NoticesAChangeBetweenTwoCalls) {
  Ask(file_);
  ASSERT_EQ(Runs(), 1);
  std::ofstream(file_) << "second";
  Ask(file_);
  EXPECT_EQ(Runs(), 2);
}

TEST_F(RunAfterChangeTest, NoticesEachReplacement) {
  for (int round = 0; round < 3; ++round) {
    AskUntilHeld();
    const std::ifstream reader(file_);  // This keeps the old file alive.
    std::ofstream(root_ / "draft") << round;
    fs::rename(root_ / "draft", file_);
    EXPECT_EQ(Runs(), 1);
  }
}

TEST_F(RunAfterChangeTest, NoticesNewPermissionsAndRemoval) {
  AskUntilHeld();
  fs::permissions(file_, fs::perms::owner_read);
  EXPECT_EQ(Runs(), 1);
  AskUntilHeld();
  fs::remove(file_);
  EXPECT_EQ(Runs(), 1);
}

TEST_F(RunAfterChangeTest, NoticesThatADirectoryAboveHasMoved) {
  AskUntilHeld();
  fs::rename(root_ / "directory", root_ / "moved");
  EXPECT_EQ(Runs(), 1);
}

TEST_F(RunAfterChangeTest, NeverHoldsWorkOnFilesThatItCannotWatch) {
  fs::create_directory_symlink("directory", root_ / "link");
  for (const fs::path& path :
       {root_ / "missing", root_ / "link/file", fs::path("/proc/uptime")}) {
    runs_ = 0;
    for (int calls = 1; calls <= 3; ++calls) {
      Ask(path);
      EXPECT_EQ(Runs(), calls) << path;
    }
  }
}

}  // namespace
}  // namespace quorate::prod
