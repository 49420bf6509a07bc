#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "core/agent/networks/name_files.h"
#include "core/network/addresses/names.h"
#include "core/network/overlay/host_plan.h"
#include "core/network/overlay/leases.h"

namespace quorate::overlay {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class LeasesTest : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(Configure("10.8.0.0/22").ok()); }

  absl::Status Configure(const std::string& range) {
    Settings settings;
    settings.set_range(range);
    return leases_.Configure(settings);
  }

  // Returns the subnet, or the error.
  std::string AddHost(const std::string& id, const char* wish = "") {
    Host host;
    host.set_subnet(ParseAddress(wish).value_or(0));
    const absl::Status status = leases_.PutHost(kHostPrefix + id, host);
    return status.ok()
               ? AddressText(leases_.table()[kHostPrefix + id].host().subnet())
               : status.ToString();
  }

  Service ServiceOf(const std::string& id) {
    return leases_.table()[kServicePrefix + id].service();
  }

  Service AddService(const std::string& id, const std::string& name,
                     const char* instance = "") {
    Service service;
    service.add_networks("/shop");
    service.add_names(name);
    if (const auto address = ParseAddress(instance)) {
      service.add_backends(*address);
      service.add_instances(*address);
    }
    EXPECT_TRUE(leases_.PutService(kServicePrefix + id, service).ok());
    return ServiceOf(id);
  }

  void AddServices(int count) {
    for (int i = 0; i < count; ++i)
      AddService(absl::StrCat(i), absl::StrCat(i));
  }

  Leases leases_{Table()};
};

TEST_F(LeasesTest, AReleasedSubnetIsReusedLast) {
  EXPECT_EQ(AddHost("a"), "10.8.1.0");
  leases_.Remove("host a");
  leases_ = Leases(leases_.table());
  EXPECT_EQ(AddHost("b"), "10.8.2.0");
  EXPECT_EQ(AddHost("c"), "10.8.3.0");
  EXPECT_EQ(AddHost("d"), "10.8.1.0");
  EXPECT_THAT(AddHost("e"), HasSubstr("--cluster_network that includes it"));
}

TEST_F(LeasesTest, AForgottenHostGetsItsSubnetOnlyIfThatIsFree) {
  AddServices(1);
  EXPECT_EQ(AddHost("a", "10.8.3.0"), "10.8.3.0");
  EXPECT_EQ(AddHost("b", "10.8.3.0"), "10.8.1.0");
  EXPECT_EQ(AddHost("c", "10.8.0.0"), "10.8.2.0");
}

TEST_F(LeasesTest, AWiderRangeServesThoseWhoWaitAndMovesNothing) {
  AddHost("a");
  AddServices(255);
  EXPECT_EQ(AddService("late", "late", "10.8.1.2").address(), 0);
  EXPECT_THAT(Configure("10.64.0.0/16").ToString(),
              HasSubstr("is not applied"));
  ASSERT_TRUE(Configure("10.8.0.0/16").ok());
  leases_.ServeWaiting();
  EXPECT_EQ(AddHost("a"), "10.8.1.0");
  EXPECT_EQ(AddressText(ServiceOf("late").address()), "10.8.2.0");
}

TEST_F(LeasesTest, AnOlderAppCannotTakeANameThatIsInUse) {
  AddService("old", "old");
  AddService("new", "db");
  EXPECT_THAT(AddService("old", "db").names(), ElementsAre());
  leases_.Remove("service new");
  leases_.ServeWaiting();
  EXPECT_THAT(ServiceOf("old").names(), ElementsAre("db"));
}

TEST_F(LeasesTest, TextThatCouldChangeAConfigurationIsRefused) {
  Service service;
  service.add_networks("/shop");
  service.add_names("db\"\n");
  EXPECT_FALSE(leases_.PutService("service a", service).ok());
  Host host;
  host.set_public_key("key\n[Peer]");
  EXPECT_FALSE(leases_.PutHost("host a", host).ok());
}

TEST_F(LeasesTest, AServiceThatWantsTheTunnelsPortKeepsAllElse) {
  Settings settings = leases_.table().settings();
  settings.set_port(4799);
  ASSERT_TRUE(leases_.Configure(settings).ok());
  Service service = AddService("db", "db", "10.8.1.2");
  service.set_backends(0, 7);
  for (const int number : {4800, 4801}) {
    Service::UdpPort& port = *service.add_udp_ports();
    port.set_published(number);
    port.set_target(number);
  }
  EXPECT_FALSE(leases_.PutService("service db", service).ok());
  const Service& stored = leases_.table()["service db"].service();
  EXPECT_THAT(stored.backends(), ElementsAre(7));
  EXPECT_THAT(stored.names(), ElementsAre("db", "udp-4801"));
  EXPECT_EQ(stored.udp_ports_size(), 1);
}

TEST_F(LeasesTest, AHostChangesOnlyWhatDiffers) {
  AddService("db", "db", "10.8.1.2");
  AddServices(200);
  const HostConfig config{.tag = "t", .range = "10.8.0.0/22"};
  HostPlan plan;
  plan.Apply(leases_.table().ToUpdate("host a"));
  plan.TakeAll(config);
  AddService("db", "db", "10.8.2.2");
  plan.Apply(leases_.table().ToUpdate("host a"));
  std::string text;
  for (const io::HostCall& call : plan.TakeChanges(config)) text += call.input;
  EXPECT_EQ(text,
            "delete element ip quorate_t backends { 10.8.0.1 . 0 }\n"
            "add element ip quorate_t backends { 10.8.0.1 . 0 : 10.8.2.2 }\n"
            "tasks.db.quorate.internal.\n"
            "tasks.db.quorate.internal. 0 A 10.8.2.2\n"
            "--orig-dst 10.8.0.1 --reply-src 10.8.1.2\n");
}

TEST(MetadataTest, OnlyMarkedTasksAreKeptFromIt) {
  const HostConfig config{.tag = "t", .range = "10.8.0.0/22"};
  HostPlan plan;
  plan.KeepFromMetadata("a", {*ParseAddress("10.8.1.2")});
  plan.AddTask("b", {.address = *ParseAddress("10.8.1.3"), .interface = "vb"});
  std::string text;
  for (const io::HostCall& call : plan.TakeAll(config)) text += call.input;
  EXPECT_THAT(text, HasSubstr("ip daddr 169.254.0.0/16 ip saddr @no_metadata "
                              "th dport != 53 reject"));
  // The attempt is recorded before it is rejected.
  EXPECT_LT(text.find("update @wants_metadata"),
            text.find("th dport != 53 reject"));
  EXPECT_THAT(text, HasSubstr("quorate_t no_metadata { 10.8.1.2 }"));
  EXPECT_THAT(text, testing::Not(HasSubstr("no_metadata { 10.8.1.3 }")));
  EXPECT_TRUE(plan.KeepFromMetadata("a", {}));
  EXPECT_EQ(plan.TakeChanges(config).at(0).input,
            "delete element ip quorate_t no_metadata { 10.8.1.2 }\n");
}

TEST(RestrictedPortsTest, TheRulesLastAsLongAsTheContainer) {
  const HostConfig config{.tag = "t", .range = "10.8.0.0/22"};
  const std::string flush = "flush chain ip quorate_t restricted\n";
  const std::string rule = "add rule ip quorate_t restricted tcp dport 31000 ";
  const std::string rules =
      flush + rule + "ip saddr 10.1.0.7/32 accept\n" + rule + "drop\n";
  HostPlan plan;
  plan.RestrictPorts("a", ParseRestrictedPorts("31000,10.1.0.7").value());
  EXPECT_EQ(plan.TakeChanges(config).at(0).input, rules);
  EXPECT_THAT(plan.TakeAll(config).at(1).input, testing::EndsWith(rules));
  plan.RestrictPorts("a", {});
  EXPECT_EQ(plan.TakeChanges(config).at(0).input, flush);
  for (const char* text : {"0", "65536", "80,", "80,10.0.0.1;drop", "80,a\nb"})
    EXPECT_FALSE(ParseRestrictedPorts(text).ok()) << text;
}

TEST(ClusterNames, TheShortNameStaysWithinTheGroup) {
  EXPECT_THAT(
      NamesOn("/shop/back", "/shop/db", "My_SQL"),
      ElementsAre("db.shop.back.shop", "db.back.shop", "my_sql.back.shop"));
  EXPECT_THAT(NamesOn("/shopping", "/shop/db", ""),
              ElementsAre("db.shop.shopping"));
}

TEST(ClusterNames, OnlyAddressesBecomeForwarders) {
  EXPECT_THAT(agent::NameServersOf("nameserver ns.test\nnameserver 127.0.0.53\n"
                                   "nameserver 192.0.2.1, 192.0.2.2\n"
                                   "nameserver fe80::1%eth0\n"),
              ElementsAre("127.0.0.53", "fe80::1%eth0"));
}

TEST(ClusterNames, TheHostAsksNoServerThatOnlyItCouldReach) {
  const HostConfig config{.range = "10.8.0.0/22"};
  EXPECT_TRUE(CanForwardTo({"192.0.2.1"}, config));
  for (const char* server : {"127.0.0.1", "0.0.0.0", "::1", "10.8.1.2"})
    EXPECT_FALSE(CanForwardTo({"192.0.2.1", server}, config)) << server;
}

TEST(ClusterNames, BadValuesAreRefused) {
  for (const char* name : {"/", "/a/", "/a/../b", "/a.b", "/A", "/a b", "cni"})
    EXPECT_FALSE(CheckNetworks({"/shop", name}).ok()) << name;
  for (const char* alias : {"tasks.db", "a..b", "a\nb", "*"})
    EXPECT_FALSE(CheckAliases(alias).ok()) << alias;
  for (const char* range : {"10.0.0.1/16", "10.0.0.0/23", "10.0.0/16",
                            "127.0.0.0/8", "10.0.0.0/16\n"})
    EXPECT_FALSE(CheckRange(range).ok()) << range;
}

}  // namespace
}  // namespace quorate::overlay
