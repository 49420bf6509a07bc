// The suite for units needs systemd, and runs on a machine of
// prod/e2e/packages, which names a unit in CONTRACT_UNIT.

#include "prod/cmd/mesos/local_host/linux_host.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <vector>

#include "io/contract/local_host.h"

namespace quorate::io::contract {
namespace {

void OnThisMachine(const std::function<void(const HostUnderTest&)>& command) {
  prod::EventLoop loop;
  prod::LinuxHost host(loop);
  std::string directory = testing::TempDir() + "/host-XXXXXX";
  ASSERT_NE(mkdtemp(directory.data()), nullptr);
  command({host, host.disk().RealPath(directory).value(),
           host.Variable("CONTRACT_UNIT").value_or("")});
  EXPECT_EQ(host.disk().RemoveTree(directory), absl::OkStatus());
}

// `mesos backup /dev/stdout` must not replace that link.
TEST(LinuxHost, ALinkToAPipeExists) {
  prod::EventLoop loop;
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  EXPECT_TRUE(
      prod::LinuxHost(loop).Exists("/dev/fd/" + std::to_string(ends[1])));
}

INSTANTIATE_TEST_SUITE_P(Linux, LocalHostContract,
                         testing::Values(OnThisMachine));

GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(UnitsContract);
INSTANTIATE_TEST_SUITE_P(Linux, UnitsContract,
                         testing::ValuesIn(std::vector<OnHost>(
                             std::getenv("CONTRACT_UNIT") == nullptr ? 0 : 1,
                             OnThisMachine)));

}  // namespace
}  // namespace quorate::io::contract
