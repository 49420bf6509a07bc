#include <gmock/gmock.h>

#include <string>

#include "core/agent/networks/cluster_attachment.h"
#include "core/agent/networks/cni.h"
#include "core/agent/networks/default_dns.h"
#include "core/agent/networks/name_files.h"
#include "core/agent/networks/network_plan.h"
#include "core/base/json/value.h"

namespace quorate::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

ContainerConfig Bridged(const std::string& protocol,
                        uint32_t host_port = 31000) {
  ContainerConfig config;
  config.container.set_type(config.container.DOCKER);
  auto& docker = *config.container.mutable_docker();
  docker.set_network(docker.BRIDGE);
  auto& mapping = *docker.add_port_mappings();
  mapping.set_host_port(host_port);
  mapping.set_container_port(53);
  mapping.set_protocol(protocol);
  return config;
}

TEST(NetworkPlan, RefusesWhatItCannotProvide) {
  EXPECT_FALSE(PlanNetworks(Bridged("icmp")).ok());
  EXPECT_FALSE(PlanNetworks(Bridged("tcp", 0)).ok());
  ContainerConfig config = Bridged("");
  ASSERT_TRUE(PlanNetworks(config).ok());
  config.container.set_hostname("a\n1.2.3.4 b");
  EXPECT_FALSE(PlanNetworks(config).ok());
  config.container.clear_hostname();
  config.container.add_network_infos()->set_name("blue");
  EXPECT_FALSE(PlanNetworks(config).ok());
  config.container.mutable_docker()->set_network(
      config.container.docker().USER);
  EXPECT_EQ(PlanNetworks(config).value().networks.at(0).port_mappings_size(),
            1);
}

TEST(NetworkPlan, AnAliasNeedsANamedNetwork) {
  ContainerConfig config = Bridged("tcp");
  auto& docker = *config.container.mutable_docker();
  auto& alias = *docker.add_parameters();
  alias.set_key("network-alias");
  alias.set_value("db");
  EXPECT_THAT(PlanNetworks(config).status().ToString(), HasSubstr("USER"));
  docker.set_network(docker.USER);
  config.container.add_network_infos()->set_name(kBridgeNetwork);
  EXPECT_THAT(PlanNetworks(config).status().ToString(),
              HasSubstr("default bridge"));
  config.container.mutable_network_infos(0)->set_name("blue");
  EXPECT_TRUE(PlanNetworks(config).ok());
}

TEST(OwnResolver, AContainerThatMayHaveAVpnAsksItsServersItself) {
  const overlay::HostConfig host{.range = "10.8.0.0/22"};
  NetworkRecord record;
  record.add_attachments()->set_result(
      R"({"interfaces": [{"name": "veth"}],)"
      R"("ips": [{"address": "10.8.1.2/24"}]})");
  for (const std::string power : {"NET_RAW", "NET_ADMIN", "privileged"}) {
    SCOPED_TRACE(power);
    ContainerConfig config = Bridged("tcp");
    auto& docker = *config.container.mutable_docker();
    docker.set_privileged(power == "privileged");
    auto& added = *docker.add_parameters();
    added.set_key("cap-add");
    added.set_value(docker.privileged() ? "NET_RAW" : power);
    NetworkPlan plan = PlanNetworks(config).value();
    plan.parameters.dns_servers = {"192.0.2.1"};
    NameSources sources{.parameters = plan.parameters};
    UseOwnResolver(host, sources);
    const bool is_forwarded = power == "NET_RAW";
    EXPECT_EQ(sources.cluster_servers.back(),
              is_forwarded ? "127.0.0.11" : "192.0.2.1");
    const auto task = LocalTaskOf(plan, record, "", {}).value();
    EXPECT_EQ(CanForwardTo(task.names.servers, host), is_forwarded);
  }
}

TEST(Cni, AppendsPortmapUnlessAPluginMapsPorts) {
  const auto request = PlanNetworks(Bridged("UDP,tcp")).value().networks.at(0);
  const auto added =
      PlanAttachment(R"({"type": "bridge", "mtu": 1400})", request, "eth0")
          .value();
  ASSERT_EQ(added.plugins_size(), 2);
  EXPECT_THAT(added.plugins(0).configuration(), HasSubstr(R"("mtu":1400,)"));
  const json::Value call =
      json::Parse(
          WithPreviousResult(added.plugins(1).configuration(), R"({"a": 1})"))
          .value();
  EXPECT_EQ(call["type"].AsString(), "portmap");
  EXPECT_EQ(call["prevResult"]["a"].AsInt(), 1);
  EXPECT_EQ(call["runtimeConfig"]["portMappings"].items().size(), 2u);
  const char* own =
      R"({"plugins": [{"type": "own", "capabilities": {"portMappings": true}}]})";
  EXPECT_EQ(PlanAttachment(own, request, "eth0")->plugins_size(), 1);
  EXPECT_FALSE(
      PlanAttachment(R"({"type": "../../bin/sh"})", request, "eth0").ok());
}

TEST(Cni, ReadsResultsOfAllVersions) {
  EXPECT_THAT(
      AddressesOf(
          R"({"ips": [{"address": "10.0.0.2/8"}, {"address": "fd00::2/64"}]})"),
      ElementsAre("10.0.0.2", "fd00::2"));
  EXPECT_THAT(AddressesOf(R"({"ip4": {"ip": "10.0.0.3/8"}})"),
              ElementsAre("10.0.0.3"));
}

TEST(HostsFile, HasTheDomainAndTheGateway) {
  NameSources sources{.host_network = false,
                      .hostname = "mail",
                      .addresses = {"10.8.2.2"},
                      .cni_result = R"({"ips": [{"gateway": "10.8.2.1"}]})"};
  sources.parameters.sysctls["kernel.domainname"] = "example.test";
  sources.parameters.hosts = {{"host.internal", "host-gateway"}};
  EXPECT_THAT(HostsFile(sources),
              HasSubstr("10.8.2.2 mail.example.test mail\n"));
  EXPECT_THAT(HostsFile(sources), HasSubstr("10.8.2.1 host.internal\n"));
}

TEST(ResolvConf, ReplacesALoopbackStubOutsideTheHostsNetwork) {
  NameSources sources{
      .resolv_conf = "nameserver 127.0.0.53 # stub\nsearch a b\n",
      .upstream_resolv_conf = "nameserver 10.0.0.1\n"};
  EXPECT_EQ(ResolvConf(sources), "nameserver 127.0.0.53\nsearch a b\n");
  sources.host_network = false;
  EXPECT_EQ(ResolvConf(sources), "nameserver 10.0.0.1\nsearch a b\n");
  sources.parameters.dns_servers = {"10.0.0.9"};
  EXPECT_EQ(ResolvConf(sources), "nameserver 10.0.0.9\nsearch a b\n");
}

TEST(DefaultDns, ANamedNetworkOverridesTheEntryForAll) {
  const auto entries = ParseDefaultDns(R"({"docker": [
      {"network_mode": "USER", "network_name": "blue",
       "dns": {"nameservers": ["10.0.0.1"]}},
      {"network_mode": "USER", "dns": {"nameservers": ["10.0.0.2"]}}]})")
                           .value();
  EXPECT_THAT(SelectDefaultDns(entries, true, "blue").servers,
              ElementsAre("10.0.0.1"));
  EXPECT_THAT(SelectDefaultDns(entries, true, "red").servers,
              ElementsAre("10.0.0.2"));
  EXPECT_TRUE(SelectDefaultDns(entries, true, kBridgeNetwork).servers.empty());
  EXPECT_TRUE(SelectDefaultDns(entries, false, "blue").servers.empty());
}

TEST(DefaultDns, TheHostNetworkTakesOnlyItsOwnEntry) {
  const auto entries = ParseDefaultDns(R"({
      "docker": [{"network_mode": "HOST", "dns": {"nameservers": ["10.0.0.1"]}}],
      "mesos": [{"network_mode": "CNI", "dns": {"nameservers": ["10.0.0.2"]}}]})")
                           .value();
  EXPECT_THAT(SelectDefaultDns(entries, true, kHostNetworkEntry).servers,
              ElementsAre("10.0.0.1"));
  EXPECT_TRUE(SelectDefaultDns(entries, true, "blue").servers.empty());
  EXPECT_TRUE(
      SelectDefaultDns(entries, false, kHostNetworkEntry).servers.empty());
}

TEST(DefaultDns, RefusesWhatItWouldIgnore) {
  for (
      const char* text :
      {"[]", R"({"dokcer": []})", R"({"mesos": [{"network_mode": "CNI"}]})",
       R"({"mesos": [{"network_mode": "BRIDGE", "dns": {"nameservers": ["::2"]}}]})",
       R"({"mesos": [{"network_mode": "CNI", "dns": {"nameservers": ["ns"]}}]})"}) {
    EXPECT_FALSE(ParseDefaultDns(text).ok()) << text;
  }
}

}  // namespace
}  // namespace quorate::agent
