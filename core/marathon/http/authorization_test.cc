#include "core/marathon/http/authorization.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/catalog/overlay.h"
#include "core/definitions/requests/group_edits.h"
#include "core/definitions/testing/test_catalog.h"
#include "core/security/rights/default_team.h"
#include "core/security/rights/rules.h"

namespace quorate::marathon {
namespace {

class AuthorizationTest : public testing::Test {
 protected:
  AuthorizationTest() { c_.rules.features = {"secrets", "external_volumes"}; }

  static json::Value Json(absl::string_view text) {
    return json::Parse(absl::StrReplaceAll(text, {{"'", "\""}})).value();
  }

  static rights::Caller As(const std::string& principal) {
    auto rules = rights::Rules::Parse(R"({"teams": {"shop": {
        "groups": ["/prod/shop"], "deploy": ["alice"], "administer": ["ann"],
        "users": ["shop"], "roles": ["*"], "host_paths": ["/srv/shop"],
        "low_ports": ["53"], "certificates": ["/shop.pem"],
        "balancer_groups": ["external"], "networks": ["/edge", "host", "bridge"],
        "secrets": ["shop"], "host_names": ["shop.test"]}}})");
    return {std::make_shared<const rights::Rules>(std::move(rules).value()),
            principal};
  }

  // "ok", or the refusal.
  std::string Verdict(const absl::StatusOr<Change>& change,
                      const std::string& principal = "alice") {
    EXPECT_TRUE(change.ok()) << change.status();
    if (!change.ok()) return "invalid";
    const absl::Status status =
        Authorize(As(principal), c_.catalog(), *change, "root");
    return status.ok() ? "ok" : std::string(status.message());
  }

  // Of repeated keys, the last counts.
  static std::string AppWith(absl::string_view fields) {
    return absl::StrCat(
        "{'id': '/prod/shop/web', 'cmd': 'true', 'user': 'shop', ", fields,
        "}");
  }

  std::string OfApp(absl::string_view fields) {
    SCOPED_TRACE(std::string(fields));
    return Verdict(CreateApp(c_.context(), Json(AppWith(fields))));
  }

  std::string OfPod(absl::string_view fields, absl::string_view container) {
    SCOPED_TRACE(absl::StrCat(fields, container));
    return Verdict(CreatePod(
        c_.context(),
        Json(absl::StrCat("{'id': '/prod/shop/pod', 'user': 'shop', ", fields,
                          "'containers': [{'name': 'a', ", container,
                          "'exec': {'command': {'shell': 'true'}}, "
                          "'resources': {'cpus': 1, 'mem': 32}}]}"))));
  }

  TestCatalog c_;
};

testing::AssertionResult Mentions(const std::string& text, const char* part) {
  return testing::AssertionResult(text.find(part) != text.npos) << text;
}

TEST_F(AuthorizationTest, EachThingThatAnAppAsksForIsBounded) {
  EXPECT_EQ(OfApp(R"('secrets': {'s': {'source': 'shop/db'}},
      'env': {'PW': {'secret': 's'}}, 'fetch': [{'uri': 'HTTPS://a.test/x'}],
      'labels': {'HAPROXY_0_VHOST': 'Shop.test'},
      'container': {'type': 'MESOS', 'docker': {'image': 'a'}, 'volumes': [
        {'hostPath': '/srv/shop/', 'containerPath': '/a', 'mode': 'RW'},
        {'hostPath': 'local', 'containerPath': '/b', 'mode': 'RW'}]})"),
            "ok");
  const std::pair<const char*, const char*> kCases[] = {
      {"'id': '/prod/shop2'", "lacks the right \"deploy\""},
      {"'user': null", "'root' in \"users\""},
      {"'role': 'prod'", "'prod' in \"roles\""},
      {"'executor': '/bin/x'", "'custom_executors'"},
      {"'uris': ['/etc/shadow']", "'local_files'"},
      {"'fetch': [{'uri': 'file:///etc/shadow'}]", "'local_files'"},
      {"'secrets': {'s': {'source': 'pay/db'}}", "'pay/db' in \"secrets\""},
      {"'labels': {'HAPROXY_0_VHOST': 'shop.test, pay.test'}", "'pay.test'"},
      {"'labels': {'HAPROXY_0_BACKEND_HEAD': 'x'}", "'haproxy_templates'"},
      {"'dependencies': ['/pay']", "lacks the right \"read\" for '/pay'"},
      {"'networks': [{'name': '/edge'}], 'container': {'type': 'MESOS', "
       "'portMappings': [{'containerPort': 7, 'protocol': 'udp', "
       "'labels': {'QUORATE_PUBLISHED_UDP': '5000'}}]}",
       "'udp_ports'"},
      {"'container': {'docker': {'image': 'a'}}", "'docker'"},
      {"'container': {'docker': {'image': 'a', 'privileged': true}}",
       "'privileged'"},
      {"'container': {'docker': {'image': 'a', "
       "'parameters': [{'key': 'pid', 'value': 'host'}]}}",
       "'pid=host' in \"docker_parameters\""},
      {"'container': {'type': 'MESOS', 'volumes': "
       "[{'hostPath': '/etc', 'containerPath': 'a', 'mode': 'RO'}]}",
       "'/etc' in \"host_paths\""},
      {"'container': {'type': 'MESOS', "
       "'linuxInfo': {'ipcInfo': {'mode': 'SHARE_PARENT'}}}",
       "'host_ipc'"},
      {"'container': {'type': 'MESOS', "
       "'linuxInfo': {'seccomp': {'unconfined': true}}}",
       "'seccomp'"}};
  for (const auto& [fields, refusal] : kCases) {
    EXPECT_TRUE(Mentions(OfApp(fields), refusal)) << fields;
  }
}

class NewTeamTest : public AuthorizationTest {
 protected:
  static rights::Caller Member() {
    auto rules = rights::Rules::Parse(
        absl::StrCat(R"({"teams": {"shop": {"deploy": ["alice"], )",
                     rights::DefaultTeamJson("shop").substr(1), "}}"));
    return {std::make_shared<const rights::Rules>(std::move(rules).value()),
            "alice"};
  }

  static std::string Container(absl::string_view fields) {
    return absl::StrCat(
        "{'id': '/shop/web', 'cmd': 'true', 'networks': [{'name': '/shop/a'}], "
        "'container': {'docker': {'image': 'a'}}, ",
        fields, "}");
  }

  static std::string Parameter(const char* key, const char* value) {
    return absl::StrCat(
        "'container': {'docker': {'image': 'a', 'parameters': [{'key': '", key,
        "', 'value': '", value, "'}]}}");
  }

  // The role of the app, or the refusal.
  std::string Deploy(absl::string_view fields) {
    EditContext context = c_.context();
    context.caller = &member_;
    const json::Value app = Json(Container(fields));
    const auto change = UpdateApp(context, std::string(app["id"].AsString()),
                                  app, UpdateMode::kMerge);
    if (!change.ok()) return change.status().ToString();
    const absl::Status status =
        Authorize(member_, c_.catalog(), *change, "root");
    return status.ok() ? change->specs.begin()->second.after->role
                       : status.ToString();
  }

  const rights::Caller member_ = Member();
};

TEST_F(NewTeamTest, AConfinedContainerRunsInTheTeamsRole) {
  for (const std::string& fields : std::vector<std::string>{
           Parameter("user", "0"), Parameter("init", "true"),
           Parameter("cap-add", "cap_chown"),
           Parameter("tmpfs", "/a:rw,size=1m"),
           Parameter("network", "none") + ", 'networks': [{'mode': 'host'}]",
           "'fetch': [{'uri': 'http://a.test/b'}]",
           "'id': '/shop-blog/web', 'networks': [{'name': '/shop-blog'}], "
           "'secrets': {'s': {'source': 'shop-blog/a'}}"})
    EXPECT_EQ(Deploy(fields), "shop") << fields;
}

TEST_F(NewTeamTest, AnOlderAppMovesIntoTheRoleWithAChange) {
  ASSERT_EQ(c_.PostApp(Container("'mem': 64")), "ok");
  EXPECT_EQ(Deploy("'instances': 2"), "*");
  EXPECT_EQ(Deploy("'mem': 65"), "shop");
}

TEST_F(NewTeamTest, WhatLeavesTheContainerOrTheTeamIsRefused) {
  const std::string on_host = "'networks': [{'mode': 'host'}]";
  const std::pair<std::string, const char*> kCases[] = {
      {"'container': {'type': 'MESOS'}", "'root' in"},
      {"'executor': '/bin/x'", "'root' in"},
      {"'uris': ['/etc/shadow']", "'root' in"},
      {on_host, "'root' in"},
      {on_host + ", 'uris': ['http://a.test/b'], " +
           Parameter("network", "none"),
       "'host' in"},
      {"'networks': [{'mode': 'container/bridge'}]", "'bridge' in"},
      {"'networks': [{'name': '/shopping'}]", "'/shopping' in"},
      {"'id': '/shopping/web'", "are in /shop and /shop-*"},
      {"'secrets': {'s': {'source': 'shopping/a'}}", "'shopping/a' in"},
      {"'role': '*', 'labels': {'HAPROXY_GROUP': 'a', 'HAPROXY_0_PORT': '80'}, "
       "'container': {'docker': {'image': 'a'}, 'portMappings': "
       "[{'containerPort': 80}]}",
       R"('*' in "roles", '80' in "low_ports")"}};
  for (const auto& [fields, refusal] : kCases)
    EXPECT_TRUE(Mentions(Deploy(fields), refusal)) << fields;
  for (const auto& [key, value] : {std::pair("pid", "host"),
                                   {"ipc", "host"},
                                   {"v", "/:/a"},
                                   {"privileged", "true"},
                                   {"cap-add", "ALL"},
                                   {"cap-add", "MKNOD"},
                                   {"device", "/dev/sda"},
                                   {"env-file", "/etc/a"},
                                   {"tmpfs", "/a:remount"},
                                   {"net", "host"},
                                   {"log-driver", "syslog"},
                                   {"ulimit", "rtprio=99"},
                                   {"sysctl", "kernel.core_pattern=a"},
                                   {"security-opt", "seccomp=unconfined"}})
    EXPECT_TRUE(Mentions(Deploy(Parameter(key, value)), "docker_parameters"))
        << key;
}

TEST_F(AuthorizationTest, NetworksAndAliasesOnSharedOnesAreBounded) {
  const auto on = [](const char* network, const char* aliases) {
    return absl::StrCat("'networks': [{'name': '", network,
                        "', 'labels': {'aliases': '", aliases, "'}}]");
  };
  EXPECT_EQ(OfApp(on("/prod/shop", "db, api.bank.test")), "ok");
  EXPECT_EQ(OfApp(on("/edge", "Shop.test")), "ok");
  for (const auto& [fields, refusal] :
       {std::pair(on("/prod", ""), "'/prod' in \"networks\""),
        {on("/edge", "shop.test, api.bank.test"), "'api.bank.test' in"},
        {on("/edge/pay", "db"), "'db' in \"host_names\""}}) {
    EXPECT_TRUE(Mentions(OfApp(fields), refusal));
    EXPECT_TRUE(Mentions(OfPod(fields + ",", ""), refusal));
  }
}

TEST_F(AuthorizationTest, ALimitAboveTheRequestNeedsAGrant) {
  EXPECT_EQ(OfApp("'mem': 32, 'resourceLimits': {'mem': 32, 'cpus': 1}"), "ok");
  for (const char* limit : {"'mem': 'unlimited'", "'mem': 129", "'cpus': 2"}) {
    const std::string field = absl::StrCat("'resourceLimits': {", limit, "}");
    EXPECT_TRUE(Mentions(OfApp(field), "'limits_above_requests'"));
    EXPECT_TRUE(Mentions(OfPod("", field + ","), "'limits_above_requests'"));
  }
}

TEST_F(AuthorizationTest, ANamedVolumeNeedsThePrivilegeAndItsGroup) {
  const auto with = [](const char* name) {
    return absl::StrCat(
        "'container': {'type': 'MESOS', 'volumes': [{'mode': 'RO', "
        "'containerPath': 'a', 'external': {'name': '",
        name, "'}}]}");
  };
  EXPECT_TRUE(Mentions(OfApp(with("rows")), "'unsized_volumes'"));
  const rights::Caller trusted(std::make_shared<const rights::Rules>(
                                   rights::Rules::Parse(R"({"teams": {"shop": {
        "groups": ["/prod/shop"], "deploy": ["alice"], "users": ["shop"],
        "roles": ["*"], "privileges": ["unsized_volumes"]}}})")
                                       .value()),
                               "alice");
  const auto verdict = [&](const char* name) {
    return Authorize(trusted, c_.catalog(),
                     CreateApp(c_.context(), Json(AppWith(with(name)))).value(),
                     "root")
        .ToString();
  };
  EXPECT_EQ(verdict("rows"), "OK");
  EXPECT_TRUE(Mentions(verdict("/pay/rows"), "for '/pay/rows'"));
}

TEST_F(AuthorizationTest, AStoredLimitIsKeptButNotRaisedWithoutAGrant) {
  const auto update = [&](absl::string_view body) {
    return Verdict(UpdateApp(c_.context(), "/prod/shop/web", Json(body),
                             UpdateMode::kMerge));
  };
  ASSERT_EQ(c_.PostApp(
                AppWith("'resourceLimits': {'mem': 256, 'cpus': 'unlimited'}")),
            "ok");
  EXPECT_EQ(update("{'cmd': 'id'}"), "ok");
  EXPECT_EQ(update("{'resourceLimits': {'mem': 200}}"), "ok");
  for (const char* body : {"{'resourceLimits': {'mem': 257}}", "{'mem': 32}"}) {
    EXPECT_TRUE(Mentions(update(body), "'limits_above_requests'"));
  }
}

TEST_F(AuthorizationTest, EachContainerOfAPodIsBounded) {
  EXPECT_EQ(OfPod("", ""), "ok");
  EXPECT_TRUE(Mentions(OfPod("", "'user': 'root',"), "'root'"));
  EXPECT_TRUE(Mentions(OfPod("'user': null,", ""), "'root'"));
  EXPECT_TRUE(Mentions(OfPod("", "'artifacts': [{'uri': 'file:///a'}],"),
                       "'local_files'"));
  EXPECT_TRUE(
      Mentions(OfPod("'volumes': [{'name': 'v', 'host': '/etc'}],",
                     "'volumeMounts': [{'name': 'v', 'mountPath': 'v'}],"),
               "'/etc'"));
}

TEST_F(AuthorizationTest, EachEndpointThatALoadBalancerServesIsBounded) {
  for (const char* protocols :
       {"'tcp'", "'udp', 'tcp'", "'udp,tcp'", "'tcp6'"}) {
    EXPECT_TRUE(Mentions(
        OfPod("'labels': {'HAPROXY_0_VHOST': 'pay.test'},",
              absl::StrCat("'endpoints': [{'name': 'web', 'hostPort': 0, ",
                           "'protocol': [", protocols, "]}],")),
        "'pay.test'"))
        << protocols;
  }
}

TEST_F(AuthorizationTest, ADefinitionBeyondTheBoundsIsScaledButNotRestored) {
  const std::string id = "/prod/shop/web";
  const auto update = [&](absl::string_view body) {
    return Verdict(UpdateApp(c_.context(), id, Json(body), UpdateMode::kMerge));
  };
  ASSERT_EQ(c_.PostApp(AppWith("'user': 'root'")), "ok");
  const std::string old =
      absl::StrCat("{'version': ", c_.Get(id, "version"), "}");
  EXPECT_EQ(update("{'instances': 2}"), "ok");
  EXPECT_EQ(Verdict(Restart(c_.catalog(), id, c_.context().version)), "ok");
  EXPECT_TRUE(Mentions(update("{'cmd': 'id'}"), "'root'"));

  ASSERT_EQ(c_.PutApp(id, "{'user': 'shop'}"), "ok");
  EXPECT_TRUE(Mentions(update(old), "'root'"));
  EXPECT_TRUE(Mentions(
      Verdict(UpdateGroup(c_.context(), "/prod/shop", Json(old))), "'root'"));
  EXPECT_TRUE(Mentions(Verdict(Inverse(c_.last_change())), "'root'"));
}

TEST_F(AuthorizationTest, AnotherTeamsClaimsCannotBeJoined) {
  ASSERT_EQ(c_.PostApp(R"({'id': '/pay', 'cmd': 'true', 'ports': [10001],
      'labels': {'HAPROXY_GROUP': 'x', 'HAPROXY_DEPLOYMENT_GROUP': 'pay'}})"),
            "ok");
  EXPECT_TRUE(Mentions(OfApp("'labels': {'HAPROXY_DEPLOYMENT_GROUP': 'pay'}"),
                       "'group pay', which another team uses"));
  EXPECT_TRUE(Mentions(OfApp("'labels': {'HAPROXY_0_PORT': '10001'}"),
                       "'port 10001', which another team uses"));
  EXPECT_EQ(OfApp("'ports': [10001]"), "ok");
}

TEST_F(AuthorizationTest, AnotherTeamsPathsCannotBeTaken) {
  const auto route = [](const char* id, const char* path,
                        const char* labels = "") {
    return absl::StrCat("'id': '", id, "', 'ports': [0], 'labels': {", labels,
                        "'HAPROXY_0_VHOST': 'shop.test', 'HAPROXY_0_PATH': '",
                        path, "'}");
  };
  ASSERT_EQ(c_.PostApp(AppWith(route("/pay", "/pay"))), "ok");
  ASSERT_EQ(c_.PostApp(AppWith(route("/blog", "/blog",
                                     "'QUORATE_EXCLUSIVE_PATHS': 'false', "))),
            "ok");
  EXPECT_EQ(OfApp(route("/prod/shop/web", "/blog/shop")), "ok");
  ASSERT_EQ(c_.PostApp(AppWith(route("/prod/shop/cart", "/pay/cart"))), "ok");
  for (const char* path : {"/pay/a", "/pay/login", "/payment"}) {
    EXPECT_TRUE(
        Mentions(OfApp(route("/prod/shop/web", path)), "from another team"));
  }
  for (const char* path : {"/", "/pa", "/shop", "/pay/cart/new"})
    EXPECT_EQ(OfApp(route("/prod/shop/web", path)), "ok");
  EXPECT_EQ(Verdict(UpdateApp(c_.context(), "/prod/shop/cart",
                              Json("{'cmd': 'id'}"), UpdateMode::kMerge)),
            "ok");
}

TEST_F(AuthorizationTest, LowPortsCertificatesAndBalancerGroupsAreBounded) {
  const std::pair<const char*, const char*> kCases[] = {
      {"'HAPROXY_0_PORT': '25'", "'25' in \"low_ports\""},
      {"'HAPROXY_0_PORT': '80'", "'80' in \"low_ports\""},
      {"'HAPROXY_0_SSL_CERT': '/pay.pem'", "'/pay.pem' in \"certificates\""},
      {"'HAPROXY_GROUP': 'external,*'", "'*' in \"balancer_groups\""},
      {"'HAPROXY_0_GROUP': 'inner'", "'inner' in \"balancer_groups\""},
      {"'HAPROXY_0_PORT': '80', 'HAPROXY_0_VHOST': 'shop.test'", "ok"},
      {"'HAPROXY_0_PORT': '53', 'HAPROXY_0_SSL_CERT': '/shop.pem'", "ok"}};
  for (const auto& [labels, verdict] : kCases) {
    const std::string fields = absl::StrCat("'labels': {", labels, "}");
    EXPECT_TRUE(Mentions(OfApp(fields), verdict));
    EXPECT_TRUE(Mentions(
        OfPod(fields + ",", "'endpoints': [{'name': 'a', 'hostPort': 0}],"),
        verdict));
  }
  ASSERT_EQ(c_.PostApp(AppWith("'labels': {'HAPROXY_0_PORT': '25'}")), "ok");
  EXPECT_EQ(Verdict(UpdateApp(c_.context(), "/prod/shop/web",
                              Json("{'cmd': 'id'}"), UpdateMode::kMerge)),
            "ok");
}

TEST_F(AuthorizationTest, AnAssignedPortIsNotOneThatALabelClaims) {
  ASSERT_EQ(c_.PostApp("{'id': '/pay', 'cmd': 'true', 'ports': [15000], "
                       "'labels': {'HAPROXY_0_PORT': '10000'}}"),
            "ok");
  EXPECT_EQ(OfApp("'ports': [0], 'labels': {'HAPROXY_GROUP': 'external'}"),
            "ok");
}

TEST_F(AuthorizationTest, AServicePortWithoutLabelsBelongsToTheFirstApp) {
  ASSERT_EQ(c_.PostApp(AppWith("'ports': [10001]")), "ok");
  ASSERT_EQ(c_.PostApp("{'id': '/pay', 'cmd': 'id', 'ports': [10001, 10002]}"),
            "ok");
  const auto label = [&](absl::string_view labels) {
    return Verdict(UpdateApp(c_.context(), "/prod/shop/web",
                             Json(absl::StrCat("{'labels': {", labels, "}}")),
                             UpdateMode::kMerge));
  };
  EXPECT_EQ(label("'HAPROXY_GROUP': 'external'"), "ok");
  EXPECT_TRUE(Mentions(label("'HAPROXY_0_PORT': '10002'"), "another team"));
}

TEST_F(AuthorizationTest, AnotherTeamsDnsNameIsRefused) {
  ASSERT_EQ(c_.PostApp("{'id': '/prod/eu-shop/db', 'cmd': 'true'}"), "ok");
  const char* refusal = "DNS name db-eu-shop-prod, which another team uses";
  EXPECT_TRUE(Mentions(OfApp("'id': '/prod/shop/db-eu'"), refusal));
  EXPECT_TRUE(Mentions(OfPod("'id': '/prod/shop/eu/db',", ""), refusal));
  ASSERT_EQ(c_.PostApp(AppWith("'id': '/prod/shop/us/db'")), "ok");
  EXPECT_EQ(OfApp("'id': '/prod/shop/db-us'"), "ok");
}

TEST_F(AuthorizationTest, OnlyATeamsAdministratorDestroysVolumes) {
  c_.rules.mesos_role = "marathon";
  ASSERT_EQ(c_.PostApp(AppWith(R"('container': {'type': 'MESOS', 'volumes': [
      {'containerPath': 'd', 'mode': 'RW', 'persistent': {'size': 1}}]})")),
            "ok");
  const auto deletion = DeleteGroup(c_.context(), "/prod/shop");
  EXPECT_TRUE(Mentions(Verdict(deletion), "\"administer\""));
  EXPECT_EQ(Verdict(deletion, "ann"), "ok");
}

TEST_F(AuthorizationTest, TheGroupsAboveATeamShowAndYieldOnlyItsOwn) {
  ASSERT_EQ(c_.PostApp(AppWith("'instances': 1")), "ok");
  ASSERT_EQ(c_.PostApp("{'id': '/prod/pay/db', 'cmd': 'true'}"), "ok");
  for (const char* body :
       {"{'scaleBy': 2}", "{'groups': []}", "{'enforceRole': true}",
        "{'dependencies': ['/x']}"}) {
    EXPECT_TRUE(
        Mentions(Verdict(UpdateGroup(c_.context(), "/prod", Json(body)), "ann"),
                 "lacks the right"))
        << body;
  }
  ASSERT_EQ(c_.PutGroup("/prod", "{'dependencies': ['/base']}"), "ok");
  const Change hiding = HidingOthers(As("alice"), c_.catalog(), {}, "/");
  const Overlay tree(c_.catalog(), hiding);
  ASSERT_EQ(tree.SpecsBelow("/").size(), 1u);
  EXPECT_EQ(tree.SpecsBelow("/")[0]->id, "/prod/shop/web");
  EXPECT_EQ(tree.GroupsBelow("/").size(), 2u);
  EXPECT_TRUE(tree.FindGroup("/prod")->dependencies.empty());
  EXPECT_EQ(WithoutOthersIds(As("alice"), c_.catalog(),
                             "a.test/ of /prod/shop/web is /prod/pay/db."),
            "a.test/ of /prod/shop/web is (another team's app).");
}

}  // namespace
}  // namespace quorate::marathon
