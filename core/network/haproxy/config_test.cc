#include "core/network/haproxy/config.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/network/discovery/service.h"
#include "core/network/discovery/services.h"
#include "core/network/haproxy/saved_config.h"

namespace quorate::haproxy {
namespace {

using Labels = std::map<std::string, std::string>;

discovery::Service App(Labels labels,
                       std::vector<discovery::ServicePort> ports = {
                           {.number = 10000}}) {
  labels.emplace("HAPROXY_GROUP", "external");
  return {labels, ports};
}

BuiltConfig Build(const discovery::Services& services,
                  const Settings& settings = {}, const Holders& holders = {}) {
  return BuildConfig(
      services, settings,
      [](const io::Endpoint& address) {
        return address.port == 22 ? absl::AlreadyExistsError("in use")
                                  : absl::OkStatus();
      },
      holders);
}

std::string Names(const BuiltConfig& built) {
  return absl::StrJoin(
      built.config, " ",
      [](std::string* out, const auto& proxy) { *out += proxy.first; });
}

std::string Log(const BuiltConfig& built) {
  return absl::StrJoin(built.problems, " | ");
}

bool Has(const BuiltConfig& built, const std::string& text) {
  return absl::StrContains(Render(built.config, {}), text);
}

TEST(ConfigTest, TheStatisticsYieldTheirPortIfTheyHaveAnother) {
  const discovery::Services services = {{"/a", App({}, {{.number = 9090}})}};
  Settings settings = {.spare_stats_port = 5090};
  const BuiltConfig built = Build(services, settings);
  EXPECT_EQ(Log(built), "");
  EXPECT_TRUE(
      absl::StrContains(Render(built.config, settings), "bind 127.0.0.1:5090"));
  EXPECT_TRUE(absl::StrContains(Render({}, settings), "bind 127.0.0.1:9090"));
  settings.spare_stats_port = 22;
  EXPECT_TRUE(
      absl::StrContains(Log(Build(services, settings)), "--stats_port"));
}

TEST(ServicesTest, OnlyServingEndpointsWithAnAddressAreServers) {
  const auto services =
      discovery::ParseServices(R"({"services": [{"id": "/a", "ports": [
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
  EXPECT_FALSE(discovery::ParseServices(R"({"message": "no leader"})").ok());
}

// An app whose old version has the server 10.0.0.1, and its new one 10.0.0.2.
discovery::Services Upgrading(const Labels& old, const Labels& next) {
  discovery::Service service = App(next);
  service.versions = {
      App(old, {{.number = 10000, .servers = {{"10.0.0.1", 1}}}}),
      App(next, {{.number = 10000, .servers = {{"10.0.0.2", 1}}}})};
  return discovery::ParseServices(discovery::EncodeServices({{"/a", service}}))
      .value();
}

// Each claim, with the last digits of the servers that it leads to.
std::string Destinations(const discovery::Services& services) {
  std::map<std::string, std::string> digits;
  for (const auto& [name, proxy] : Build(services).config) {
    for (const std::string& claim : ClaimsOf(proxy.exposure)) {
      for (const auto& server : proxy.servers)
        digits[claim] += server.ip.back();
    }
  }
  return absl::StrJoin(digits, " ", absl::PairFormatter("="));
}

TEST(VersionsTest, AVersionInDoubtKeepsOnlyTheRoutesThatNoOtherServes) {
  discovery::Services services =
      Upgrading({{"HAPROXY_0_VHOST", "a,b"}}, {{"HAPROXY_0_VHOST", "b"}});
  std::vector<discovery::Service>& versions = services.at("/a").versions;
  versions[0].in_doubt = true;
  EXPECT_EQ(
      Destinations(discovery::ParseServices(discovery::EncodeServices(services))
                       .value()),
      "a/=1 b/=2 port 10000=2");
  versions[1].in_doubt = true;
  EXPECT_EQ(Destinations(services), "a/=1 b/=12 port 10000=12");
}

TEST(VersionsTest, ARouteLeadsToTheVersionsThatAskForIt) {
  const auto after = [](Labels next) {
    next.emplace("HAPROXY_0_VHOST", "a");
    return Destinations(Upgrading({{"HAPROXY_0_VHOST", "a"}}, next));
  };
  EXPECT_EQ(after({{"HAPROXY_0_VHOST", "b"}}), "a/=1 b/=2 port 10000=12");
  EXPECT_EQ(after({{"HAPROXY_0_VHOST", "a,b"}}), "a/=12 b/=2 port 10000=12");
  EXPECT_EQ(after({{"HAPROXY_0_PATH", "/x"}}), "a/=1 a/x=12 port 10000=12");
  EXPECT_EQ(after({{"HAPROXY_0_PORT", "81"}}), "a/=12 port 10000=1 port 81=2");
  EXPECT_EQ(after({{"HAPROXY_0_STICKY", "true"}}), "a/=12 port 10000=12");
  EXPECT_EQ(after({{"HAPROXY_GROUP", "typo"}}), "a/=1 port 10000=1");
  EXPECT_EQ(after({{"HAPROXY_0_BACKEND_PROTOCOL", "h2c"}}),
            "a/=1 port 10000=1");
  EXPECT_EQ(after({{"HAPROXY_0_BASIC_AUTH", "u:$5$s$" + std::string(43, 'a')}}),
            "a/=1 port 10000=1");
  for (const char* network : {"10.0.0.0/8", "invalid"}) {
    EXPECT_EQ(after({{"HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL", network}}),
              "a/=1 port 10000=1");
  }
}

TEST(VersionsTest, AProxyKeepsItsServersUntilItsRouteIsHandedOver) {
  const Labels host = {{"HAPROXY_0_VHOST", "a"}};
  const Config running = Build({{"/old", App(host, {{.number = 1}})},
                                {"/deleted", App({}, {{.number = 2}})}})
                             .config;
  const Config wanted = Build({{"/new", App(host, {{.number = 3}})}}).config;
  EXPECT_EQ(ProxiesToHandOver(wanted, running), std::set<std::string>{"old_1"});
}

TEST(VersionsTest, ARenamedAppServesBeforeTheReloadUnlessItsRulesDiffer) {
  const Labels host = {{"HAPROXY_0_VHOST", "a"}};
  const auto count_commands = [&](const Labels& labels) {
    Config running = Build({{"/old", App(host, {{.number = 1}})}}).config;
    Config wanted = Build({{"/new", App(labels, {{.number = 3}})}}).config;
    for (auto& [name, proxy] : wanted) proxy.servers = {{"10.9.9.9", 7}};
    return std::ranges::count(
        UpdateServers(wanted, running, ProxiesToHandOver(wanted, running)),
        "enable server old_1/10.9.9.9_7");
  };
  EXPECT_EQ(count_commands(host), 1);
  Labels guarded = host;
  guarded["HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL"] = "10.0.0.0/8";
  EXPECT_EQ(count_commands(guarded), 0);
}

TEST(ConfigTest, GroupsSelectPorts) {
  const discovery::Services services = {
      {"/a/b",
       App({{"HAPROXY_1_GROUP", "internal"}, {"HAPROXY_2_ENABLED", "false"}},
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
      const std::string marked = absl::StrCat(attack, "!mark");
      labels[name] += marked;
      const BuiltConfig built = Build({{"/a", App(labels)}}, settings);
      EXPECT_FALSE(absl::StrContains(Render(built.config, settings), "mark"))
          << name << attack;
      EXPECT_TRUE(absl::StrContains(Log(built), name)) << name << attack;
      EXPECT_FALSE(absl::StrContains(Log(built), '\n'));
    }
  }
  EXPECT_EQ(Names(Build({{"/a b\nc", App({})}})), "a_b_c_10000");
}

TEST(ConfigTest, APortThatMayLoseAnAccessRuleIsLeftOut) {
  for (const Labels& labels : std::vector<Labels>{
           {{"HAPROXY_0_AUTH", "user:hash"}},
           {{"HAPROXY_0_BASIC_AUTH", ""}},
           {{"HAPROXY_0_REQUEST_HEADERS", "a: b\rc"}},
           {{"HAPROXY_0_REQUEST_HEADERS", "a:"}, {"HAPROXY_0_MODE", "tcp"}},
           {{"HAPROXY_0_AUHT", "user:hash"}},
           {{"HAPROXY_1_AUTH", "user:hash"}},
           {{"HAPROXY_1_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/8"}},
           {{"HAPROXY_0_ENABLE", "false"}},
           {{"HAPROXY_0_ENABLED", "never"}},
           {{"HAPROXY_0_HTTP_FRONTEND_ACL", "acl a src 10.0.0.1"}},
           {{"HAPROXY_0_BACKEND_HEAD", "tcp-request content reject"}},
           {{"HAPROXY_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/8"}},
           {{"HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL", ""}},
           {{"HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/33"}},
           {{"HAPROXY_0_SSL_CERT", "/missing.pem"}},
           {{"HAPROXY_0_BIND_ADDR", "0.0.0.0"}},
           {{"HAPROXY_0_PORT", "9090"}},
           {{"HAPROXY_0_PORT", "22"}}}) {
    const BuiltConfig built =
        Build({{"/bad", App(labels)}, {"/good", App({}, {{.number = 1}})}},
              {.bind_address = "127.0.0.1"});
    EXPECT_EQ(Names(built), "good_1") << labels.begin()->first;
    EXPECT_EQ(built.problems.size(), 1) << labels.begin()->first;
  }
}

TEST(ConfigTest, AnyOtherLabelThatCannotBeHonouredLeavesThePortServed) {
  for (const Labels& labels : std::vector<Labels>{
           {{"HAPROXY_0_STICKEY", "true"}},
           {{"HAPROXY_0_STICKY", "very"}},
           {{"HAPROXY_0_MODE", "htp"}},
           {{"HAPROXY_0_BALANCE", "first"}},
           {{"HAPROXY_0_HTTP_BACKEND_REVPROXY_PATH", "/p"}},
           {{"HAPROXY_0_VHOST", "{{host}}"}},
           {{"HAPROXY_1_ENABLED", "false"}},
           {{"HAPROXY_VHOST", "a.test"}},
           {{"HAPROXY_0_PATH", "/p"}},
           {{"HAPROXY_0_VHOST", "a.test"}, {"HAPROXY_0_PATH", "p"}},
           {{"HAPROXY_0_VHOST", "a.test"},
            {"HAPROXY_0_REDIRECT_TO_HTTPS", "true"}}}) {
    const BuiltConfig built = Build({{"/a", App(labels)}});
    EXPECT_EQ(Names(built), "a_10000") << labels.begin()->first;
    EXPECT_EQ(built.problems.size(), 1) << Log(built);
    EXPECT_FALSE(Has(built, "use_backend"));
  }
}

TEST(ConfigTest, AnEmptyHostIsNone) {
  const BuiltConfig built =
      Build({{"/a", App({{"HAPROXY_0_VHOST", ""},
                         {"HAPROXY_0_REDIRECT_TO_HTTPS", "true"}})}});
  EXPECT_EQ(Names(built) + Log(built), "a_10000");
  EXPECT_FALSE(Has(built, "redirect"));
}

TEST(ConfigTest, AnHttpHealthCheckSelectsHttpMode) {
  const auto is_http = [](const char* protocol, const Labels& labels = {}) {
    const discovery::Service app =
        App(labels, {{.number = 1, .check = discovery::HealthCheck{protocol}}});
    return ExposureOf(app, 0, {}).value().value().http;
  };
  EXPECT_TRUE(is_http("HTTP"));
  EXPECT_TRUE(is_http("MESOS_HTTP"));
  EXPECT_FALSE(is_http("MESOS_TCP"));
  EXPECT_FALSE(is_http("HTTPS"));
  EXPECT_FALSE(is_http("HTTP", {{"HAPROXY_0_MODE", "tcp"}}));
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
  EXPECT_EQ(Names(built), "a_1 b_2 c_3 d_hosts0");
  EXPECT_EQ(*built.problems.begin(),
            "not serving a.test/x for port 0 of /c: it already belongs to port "
            "0 of /a; change one of them");
  EXPECT_TRUE(Has(built, "a.test:ROUTE/x a_1\n"));
  EXPECT_TRUE(Has(built, "a.test:ROUTE/x/y b_2\n"));
}

TEST(ConfigTest, TheRulesOfTheVirtualHostsDoNotGrowWithTheSites) {
  const auto frontend = [](int sites) {
    discovery::Services services;
    for (int i = 1; i <= sites; ++i) {
      const std::string name = "site" + std::to_string(i);
      services["/" + name] =
          App({{"HAPROXY_0_VHOST", name}, {"HAPROXY_0_PATH", "/api,/" + name}},
              {{.number = 10000 + i}});
    }
    const std::string text = Render(Build(services).config, {});
    const size_t start = text.find("frontend virtual_hosts");
    return text.substr(start, text.find("\n\n", start) - start);
  };
  EXPECT_EQ(frontend(1), frontend(50));
}

TEST(ConfigTest, TheChangedDefaultsOfHaproxy33AreOverridden) {
  EXPECT_TRUE(Has({}, "\n  no option abortonclose\n"));
  EXPECT_TRUE(Has({}, "\n  mworker-max-reloads 1000000\n"));
}

TEST(ConfigTest, OnlyLabelsChangeTheDefaultAlgorithm) {
  const auto algorithm = [](const Labels& labels) {
    return Build({{"/a", App(labels)}}, {.allow_templates = true})
        .config.at("a_10000")
        .exposure.balance;
  };
  EXPECT_EQ(algorithm({}), "");
  EXPECT_EQ(algorithm({{"HAPROXY_0_MODE", "http"}}), "leastconn");
  EXPECT_EQ(algorithm({{"HAPROXY_0_BALANCE", "roundrobin"}}), "roundrobin");
  EXPECT_EQ(algorithm({{"HAPROXY_0_BACKEND_HEAD", "balance {balance}"}}),
            "roundrobin");
}

TEST(ConfigTest, AServedAppKeepsItsClaimsThroughARestartAndABadLabel) {
  const discovery::Service shop = App({{"HAPROXY_0_VHOST", "shop.test"}});
  discovery::Services services = {{"/shop", shop}};
  const Holders saved =
      ReadSavedConfig(RenderHolders(Build(services).holders)).holders;
  services["/new"] = shop;
  EXPECT_EQ(Names(Build(services)), "new_10000");
  EXPECT_EQ(Names(Build(services, {}, saved)), "shop_10000");

  services["/shop"].labels["HAPROXY_0_AUTH"] = "x";
  const BuiltConfig refused = Build(services, {}, saved);
  EXPECT_EQ(Names(refused), "");
  EXPECT_EQ(refused.holders, saved);

  services.erase("/shop");
  EXPECT_EQ(Names(Build(services, {}, saved)), "new_10000");
}

TEST(ConfigTest, OnlyARouteThatWasPlainStaysSoUntilItsCertificate) {
  const Labels plain = {{"HAPROXY_0_VHOST", "a.test"},
                        {"HAPROXY_0_PORT", "none"}};
  Labels secure = plain;
  secure.insert(
      {{"HAPROXY_0_ACME", "true"}, {"HAPROXY_0_REDIRECT_TO_HTTPS", "true"}});
  const auto with = [&](const char* key, const std::string& value) {
    Labels labels = secure;
    labels[key] = value;
    return labels;
  };
  Holders saved;
  const auto refuses = [&](const Labels& labels, const Settings& given = {}) {
    const BuiltConfig built = Build({{"/a", App(labels)}}, given, saved);
    saved = ReadSavedConfig(RenderHolders(built.holders)).holders;
    return absl::StrContains(Render(built.config, given), "if https_only");
  };
  EXPECT_TRUE(refuses(secure));
  EXPECT_TRUE(refuses(secure));
  EXPECT_FALSE(refuses(with("HAPROXY_0_AUTH", "a bad label")));
  EXPECT_TRUE(refuses(secure));

  EXPECT_FALSE(refuses(plain));
  EXPECT_FALSE(refuses(secure));
  EXPECT_FALSE(refuses(secure));
  EXPECT_FALSE(
      refuses(secure, {.public_certificates = {.issued = {"a.test"}}}));
  EXPECT_TRUE(refuses(secure)) << "a lost certificate opens nothing";

  EXPECT_FALSE(refuses(plain));
  EXPECT_TRUE(refuses(with("HAPROXY_0_PATH", "/admin")));
  EXPECT_FALSE(refuses(plain));
  EXPECT_TRUE(
      refuses(with("HAPROXY_0_BASIC_AUTH", "u:$5$s$" + std::string(43, 'a'))));

  // Release 3.5 served such a site in plain HTTP, and saved only its holder.
  saved = ReadSavedConfig("# holder\ta.test/\t/a\n").holders;
  EXPECT_FALSE(refuses(secure));
}

TEST(ConfigTest, AnAllowListChecksTheVisitorUnlessItNamesOnlyProxies) {
  const struct {
    const char* list;
    const char* trusted;
    bool checks_visitor;
  } kCases[] = {{"10.0.0.0/8", "10.0.5.1", true},
                {"10.0.0.0/8", "10.0.0.0/8", true},
                {"10.0.5.0/24", "10.0.5.1", true},
                {"10.0.5.1 192.0.2.1", "10.0.5.1", true},
                {"10.0.5.1", "2001:db8::/32", true},
                {"10.0.5.1 10.0.5.2", "10.0.0.0/8", false},
                {"10.0.5.0/24", "10.0.5.9/24", false},
                {"198.18.0.0/15", "198.18.0.0/15", false}};
  for (const auto& each : kCases) {
    const BuiltConfig built = Build(
        {{"/a", App({{"HAPROXY_0_MODE", "http"},
                     {"HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL", each.list}})}});
    EXPECT_TRUE(absl::StrContains(
        Render(built.config, {}, {.trusted_proxies = {each.trusted}}),
        absl::StrCat("deny unless { ",
                     each.checks_visitor ? "var(txn.client) -m ip " : "src ",
                     each.list, " }")))
        << each.list << " behind " << each.trusted;
  }
}

TEST(ConfigTest, TheAppsOfADeploymentGroupShareABackend) {
  const auto colour = [](const char* started_at, int service_port,
                         std::set<io::Endpoint> servers) {
    return App({{"HAPROXY_DEPLOYMENT_GROUP", "web"},
                {"HAPROXY_DEPLOYMENT_STARTED_AT", started_at},
                {"HAPROXY_APP_ID", "/web"},
                {"HAPROXY_0_PORT", "81"}},
               {{.number = service_port, .servers = std::move(servers)}});
  };
  discovery::Services services = {
      {"/old", colour("2026-01-01", 1, {{"10.0.0.1", 1}, {"10.0.0.1", 2}})},
      {"/new", colour("2026-02-01", 2, {{"10.0.0.2", 1}})}};
  const auto servers = [&] {
    const BuiltConfig built = Build(services);
    EXPECT_EQ(Names(built) + Log(built), "web_81");
    return built.config.at("web_81").servers;
  };
  EXPECT_EQ(servers().size(), 3);
  services["/new"].labels["HAPROXY_DEPLOYMENT_TARGET_INSTANCES"] = "2";
  EXPECT_EQ(servers(),
            (std::set<io::Endpoint>{{"10.0.0.1", 2}, {"10.0.0.2", 1}}));
  services["/new"].ports[0].servers.clear();
  EXPECT_EQ(servers().size(), 2);
}

TEST(ConfigTest, ADeploymentGroupDropsNoAccessRule) {
  const std::string acl = "HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL";
  const discovery::Service member = App({{"HAPROXY_DEPLOYMENT_GROUP", "web"}});
  discovery::Services services = {{"/old", member}, {"/new", member}};
  services["/old"].labels["HAPROXY_DEPLOYMENT_STARTED_AT"] = "2026-01-01";
  services["/old"].labels[acl] = "10.0.0.0/8";
  services["/new"].since = 1;
  EXPECT_TRUE(Has(Build(services), "unless { src 10.0.0.0/8 }"));

  services["/new"].labels[acl] = "10.1.0.0/16";
  const BuiltConfig built = Build(services);
  EXPECT_EQ(built.config.at("web_10000").apps, std::set<std::string>{"/old"});
  EXPECT_TRUE(absl::StrContains(Log(built), "not serving port 0 of /new"));
}

TEST(ConfigTest, ADeploymentGroupDropsNoPassword) {
  const discovery::Service member = App({{"HAPROXY_DEPLOYMENT_GROUP", "web"}});
  discovery::Services services = {{"/old", member}, {"/new", member}};
  services["/new"].since = 1;
  services["/new"].labels["HAPROXY_0_BASIC_AUTH"] =
      "u:$5$s$" + std::string(43, 'a');
  const BuiltConfig built = Build(services);
  EXPECT_EQ(built.config.at("web_10000").apps, std::set<std::string>{"/old"});
  EXPECT_TRUE(absl::StrContains(Log(built), "its passwords"));
}

TEST(ConfigTest, Ipv6StaysOptInThroughRestarts) {
  EXPECT_FALSE(ReadSavedConfig("").ipv6_is_opt_in);
  EXPECT_TRUE(ReadSavedConfig("global\n").ipv6_is_opt_in);
  for (const bool is_opt_in : {false, true}) {
    const std::string text = Render({}, {}, {.ipv6_is_opt_in = is_opt_in});
    EXPECT_EQ(ReadSavedConfig(text).ipv6_is_opt_in, is_opt_in);
  }
}

TEST(ConfigTest, AnAppThatTheFirstReleaseServedKeepsItsClaims) {
  const Holders saved = ReadSavedConfig(R"(
frontend virtual_hosts
  use_backend z_api_2 if { var(txn.host) -m str a.test } { path_beg /v1 }
  use_backend shop_10000 if { var(txn.host) -m str a.test b.test }

listen shop_10000
  bind 0.0.0.0:10000
)")
                            .holders;
  EXPECT_EQ(saved, (Holders{{"a.test/v1", {"/z/api"}},
                            {"a.test/", {"/shop"}},
                            {"b.test/", {"/shop"}},
                            {"port 10000", {"/shop"}}}));
  // That release did not serve an app with an unknown label.
  const discovery::Services services = {
      {"/a", App({{"HAPROXY_0_VHOST", "a.test"}, {"HAPROXY_0_STICKEY", "1"}})},
      {"/shop", App({{"HAPROXY_0_VHOST", "a.test"}})}};
  EXPECT_EQ(Names(Build(services, {}, saved)), "shop_10000");
}

TEST(ConfigTest, ATemplateCannotLeaveItsProxy) {
  for (const auto& [key, text] : std::multimap<std::string, std::string>{
           {"BACKEND_HEAD", "backend {backend}\nglobal\n  maxconn 1"},
           {"BACKEND_HEAD", "\"global\""},
           {"BACKEND_HEAD", ".if 0"},
           {"BACKEND_HEAD", "mode {mood}"},
           {"BACKEND_HEAD", std::string(17 << 10, 'a')},
           {"BACKEND_HTTP_OPTIONS", "backend other"},
           {"BACKEND_SERVER_OPTIONS", "check inter 1s"},
           {"FRONTEND_BACKEND_GLUE", "bind {bindAddr}:{servicePort}"},
           {"FRONTEND_HEAD", "bind {bindAddr}:22"}}) {
    const BuiltConfig built = Build({{"/a", App({{"HAPROXY_0_" + key, text}})}},
                                    {.allow_templates = true});
    EXPECT_EQ(Names(built), "") << text;
    EXPECT_TRUE(absl::StrContains(Log(built), key)) << text;
  }
}

// The template may hold an access rule, which a TCP port would bypass.
TEST(ConfigTest, AnHttpTemplateIsNotSkippedOnATcpPort) {
  const BuiltConfig built = Build(
      {{"/a", App({{"HAPROXY_0_MODE", "tcp"},
                   {"HAPROXY_0_VHOST", "a.test"},
                   {"HAPROXY_0_BACKEND_HTTP_OPTIONS", "http-request deny"}})}},
      {.allow_templates = true});
  EXPECT_EQ(Names(built), "");
  EXPECT_TRUE(absl::StrContains(Log(built), "needs HTTP mode"));
}

TEST(ConfigTest, AProxyWithTemplatesKeepsItsServersUntilTheReload) {
  const Exposure exposure{.templates = {{"BACKEND_HEAD", "balance first"}}};
  Config running = {{"a", {exposure, {{"10.0.0.1", 1}, {"10.0.0.2", 1}}}}};
  const auto update = [&](const std::set<io::Endpoint>& servers) {
    return absl::StrJoin(UpdateServers({{"a", {exposure, servers}}}, running),
                         "; ");
  };
  EXPECT_EQ(update({{"10.0.0.2", 1}, {"10.0.0.3", 1}}),
            "disable server a/10.0.0.1_1");
  EXPECT_EQ(update({{"10.0.0.3", 1}}), "");
  EXPECT_EQ(update({}), "disable server a/10.0.0.2_1");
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

TEST(ConfigTest, OnlyTheTcpPortsOfAServiceHaveFallbacks) {
  discovery::Service app =
      App({}, {{.number = 21, .servers = {{"10.0.0.1", 1}}}});
  EXPECT_FALSE(Has(Build({{"/a", app}}), "backup"));
  app.gets_every_client = true;
  BuiltConfig built =
      Build(discovery::ParseServices(discovery::EncodeServices({{"/a", app}}))
                .value());
  EXPECT_TRUE(Has(built, "server 10.0.0.1_1 10.0.0.1:1 check inter 2s"));
  EXPECT_TRUE(Has(built, "server 10.0.0.1_1.fallback 10.0.0.1:1 backup\n"));
  EXPECT_EQ(absl::StrJoin(UpdateServers({}, built.config), "; "),
            "disable server a_21/10.0.0.1_1; "
            "disable server a_21/10.0.0.1_1.fallback");
  app.labels["HAPROXY_0_MODE"] = "http";
  EXPECT_FALSE(Has(Build({{"/a", app}}), "backup"));
}

TEST(ConfigTest, AProblemIsReportedWithTheCodeOfItsCause) {
  const discovery::Services site = {
      {"/a", App({{"HAPROXY_0_VHOST", "a.test"},
                  {"HAPROXY_0_REDIRECT_TO_HTTPS", "true"}})}};
  for (const auto& [cause, built] : std::map<Cause, BuiltConfig>{
           {Cause::kPortTaken, Build({{"/a", App({}, {{.number = 22}})}})},
           {Cause::kNoHttpPort, Build(site, {.http_port = 0})},
           {Cause::kNoHttps, Build(site)}}) {
    EXPECT_EQ(built.causes, (Causes{{Log(built), cause}}));
    EXPECT_EQ(ReportedCause(CodeOf(cause)), cause);
  }
  EXPECT_EQ(ReportedCause("unknown"), Cause::kOther);
}

}  // namespace
}  // namespace quorate::haproxy
