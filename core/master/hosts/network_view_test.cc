#include "core/master/hosts/network_view.h"

#include <gmock/gmock.h>

#include "core/master/problems/checks.h"

namespace quorate::master {
namespace {

using testing::HasSubstr;

TEST(NetworkView, APendingEncryptionIsAProblemOnlyOnceItHasFailed) {
  const Cluster cluster;
  const overlay::Leases leases{overlay::Table()};
  NetworkCondition condition;
  condition.encryption = "it waits";
  EXPECT_THAT(NetworkJson(cluster, &leases, condition, {}),
              HasSubstr(R"("warnings":["warning: it waits"],"problems":[])"));
  condition.encryption_has_failed = true;
  EXPECT_THAT(NetworkJson(cluster, &leases, condition, {}),
              HasSubstr(R"("warnings":[],"problems":["it waits"])"));
}

TEST(NetworkView, NamesAHostThatCannotGuardItsPortsWhileTheNetworkIsOff) {
  const Cluster cluster;
  EXPECT_THAT(NetworkJson(cluster, nullptr, {}, {{"host2", "nft is missing"}}),
              testing::ContainsRegex("host2: warning: .*nft is missing"));
}

TEST(NetworkView, AHostsProblemOutlastsTheChangesOfItsMessage) {
  ProblemList found;
  AddNetworkProblems(R"({"problems":[
      "host2: wireguard-go did not start: 12:00:01 no TUN device",
      "host2: wireguard-go did not start: 12:00:06 no TUN device",
      "host3: wireguard-go did not start: 12:00:06 no TUN device"]})",
                     found);
  ASSERT_EQ(found.size(), 3);
  EXPECT_EQ(found[0].id(), found[1].id());
  EXPECT_NE(found[1].id(), found[2].id());
}

}  // namespace
}  // namespace quorate::master
