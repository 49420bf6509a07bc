#include "core/cli/setup/addresses.h"

#include <gtest/gtest.h>

namespace quorate::cli {
namespace {

TEST(ChooseAddressTest, TakesTheOnlyOneThatLeadsToOtherHosts) {
  std::vector<io::InterfaceAddress> all = {{"lo", "127.0.0.1"},
                                           {"docker0", "172.17.0.1"}};
  EXPECT_FALSE(ChooseAddress(all, "").ok());
  all.push_back({"eth0", "10.0.0.1"});
  EXPECT_EQ(ChooseAddress(all, "").value_or(""), "10.0.0.1");
  all.push_back({"eth1", "192.0.2.1"});
  EXPECT_EQ(ChooseAddress(all, "").status().message(),
            "this host has several addresses; choose one with --ip: 10.0.0.1 "
            "on eth0, 192.0.2.1 on eth1");
  EXPECT_EQ(ChooseAddress(all, "192.0.2.1").value_or(""), "192.0.2.1");
  EXPECT_FALSE(ChooseAddress(all, "192.0.2.2").ok());
  EXPECT_FALSE(ChooseAddress(all, "127.0.0.1").ok());
}

TEST(ChooseClusterNetworkTest, AvoidsAllRoutesButDefaultOnes) {
  std::vector<io::HostRoute> routes = {{"eth0", 0, 0}, {"tun0", 0, 1}};
  EXPECT_EQ(ChooseClusterNetwork(routes, "").value_or(""), "10.200.0.0/14");
  routes.push_back({"eth0", 0x0a000000, 8});
  EXPECT_EQ(ChooseClusterNetwork(routes, "").value_or(""), "172.20.0.0/14");
  routes.push_back({"eth1", 0xac170100, 24});
  EXPECT_EQ(ChooseClusterNetwork(routes, "").value_or(""), "100.80.0.0/14");
  EXPECT_TRUE(absl::IsFailedPrecondition(
      ChooseClusterNetwork(routes, "10.4.0.0/16").status()));
  for (const char* wrong :
       {"x", "10.0.0.0", "10.0.0.1/16", "10.0.0.0/24", "10.0.0.0/99"}) {
    EXPECT_TRUE(
        absl::IsInvalidArgument(ChooseClusterNetwork({}, wrong).status()))
        << wrong;
  }
}

}  // namespace
}  // namespace quorate::cli
