#include "core/resources/match.h"

#include <gtest/gtest.h>

#include <string>

namespace quorate {
namespace {

// "taken | missing"
std::string Match(absl::string_view offered, absl::string_view wanted) {
  const ResourceMatch match = MatchResources(*Resources::ParseText(offered),
                                             *Resources::ParseText(wanted));
  return match.taken.ToText() + " | " + match.missing.ToText();
}

TEST(MatchResourcesTest, TakesReservedResourcesFirst) {
  EXPECT_EQ(Match("cpus:4;cpus(web):2;mem(web):512", "cpus:1;mem:128"),
            "cpus(web):1;mem(web):128 | ");
  EXPECT_EQ(Match("cpus:4;cpus(web):2", "cpus:2.5"), "cpus:0.5;cpus(web):2 | ");
  EXPECT_EQ(Match("ports:[1-5];ports(web):[6-9]", "ports:[4-7]"),
            "ports:[4-5];ports(web):[6-7] | ");
  EXPECT_EQ(Match("s:{a};s(web):{b,c}", "s:{a,b}"), "s:{a};s(web):{b} | ");
}

TEST(MatchResourcesTest, ServesRequestsForAReservationBeforePlainOnes) {
  EXPECT_EQ(Match("cpus:1;cpus(web):2", "cpus:1;cpus(web):2"),
            "cpus:1;cpus(web):2 | ");
  EXPECT_EQ(Match("cpus:4", "cpus(web):1"), " | cpus(web):1");
}

TEST(MatchResourcesTest, ReportsWhatIsMissing) {
  EXPECT_EQ(Match("cpus:2;mem:64", "cpus:100;mem:32;cpu:1"),
            "cpus:2;mem:32 | cpu:1;cpus:98");
  EXPECT_EQ(Match("ports:[1-5]", "ports:[5-6]"), "ports:[5-5] | ports:[6-6]");
}

TEST(MatchResourcesTest, LeavesSpecialDisksAlone) {
  EXPECT_EQ(Match(R"([{"name":"disk","type":"SCALAR","scalar":{"value":9},
                       "disk":{"source":{"type":"MOUNT",
                                         "mount":{"root":"/m"}}}}])",
                  "disk:1"),
            " | disk:1");
}

}  // namespace
}  // namespace quorate
