#include "prod/containers/cgroups/host_reserve.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <string>

namespace quorate::prod {
namespace {

// Plain files stand for the cgroup of a full host that has just been upgraded.
TEST(HostReserveTest, WaitsUntilTheRunningContainersFit) {
  std::string root = testing::TempDir() + "/reserve-XXXXXX";
  ASSERT_NE(mkdtemp(root.data()), nullptr);
  const auto put = [&](const char* file, const std::string& text) {
    std::ofstream(root + "/" + file) << text;
  };
  const CgroupPaths paths{.unified = root, .memory = root, .pids = root};
  const std::string too_much = "1000000000000000";
  put("memory.max", "max");
  put("pids.max", "max");
  put("memory.current", too_much);
  put("pids.current", too_much);
  EXPECT_TRUE(absl::IsUnavailable(ReserveForHost(paths)));
  EXPECT_EQ(ReadCgroupFile(root, "memory.max"), "max");
  EXPECT_EQ(ReadCgroupFile(root, "pids.max"), "max");

  put("memory.stat", "inactive_file " + too_much);
  put("pids.current", "1");
  EXPECT_TRUE(ReserveForHost(paths).ok());
  EXPECT_GT(CgroupNumber(ReadCgroupFile(root, "memory.max")), 0U);
  EXPECT_GT(CgroupNumber(ReadCgroupFile(root, "pids.max")), 0U);
}

}  // namespace
}  // namespace quorate::prod
