#include "prod/platform/disk/memory_disk.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace quorate::prod {
namespace {

using Mode = io::Disk::Mode;
using Names = std::vector<std::string>;

TEST(MemoryDiskTest, WritesAtAnyOffset) {
  const auto disk = NewMemoryDisk();
  EXPECT_TRUE(absl::IsNotFound(disk->Open("/f", Mode::kReadWrite).status()));
  const auto file = *disk->Open("/f", Mode::kCreate);
  ASSERT_TRUE(file->WriteAt(2, "abc").ok());
  ASSERT_TRUE(file->WriteAt(4, "XY").ok());
  ASSERT_TRUE(file->WriteAt(1, "_").ok());
  ASSERT_TRUE(file->Append("!").ok());
  EXPECT_EQ(*disk->ReadFile("/f"), std::string("\0_abXY!", 7));
  std::string read;
  ASSERT_TRUE(file->ReadAt(99, 1, &read).ok());
  EXPECT_EQ(read, "");
  ASSERT_TRUE(disk->Open("/f", Mode::kCreateEmpty).ok());
  EXPECT_EQ(disk->Stat("/f")->size, 0);
}

TEST(MemoryDiskTest, RenamesAndRemovesWholeTrees) {
  const auto disk = NewMemoryDisk();
  ASSERT_TRUE(disk->MakeDirectories("/a/b/c").ok());
  ASSERT_TRUE(disk->WriteFileDurably("/a/b/f", "inside").ok());
  ASSERT_TRUE(disk->WriteFileDurably("/a/b2", "beside").ok());
  ASSERT_TRUE(disk->Rename("/a/b", "/a/d").ok());
  EXPECT_EQ(*disk->List("/a"), (Names{"b2", "d"}));
  EXPECT_EQ(*disk->ReadFile("/a/d/f"), "inside");
  EXPECT_TRUE(absl::IsFailedPrecondition(disk->Remove("/a/d")));
  ASSERT_TRUE(disk->RemoveTree("/a/d").ok());
  EXPECT_EQ(*disk->List("/a"), Names{"b2"});
  EXPECT_TRUE(absl::IsNotFound(disk->Stat("/a/d/f").status()));
}

TEST(MemoryDiskTest, ALockIsExclusiveUntilItIsDestroyed) {
  const auto disk = NewMemoryDisk();
  auto lock = *disk->Lock("/lock");
  EXPECT_TRUE(absl::IsFailedPrecondition(disk->Lock("/lock").status()));
  lock.reset();
  EXPECT_TRUE(disk->Lock("/lock").ok());
}

}  // namespace
}  // namespace quorate::prod
