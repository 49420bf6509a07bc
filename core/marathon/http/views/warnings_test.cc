#include "core/marathon/http/views/warnings.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/testing/test_catalog.h"
#include "gtest/gtest.h"

namespace quorate::marathon {
namespace {

using absl::StrContains;

class WarningsTest : public testing::Test, protected TestCatalog {
 protected:
  void Put(const std::string& id, absl::string_view fields) {
    ASSERT_EQ(PutApp(id, absl::StrCat("{'cmd':'true',", fields, "}"),
                     UpdateMode::kReplace),
              "ok");
  }

  void Expose(const std::string& id, absl::string_view hosts,
              absl::string_view more_labels = "") {
    Put(id, absl::StrCat("'labels':{'HAPROXY_GROUP':'external',",
                         "'HAPROXY_0_VHOST':'", hosts, "'", more_labels, "}"));
  }

  // The sentences about `id`. The dry run of the last change must agree.
  std::string Of(const std::string& id) {
    const auto text = [&](WarningsById found) {
      return absl::StrJoin(found[id].Sentences(), "\n");
    };
    state_.catalog = catalog();
    state_.catalog.Apply(Inverse(last_change()));
    const std::string dry = text(FindWarnings(state_, last_change(), {id}));
    state_.catalog = catalog();
    EXPECT_EQ(text(cache_.Find(state_, {id})), dry);
    return dry;
  }

  State state_;
  WarningCache cache_;
};

TEST_F(WarningsTest, NamesAMisspeltLabelUntilItIsCorrected) {
  Expose("/a", "a.test", ",'HAPROXY_0_STICKEY':'true'");
  EXPECT_TRUE(StrContains(Of("/a"), "HAPROXY_0_STICKEY"));
  Expose("/a", "a.test", ",'HAPROXY_0_STICKY':'true'");
  EXPECT_EQ(Of("/a"), "");
}

TEST_F(WarningsTest, TheFirstAppKeepsAHostThroughItsOwnUpdates) {
  Expose("/shop", "shop.test");
  Expose("/new", "shop.test");
  EXPECT_TRUE(StrContains(Of("/new"), "already belongs to port 0 of /shop"));
  EXPECT_EQ(Of("/shop"), "");

  Expose("/shop", "shop.test,www.shop.test", ",'other':'label'");
  ASSERT_EQ(Commit(Restart(catalog(), "/shop", context().version)), "ok");
  EXPECT_EQ(Of("/shop"), "");
  EXPECT_NE(Of("/new"), "");

  ASSERT_EQ(Commit(Remove(catalog(), "/shop", context().version)), "ok");
  EXPECT_EQ(Of("/new"), "");
  Expose("/a", "shop.test");
  EXPECT_NE(Of("/a"), "");
  EXPECT_EQ(Of("/new"), "");
}

TEST_F(WarningsTest, AnOlderAppCannotTakeAHostOrAPortOfANewerOne) {
  Expose("/a", "a.test");
  Expose("/b", "b.test");
  Expose("/a", "b.test", ",'HAPROXY_0_PORT':'10001'");
  EXPECT_TRUE(StrContains(Of("/a"), "not serving b.test/"));
  EXPECT_TRUE(StrContains(Of("/a"), "not serving port 10001"));
  EXPECT_EQ(Of("/b"), "");

  const RunSpecPtr loser = catalog().FindSpec("/a");
  EXPECT_EQ(DecodeSpec(EncodeSpec(*loser)).value()->claims_since,
            last_change().version);
}

TEST_F(WarningsTest, TheAppsOfADeploymentGroupShareTheirHost) {
  for (const char* id : {"/blue", "/green"}) {
    Expose(id, "web.test", ",'HAPROXY_DEPLOYMENT_GROUP':'web'");
    EXPECT_EQ(Of(id), "");
  }
}

TEST_F(WarningsTest, OnlyAnAppWithoutAHostCanLoseTheHttpPort) {
  Expose("/b", "b.test", ",'HAPROXY_0_PORT':'80'");
  Expose("/c", "c.test", ",'HAPROXY_0_PORT':'80'");
  EXPECT_EQ(Of("/c"), "");
  Expose("/a", "", ",'HAPROXY_0_PORT':'80'");
  EXPECT_EQ(Of("/a") + Of("/b"), "");
  Expose("/d", "", ",'HAPROXY_0_PORT':'80'");
  EXPECT_TRUE(StrContains(Of("/d"), "already belongs to port 0 of /a"));
}

TEST_F(WarningsTest, AskingForOneThingCostsNeitherANameNorAHost) {
  Expose("/third", "third.test", ",'HAPROXY_0_PORT':'80'");
  Expose("/shop/db", "db.test");
  Expose("/db-shop", "db.test");
  EXPECT_TRUE(StrContains(Of("/db-shop"), "name db-shop leads to /shop/db"));
  Expose("/shop/db", "db.test", ",'HAPROXY_0_PORT':'80'");
  EXPECT_EQ(Of("/shop/db"), "");
  EXPECT_TRUE(StrContains(Of("/db-shop"), "name db-shop leads to /shop/db"));
  const RunSpecPtr holder = catalog().FindSpec("/shop/db");
  EXPECT_EQ(DecodeSpec(EncodeSpec(*holder)).value()->contested_claims,
            (std::map<std::string, Version>{{"port 80", holder->version}}));
}

TEST_F(WarningsTest, CoversPodsAndTheMembersOfOneGroup) {
  const std::string labels =
      "'labels':{'HAPROXY_GROUP':'external','HAPROXY_0_VHOST':'g.test'}";
  ASSERT_EQ(
      PostGroup(absl::StrCat(
          "{'id':'g','apps':[{'id':'a','cmd':'true',", labels,
          "}],'pods':[{'id':'p',", labels,
          ",'containers':[{'name':'c','resources':{},"
          "'exec':{'command':{'shell':'true'}},'endpoints':[{'name':'e'}],"
          "'artifacts':[{'uri':'hdfs://namenode/x'}]}]}]}")),
      "ok");
  EXPECT_EQ(Of("/g/a"), "");
  EXPECT_TRUE(StrContains(Of("/g/p"), "already belongs to port 0 of /g/a"));
  EXPECT_TRUE(StrContains(Of("/g/p"), "'hdfs' is not supported"));
}

TEST_F(WarningsTest, NamesWhatNoAgentCanHonour) {
  const auto with = [&](absl::string_view key, absl::string_view value) {
    Put("/a", absl::StrCat("'container':{'docker':{'image':'i','parameters':[",
                           "{'key':'", key, "','value':'", value, "'}]}}"));
    return Of("/a");
  };
  EXPECT_EQ(with("log-driver", "json-file"), "");
  EXPECT_TRUE(absl::StartsWith(with("link", "db:db"), "No instance can start"));
  Put("/a", "'uris':['s3://user:hunter2@bucket/x']");
  EXPECT_TRUE(StrContains(Of("/a"), "'s3' is not supported"));
  EXPECT_FALSE(StrContains(Of("/a"), "hunter2"));
}

TEST_F(WarningsTest, FollowsTheMastersAnswerAboutARole) {
  Put("/team/a", "'role':'team'");
  EXPECT_EQ(Of("/team/a"), "");
  state_.refused_roles["team"] = "not authorized";
  EXPECT_TRUE(StrContains(Of("/team/a"), "the role 'team' (not authorized)"));
  state_.refused_roles.clear();
  EXPECT_EQ(Of("/team/a"), "");
}

TEST_F(WarningsTest, RefusesLabelsThatMultiplyIntoTooManyRoutes) {
  std::string hosts = "h";
  std::string paths = "/p";
  for (int i = 1; i < 50; ++i) {
    absl::StrAppend(&hosts, ",h", i);
    absl::StrAppend(&paths, ",/p", i);
  }
  std::string app = "{'id':'a','cmd':'true','ports':[0,0,0],'labels':{'a':''";
  for (int port = 0; port < 3; ++port) {
    absl::StrAppend(&app, ",'HAPROXY_", port, "_VHOST':'", hosts, "','HAPROXY_",
                    port, "_PATH':'", paths, "'");
    EXPECT_EQ(TestCatalog().PostApp(app + "}}"), port < 2 ? "ok" : "/labels");
  }
}

TEST(WarningHeaders, AreShortAndValidWhateverTheTextHolds) {
  WarningsById warnings;
  warnings["/a"].obstacle = "x\r\nSet-Cookie: \"\\\xff";
  warnings["/b"].notes.assign(20, std::string(5000, '"'));
  const std::vector<std::string> values =
      WarningHeaders(warnings, /*stored=*/true);
  EXPECT_EQ(
      values.front(),
      R"(299 - "/a is stored but cannot run: x%0D%0ASet-Cookie: \"\\%FF")");
  EXPECT_TRUE(absl::EndsWith(values[1], R"(\"...")"));
  EXPECT_TRUE(StrContains(values.back(), "16 more not shown"));
  const std::string all = absl::StrJoin(values, "");
  EXPECT_LT(all.size(), 3500u);
  EXPECT_TRUE(std::ranges::all_of(all, absl::ascii_isprint));
}

}  // namespace
}  // namespace quorate::marathon
