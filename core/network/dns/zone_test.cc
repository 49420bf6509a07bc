#include "core/network/dns/zone.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/network/dns/settings.h"

namespace quorate::dns {
namespace {

TEST(SettingsTest, OnlyAgentsOutsideTheAllowedNetworksGetAnEntry) {
  Settings settings{.allowed_networks = {"10.0.0.0/8"}, .allows_agents = true};
  const std::set<io::Endpoint> agents = {
      {"10.0.0.1", 5051}, {"192.0.2.7", 5051}, {"192.0.2.7", 5052}};
  EXPECT_EQ(
      RenderAgentAccess(settings, agents),
      absl::StrCat(kAgentsSection, "  access-control: 192.0.2.7/32 allow\n"));
  settings.allows_agents = false;
  EXPECT_EQ(RenderAgentAccess(settings, agents), "");
}

using discovery::Services;
using discovery::ServingInstance;
using Texts = std::set<std::string>;

ServingInstance OnAgent(const std::string& ip) {
  return {.task_id = "task on " + ip,
          .agent_ip = ip,
          .ports = {{"sql", {"tcp"}, 31000, 5432}}};
}

Zone ZoneOf(const Services& services) {
  return BuildZone(services, {.framework_name = "marathon"}, "mesos");
}

// "IP:PORT" for each SRV record of `name`.
Texts Resolve(Zone zone, const std::string& name) {
  Texts endpoints;
  for (const std::string& record : zone.records[name]) {
    const std::vector<std::string> words = absl::StrSplit(record, ' ');
    for (const std::string& address : zone.records.at(words.at(4))) {
      endpoints.insert(absl::StrCat(address.substr(2), ":", words[3]));
    }
  }
  return endpoints;
}

TEST(Zone, AnAppInAGroupHasBothNamesOfMesosDns) {
  const Zone zone =
      ZoneOf({{"/shop/eu/db",
               {.instances = {OnAgent("10.0.0.1"), OnAgent("10.0.0.2")}}}});
  for (const std::string name : {"db-eu-shop", "db.eu.shop"}) {
    for (const char* suffix : {".marathon", ".marathon.slave"}) {
      EXPECT_EQ(zone.records.at(name + suffix),
                (Texts{"A 10.0.0.1", "A 10.0.0.2"}));
    }
    for (const std::string& srv :
         {"_" + name + "._tcp.marathon", "_sql._" + name + "._tcp.marathon",
          "_" + name + "._tcp.marathon.slave"}) {
      EXPECT_EQ(Resolve(zone, srv),
                (Texts{"10.0.0.1:31000", "10.0.0.2:31000"}));
    }
  }
  EXPECT_FALSE(zone.records.contains("_db-eu-shop._udp.marathon"));
}

TEST(Zone, OnlyAContainerNetworkGivesTheContainersAddress) {
  ServingInstance instance = OnAgent("10.0.0.1");
  instance.container_ip = "192.168.0.7";
  instance.ports.push_back({"inner", {"tcp", "udp"}, 0, 80});
  Zone zone = ZoneOf({{"/db", {.instances = {instance}}}});
  EXPECT_EQ(zone.records["db.marathon"], Texts{"A 192.168.0.7"});
  EXPECT_EQ(zone.records["db.marathon.slave"], Texts{"A 10.0.0.1"});
  EXPECT_EQ(Resolve(zone, "_db._tcp.marathon"),
            (Texts{"10.0.0.1:31000", "192.168.0.7:80"}));
  EXPECT_EQ(Resolve(zone, "_inner._db._udp.marathon"), Texts{"192.168.0.7:80"});
  instance.bridged = true;
  zone = ZoneOf({{"/db", {.instances = {instance}}}});
  EXPECT_EQ(zone.records["db.marathon"], Texts{"A 10.0.0.1"});
  EXPECT_EQ(Resolve(zone, "_db._tcp.marathon"), Texts{"10.0.0.1:31000"});
}

TEST(Zone, ANewAppCannotTakeOrJoinTheNameOfAnOlderOne) {
  Services services = {
      {"/db-shop", {.since = 2, .instances = {OnAgent("10.0.0.9")}}},
      {"/shop/db", {.since = 1, .instances = {OnAgent("10.0.0.1")}}}};
  const Zone zone = ZoneOf(services);
  EXPECT_EQ(zone.records.at("db-shop.marathon"), Texts{"A 10.0.0.1"});
  ASSERT_EQ(zone.problems.size(), 1);
  EXPECT_TRUE(zone.problems.begin()->starts_with("/db-shop does not get"));
  services["/shop/db"].instances.clear();
  EXPECT_TRUE(ZoneOf(services).records.empty());
}

TEST(Zone, ALongIdIsNotCutToTheNameOfAnotherApp) {
  const std::string padded = "/team/db" + std::string(70, '-') + "x";
  Zone zone =
      ZoneOf({{padded, {.since = 1, .instances = {OnAgent("10.0.0.9")}}},
              {"/db", {.since = 2, .instances = {OnAgent("10.0.0.1")}}}});
  EXPECT_EQ(zone.records["db.marathon"], Texts{"A 10.0.0.1"});
  EXPECT_EQ(zone.records["db" + std::string(60, '-') + "x.marathon"],
            Texts{"A 10.0.0.9"});

  const std::string name(62, 'a');
  zone = ZoneOf(
      {{"/" + name, {.since = 1, .instances = {OnAgent("10.0.0.1")}}},
       {"/" + name + "b", {.since = 2, .instances = {OnAgent("10.0.0.9")}}}});
  EXPECT_EQ(Resolve(zone, "_" + name + "._tcp.marathon"),
            Texts{"10.0.0.1:31000"});
  EXPECT_EQ(zone.problems.size(), 1);
}

TEST(Zone, TheLeadersHaveNames) {
  const Zone zone =
      BuildZone({}, {"Marathon_2", "10.0.0.3", {"10.0.0.2", 5050}}, "mesos");
  EXPECT_EQ(zone.records.at("marathon-2"), Texts{"A 10.0.0.3"});
  EXPECT_EQ(zone.records.at("master"), Texts{"A 10.0.0.2"});
  EXPECT_EQ(Resolve(zone, "_leader._tcp"), Texts{"10.0.0.2:5050"});
  EXPECT_EQ(BuildZone({}, {"!"}, "mesos").problems.size(), 1);
}

TEST(Zone, AllMastersAndFrameworksHaveNames) {
  const Zone zone = BuildZone({},
                              {.framework_name = "marathon",
                               .master = {"10.0.0.2", 5050},
                               .servers = {{"master0", "10.0.0.1"},
                                           {"master1", "10.0.0.2"},
                                           {"Chronos", "10.0.0.3"},
                                           {"Master", "10.6.6.6"},
                                           {"leader", "10.6.6.6"}}},
                              "mesos");
  EXPECT_EQ(zone.records.at("master"), (Texts{"A 10.0.0.1", "A 10.0.0.2"}));
  EXPECT_EQ(zone.records.at("master0"), Texts{"A 10.0.0.1"});
  EXPECT_EQ(zone.records.at("chronos"), Texts{"A 10.0.0.3"});
  EXPECT_EQ(zone.records.at("leader"), Texts{"A 10.0.0.2"});
}

TEST(Zone, EveryNameIsValidWhateverUsersWrite) {
  ServingInstance instance = OnAgent("10.0.0.1");
  instance.ports[0].name = "x A 6.6.6.6\n$INCLUDE " + std::string(70, 'p');
  const std::string part = "/" + std::string(88, 'a');
  const Zone zone = BuildZone({{part + part, {.instances = {instance}}}},
                              {"marathon"}, std::string(60, 'd'));
  EXPECT_FALSE(zone.records.empty());
  EXPECT_FALSE(zone.problems.empty());
  for (const auto& [name, records] : zone.records) {
    EXPECT_LE(name.size() + 61, 253);
    for (const absl::string_view label : absl::StrSplit(name, '.')) {
      EXPECT_TRUE(!label.empty() && label.size() <= 63) << name;
      EXPECT_EQ(label.find_first_of(" \n$;"), label.npos) << name;
    }
  }
}

TEST(Zone, AnAnswerFitsIntoOneMessage) {
  Services services;
  for (int i = 0; i < 250; ++i) {
    services["/web"].instances.push_back(OnAgent(absl::StrCat("10.0.0.", i)));
  }
  EXPECT_EQ(Resolve(ZoneOf(services), "_web._tcp.marathon").size(),
            kMaxRecordsPerName);
}

TEST(Zone, AnAppWithThousandsOfPortsDoesNotSwellTheZone) {
  ServingInstance instance = OnAgent("10.0.0.1");
  for (int i = 1; i < 4096; ++i) {
    instance.ports.push_back({absl::StrCat("p", i), {"tcp"}, 31000, 80});
  }
  const Zone zone = ZoneOf({{"/web", {.instances = {instance}}}});
  EXPECT_TRUE(zone.records.contains("_p99._web._tcp.marathon"));
  EXPECT_FALSE(zone.records.contains("_p100._web._tcp.marathon"));
  EXPECT_EQ(zone.problems.size(), 1);
}

TEST(Settings, NameServersComeFromResolvConf) {
  const std::vector<io::Endpoint> expected = {{"10.0.0.1", 53},
                                              {"10.0.0.2", 53}};
  EXPECT_EQ(ParseNameServers("#nameserver 1.1.1.1\nnameserver 10.0.0.1 ;a\r\n"
                             "nameserver ::1\nsearch x\nnameserver\t10.0.0.2"),
            expected);
}

}  // namespace
}  // namespace quorate::dns
