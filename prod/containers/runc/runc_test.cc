#include "prod/containers/runc/runc.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "prod/event_loop.h"

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;

TEST(Runc, DeletesTheStateOfCrunWithoutItsBundle) {
  const std::string root = testing::TempDir() + "/runc";
  const std::string bundle = root + "/bundles/ended";
  fs::create_directories(bundle);
  EventLoop loop;
  const auto runtime = NewOciRuntime(
      &loop, {.program = "false", .is_crun = true}, root, root, nullptr);
  ASSERT_EQ(runtime->ClaimBundle(bundle), absl::OkStatus());
  const fs::path states = fs::read_symlink(bundle + "/runtime-root");
  fs::create_directory(states / "ended");
  fs::create_directory(states / "live");
  fs::remove_all(bundle);

  // The second attempt finds nothing.
  for (int attempt = 0; attempt < 2; ++attempt) {
    bool done = false;
    const auto job = runtime->Delete(bundle, [&](const absl::Status& status) {
      EXPECT_EQ(status, absl::OkStatus());
      done = true;
    });
    while (!done) loop.RunOnce();
    EXPECT_FALSE(fs::exists(states / "ended"));
    EXPECT_TRUE(fs::exists(states / "live"));
  }
}

}  // namespace
}  // namespace quorate::prod
