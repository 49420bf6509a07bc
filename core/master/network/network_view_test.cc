#include "core/master/network/network_view.h"

#include <gmock/gmock.h>

#include <memory>
#include <utility>

#include "core/master/problems/checks.h"

namespace quorate::master {
namespace {

using testing::HasSubstr;

TEST(NetworkView, NamesTheAgentsThatLeaveAUdpPortClosed) {
  Cluster cluster;
  NetworkCondition condition;
  for (const char* name : {"old", "new"}) {
    auto agent = std::make_unique<Agent>();
    agent->id = name;
    agent->info.set_hostname("10.0.0.1");
    cluster.AddAgent(std::move(agent));
    condition.agents[name] = {.host_name = name};
  }
  condition.agents["new"].report.set_encryption_obstacle("");
  overlay::Leases leases{overlay::Table()};
  overlay::Settings settings;
  settings.set_range("10.8.0.0/22");
  ASSERT_TRUE(leases.Configure(settings).ok());
  EXPECT_THAT(NetworkJson(cluster, &leases, condition),
              HasSubstr(R"("hosts_without_udp_ports":["old"],"warnings":[])"));

  overlay::Service service;
  service.add_networks("/shop");
  overlay::Service::UdpPort& port = *service.add_udp_ports();
  port.set_published(69);
  port.set_target(69);
  ASSERT_TRUE(leases.PutService("service tftp", service).ok());
  EXPECT_THAT(NetworkJson(cluster, &leases, condition),
              HasSubstr("old: warning: published UDP ports are closed"));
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
