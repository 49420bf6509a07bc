#include "prod/containers/cgroups/paths.h"

#include "gtest/gtest.h"

namespace quorate::prod {
namespace {

constexpr char kV2[] =
    "25 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
    "30 25 0:26 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw,nsdelegate\n";

TEST(FindCgroupsTest, UnifiedHierarchy) {
  EXPECT_EQ(FindCgroups(kV2, "0::/system.slice/a.service\n", ""),
            CgroupPaths{.unified = "/sys/fs/cgroup/system.slice/a.service"});
  EXPECT_EQ(FindCgroups(kV2, "0::/\n", "").unified, "/sys/fs/cgroup");
  EXPECT_EQ(FindCgroups(kV2, "0::/a\n", "/b/").unified, "/sys/fs/cgroup/b");
}

TEST(FindCgroupsTest, V1WithHierarchiesMountedTogether) {
  const CgroupPaths paths = FindCgroups(
      "1 0 0:1 / /cg/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct\n"
      "2 0 0:2 / /cg/my\\040memory rw - cgroup cgroup rw,memory\n"
      "3 0 0:3 / /cg/cpuset rw - cgroup cgroup rw,cpuset\n",
      "3:cpuset:/x\n2:memory:/a:b\n1:cpu,cpuacct:/\n0::/\n", "");
  EXPECT_EQ(paths.Directories(),
            (std::vector<std::string>{"/cg/cpu,cpuacct", "/cg/my memory/a:b"}));
  EXPECT_EQ(paths.cpuacct, paths.cpu);
  EXPECT_FALSE(paths.IsV2(paths.cpu));
}

TEST(FindCgroupsTest, MountOfASubtree) {
  constexpr char kMount[] =
      "1 0 0:1 /docker/c /cg rw - cgroup cgroup rw,pids\n";
  EXPECT_EQ(FindCgroups(kMount, "1:pids:/docker/c/x\n", "").pids, "/cg/x");
  EXPECT_TRUE(FindCgroups(kMount, "1:pids:/docker/cc\n", "").empty());
  EXPECT_TRUE(FindCgroups(kV2, "0::/../outside\n", "").empty());
}

TEST(CgroupNumberTest, MatchesWholeKeys) {
  constexpr char kText[] = "oom_kill_disable 1\nunder_oom 0\noom_kill 3\n";
  EXPECT_EQ(CgroupNumber(kText, "oom_kill"), 3);
  EXPECT_EQ(CgroupNumber(kText, "oom"), 0);
  EXPECT_EQ(CgroupNumber("4096\n"), 4096);
  EXPECT_EQ(CgroupNumber("max\n"), 0);
}

}  // namespace
}  // namespace quorate::prod
