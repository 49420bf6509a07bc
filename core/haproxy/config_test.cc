#include "core/haproxy/config.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"

namespace quorate::haproxy {
namespace {

using Labels = std::map<std::string, std::string>;

Service App(Labels labels,
            std::vector<ServicePort> ports = {{.number = 10000}}) {
  labels.emplace("HAPROXY_GROUP", "external");
  return {labels, ports};
}

BuiltConfig Build(const Services& services, const Settings& settings = {}) {
  return BuildConfig(services, settings, [](const io::Endpoint& address) {
    return address.port == 22 ? absl::AlreadyExistsError("in use")
                              : absl::OkStatus();
  });
}

std::string Names(const BuiltConfig& built) {
  return absl::StrJoin(
      built.config, " ",
      [](std::string* out, const auto& proxy) { *out += proxy.first; });
}

TEST(ServicesTest, OnlyServingEndpointsWithAnAddressAreServers) {
  const auto services = ParseServices(R"({"services": [{"id": "/a", "ports": [
      {"servicePort": 1, "protocol": "udp,tcp", "endpoints": [
        {"ip": "10.0.0.1", "port": 1, "state": "serving"},
        {"ip": "10.0.0.2", "port": 1, "state": "starting"},
        {"ip": "10.0.0.3", "port": 1, "state": "unhealthy"},
        {"ip": "10.0.0.4", "port": 1, "state": "stopping"},
        {"ip": "10.0.0.5", "port": 65537, "state": "serving"},
        {"ip": "10.0.0.6\n", "port": 1, "state": "serving"}]}]}]})");
  ASSERT_TRUE(services.ok());
  EXPECT_EQ(services->at("/a").ports.at(0).servers,
            (std::set<io::Endpoint>{{"10.0.0.1", 1}}));
  EXPECT_FALSE(ParseServices(R"({"message": "no leader"})").ok());
}

TEST(ConfigTest, GroupsSelectPorts) {
  const Services services = {{"/a/b", App({{"HAPROXY_1_GROUP", "internal"},
                                           {"HAPROXY_2_ENABLED", "false"}},
                                          {{.number = 1},
                                           {.number = 2},
                                           {.number = 3},
                                           {.number = 4, .tcp = false}})},
                             {"/plain", {.ports = {{.number = 5}}}}};
  EXPECT_EQ(Names(Build(services)), "a_b_1");
  EXPECT_EQ(Names(Build(services, {.groups = {"internal"}})), "a_b_2");
  EXPECT_EQ(Names(Build(services, {.groups = {"*"}})), "a_b_1 a_b_2 plain_5");
  EXPECT_TRUE(Build(services).problems.empty());
}

TEST(ConfigTest, NoLabelCanAddSyntax) {
  const Settings settings{.certificates = {"/site.pem"}};
  const Labels valid = {
      {"HAPROXY_0_VHOST", "a.test"},
      {"HAPROXY_0_PATH", "/p"},
      {"HAPROXY_0_PORT", "81"},
      {"HAPROXY_0_MODE", "http"},
      {"HAPROXY_0_BALANCE", "uri"},
      {"HAPROXY_0_BIND_ADDR", "10.0.0.1"},
      {"HAPROXY_0_SSL_CERT", "/site.pem"},
      {"HAPROXY_0_ENABLED", "true"},
      {"HAPROXY_0_STICKY", "true"},
      {"HAPROXY_0_USE_HSTS", "true"},
      {"HAPROXY_0_REDIRECT_TO_HTTPS", "true"},
      {"HAPROXY_0_HTTP_BACKEND_PROXYPASS_PATH", "/p"},
      {"HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/8"}};
  ASSERT_EQ(Names(Build({{"/a", App(valid)}}, settings)), "a_81");
  for (const auto& [name, value] : valid) {
    for (const char* attack : {"\nx", "\rx", "\tx", " }", " -f", "#", "'", "\"",
                               "\\", "$HOME", "%[src]", ";x", "(", "\xff"}) {
      Labels labels = valid;
      labels[name] += attack;
      const BuiltConfig built = Build({{"/a", App(labels)}}, settings);
      EXPECT_EQ(Names(built), "") << name << attack;
      ASSERT_EQ(built.problems.size(), 1) << name << attack;
      EXPECT_TRUE(absl::StrContains(*built.problems.begin(), name));
      EXPECT_FALSE(absl::StrContains(*built.problems.begin(), '\n'));
    }
  }
  EXPECT_EQ(Names(Build({{"/a b\nc", App({})}})), "a_b_c_10000");
}

TEST(ConfigTest, APortWithALabelThatCannotBeHonouredIsLeftOut) {
  for (const Labels& labels : std::vector<Labels>{
           {{"HAPROXY_0_AUTH", "user:hash"}},
           {{"HAPROXY_DEPLOYMENT_GROUP", "web"}},
           {{"HAPROXY_1_VHOST", "a.test"}},
           {{"HAPROXY_0_PATH", "/p"}},
           {{"HAPROXY_0_VHOST", "a.test"}, {"HAPROXY_0_MODE", "tcp"}},
           {{"HAPROXY_0_VHOST", "a.test"},
            {"HAPROXY_0_REDIRECT_TO_HTTPS", "true"}},
           {{"HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL", ""}},
           {{"HAPROXY_0_BIND_ADDR", "0.0.0.0"}},
           {{"HAPROXY_0_PORT", "80"}},
           {{"HAPROXY_0_PORT", "22"}}}) {
    const BuiltConfig built = Build({{"/bad", App(labels)}, {"/good", App({})}},
                                    {.bind_address = "127.0.0.1"});
    EXPECT_EQ(Names(built), "good_10000") << labels.begin()->first;
    EXPECT_EQ(built.problems.size(), 1) << labels.begin()->first;
  }
}

TEST(ConfigTest, TheLowerIdWinsAConflictAndTheLongerPathARequest) {
  const auto at = [](int port, const char* path) {
    return App({{"HAPROXY_0_VHOST", "A.test"}, {"HAPROXY_0_PATH", path}},
               {{.number = port}});
  };
  const BuiltConfig built = Build({{"/a", at(1, "/x")},
                                   {"/b", at(2, "/x/y")},
                                   {"/c", at(3, "/x")},
                                   {"/d", at(1, "/z")}});
  EXPECT_EQ(Names(built), "a_1 b_2");
  EXPECT_EQ(*built.problems.begin(),
            "not serving port 0 of /c: a.test/x already belongs to /a; change "
            "one of them");
  const std::string text = Render(built.config, {});
  EXPECT_LT(text.find("use_backend b_2"), text.find("use_backend a_1"));
}

TEST(ConfigTest, ServersAreAddedBeforeOthersAreRetired) {
  const Config first = {{"a", {.servers = {{"10.0.0.1", 1}}}}};
  const Config second = {{"a", {.servers = {{"10.0.0.2", 1}}}}};
  Config running = first;
  const auto update = [&](const Config& wanted) {
    return absl::StrJoin(UpdateServers(wanted, running), "; ");
  };
  EXPECT_EQ(update(second),
            "add server a/10.0.0.2_1 10.0.0.2:1 check inter 2s fall 3 rise 1; "
            "enable health a/10.0.0.2_1; enable server a/10.0.0.2_1; disable "
            "server a/10.0.0.1_1");
  EXPECT_EQ(update(first),
            "enable server a/10.0.0.1_1; disable server a/10.0.0.2_1");
  EXPECT_EQ(update(first), "");
  EXPECT_EQ(update({}), "disable server a/10.0.0.1_1");
  EXPECT_EQ(CountRetired(running), 2);
}

}  // namespace
}  // namespace quorate::haproxy
