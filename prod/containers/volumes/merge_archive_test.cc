#include "prod/containers/volumes/merge_archive.h"

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>
#include <string>

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;
// The content of each file. A directory has "/", and a link "->" and its
// target.
using Tree = std::map<std::string, std::string>;

class MergeArchiveTest : public testing::Test {
 protected:
  void SetUp() override {
    if (geteuid() != 0) GTEST_SKIP() << "only root can set owners";
    fs::remove_all(top_);
    fs::create_directories(volume_);
  }

  void Merge(const Tree& tree, uint32_t mode = 0755, uint32_t uid = 0) {
    using enum volumes::FileEntry::Type;
    volumes::Archive archive = {{"", {kDirectory, mode, "", uid}}};
    for (const auto& [path, text] : tree) {
      archive[path] = {text == "/" ? kDirectory : kFile, mode, text, uid};
      if (text.starts_with("->")) archive[path] = {kLink, 0, text.substr(2)};
    }
    const auto sent = volumes::DecodeArchive(volumes::EncodeArchive(archive));
    ASSERT_TRUE(sent.ok()) << sent.status();
    ASSERT_EQ(MergeArchive(*sent, volume_), absl::OkStatus());
  }

  void Write(const std::string& path, const std::string& text) {
    std::ofstream(volume_ / path) << text;
  }

  static Tree Listing(const fs::path& directory) {
    Tree tree;
    for (const auto& each : fs::recursive_directory_iterator(directory)) {
      std::ostringstream text;
      if (each.is_symlink()) {
        text << "->" << fs::read_symlink(each).string();
      } else if (each.is_regular_file()) {
        text << std::ifstream(each.path()).rdbuf();
      } else {
        text << (each.is_directory() ? "/" : "?");
      }
      tree[each.path().lexically_relative(directory)] = text.str();
    }
    tree.erase(".quorate-upload");
    return tree;
  }

  const fs::path top_ = fs::path(testing::TempDir()) / "merge";
  const fs::path volume_ = top_ / "volume";
};

TEST_F(MergeArchiveTest, AnUntouchedVolumeFollowsItsUploadsBothWays) {
  const Tree one = {
      {"a", "1"}, {"b", "/"}, {"b/c \n", "1"}, {"d", "1"}, {"e", "->a"}};
  const Tree two = {
      {"a", "2"}, {"b", "2"}, {"d", "/"}, {"d/f", "2"}, {"e", "->b"}};
  for (const Tree& tree : {one, two, one, Tree()}) {
    Merge(tree);
    EXPECT_EQ(Listing(volume_), tree);
  }
}

TEST_F(MergeArchiveTest, TheChangesOfTheServiceStay) {
  Merge({{"changed", "1"}, {"removed", "1"}, {"dropped", "1"}, {"d", "/"}});
  for (const char* path : {"changed", "dropped", "d/new"}) Write(path, "own");
  fs::remove(volume_ / "removed");
  Merge({{"changed", "1"}, {"removed", "1"}, {"added", "2"}}, 0777);
  EXPECT_EQ(Listing(volume_), (Tree{{"changed", "own"},
                                    {"dropped", "own"},
                                    {"d", "/"},
                                    {"d/new", "own"},
                                    {"added", "2"}}));
}

TEST_F(MergeArchiveTest, AnUploadSetsAsideWhatIsInItsWay) {
  Merge({{"a", "1"}, {"d", "/"}});
  for (const char* path : {"a", "b", "d/new"}) Write(path, "own");
  ASSERT_EQ(mkfifo((volume_ / "p").c_str(), 0600), 0);
  Merge({{"a", "2"}, {"b", "2"}, {"d", "2"}, {"p", "2"}});
  Write("a", "later");
  Merge({{"a", "3"}});
  EXPECT_EQ(Listing(volume_), (Tree{{"a", "3"},
                                    {".a.replaced-1", "own"},
                                    {".a.replaced-2", "later"},
                                    {".b.replaced-1", "own"},
                                    {".d.replaced-1", "/"},
                                    {".d.replaced-1/new", "own"},
                                    {".p.replaced-1", "?"}}));
}

TEST_F(MergeArchiveTest, OwnersAndModesChangeOnlyWithTheUpload) {
  const auto access = [&](const char* path) {
    struct stat info = {};
    stat((volume_ / path).c_str(), &info);
    return std::pair(info.st_mode & ALLPERMS, info.st_uid);
  };
  Merge({{"a", "1"}}, 0775, 33);
  EXPECT_EQ(access("a"), std::pair(0775U, 33U));
  ASSERT_EQ(chown(volume_.c_str(), 34, 0), 0);
  Merge({{"a", "2"}}, 0775, 33);
  EXPECT_EQ(access("."), std::pair(0775U, 34U));
  Merge({{"a", "2"}}, 0700, 35);
  EXPECT_EQ(access("."), std::pair(0700U, 35U));
  EXPECT_EQ(access("a"), std::pair(0700U, 35U));
}

TEST_F(MergeArchiveTest, ALinkOfTheServiceIsNotFollowed) {
  Merge({{"d", "/"}, {"d/a", "1"}, {"d/b", "1"}});
  fs::rename(volume_ / "d", top_ / "outside");
  fs::create_symlink("../outside", volume_ / "d");
  Merge({{"d", "/"}, {"d/a", "2"}});
  EXPECT_EQ(Listing(top_ / "outside"), (Tree{{"a", "1"}, {"b", "1"}}));
  EXPECT_EQ(
      Listing(volume_),
      (Tree{{"d", "/"}, {"d/a", "2"}, {".d.replaced-1", "->../outside"}}));
}

TEST_F(MergeArchiveTest, AMergeThatFailedHalfwayCanBeUndone) {
  const Tree one = {{"a", "1"}, {"b", "1"}, {"z", "/"}};
  Merge(one);
  fs::create_directory(volume_ / "z/.quorate-upload.new");
  const volumes::FileEntry directory = {volumes::FileEntry::Type::kDirectory,
                                        0755};
  const volumes::FileEntry file = {.data = "2"};
  ASSERT_FALSE(MergeArchive({{"", directory},
                             {"a", file},
                             {"c", file},
                             {"z", directory},
                             {"z/a", file}},
                            volume_)
                   .ok());
  fs::remove(volume_ / "z/.quorate-upload.new");
  ASSERT_EQ(Listing(volume_), (Tree{{"a", "2"}, {"c", "2"}, {"z", "/"}}));
  Merge(one);
  EXPECT_EQ(Listing(volume_), one);
}

TEST_F(MergeArchiveTest, ADamagedListCostsNoFile) {
  Merge({{"a", "1"}, {"b", "1"}});
  Write("a", "own");
  Write(".quorate-upload", "directory 0 ..\nnonsense\n");
  Merge({{"a", "1"}, {".quorate-upload", "exported"}});
  EXPECT_EQ(Listing(volume_),
            (Tree{{"a", "1"}, {".a.replaced-1", "own"}, {"b", "1"}}));
}

}  // namespace
}  // namespace quorate::prod
