#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/requests/group_edits.h"
#include "core/definitions/requests/label_selector.h"
#include "core/definitions/testing/test_catalog.h"
#include "gtest/gtest.h"

namespace quorate::marathon {
namespace {

class RequestTest : public testing::Test, protected TestCatalog {
 protected:
  // A body that asks for the current version.
  std::string VersionBody() const {
    return absl::StrCat("{'version':'", FormatTimestamp(catalog().version()),
                        "'}");
  }
  bool Restarted(const std::string& id) const {
    return last_change().specs.at(id).Restarts();
  }
};

using AppRequests = RequestTest;
using GroupRequests = RequestTest;

TEST_F(AppRequests, ScalingKeepsTheConfiguration) {
  ASSERT_EQ(PostApp("{'id':'a','cmd':'true','ports':[0],'healthChecks':[{}]}"),
            "ok");
  EXPECT_EQ(PostApp("{'id':'a','cmd':'true'}"), "ALREADY_EXISTS");
  const std::string checks = Get("/a", "healthChecks");
  ASSERT_EQ(PutApp("/a", "{'instances':3,'id':'ignored','cmd':null}"), "ok");
  EXPECT_FALSE(Restarted("/a"));
  EXPECT_EQ(Get("/a", "instances"), "3");
  EXPECT_EQ(Get("/a", "healthChecks"), checks);
  ASSERT_EQ(PutApp("/a", "{'mem':1}"), "ok");
  EXPECT_TRUE(Restarted("/a"));
}

TEST_F(AppRequests, AnAppStaysScalableWhenItsFeatureIsDisabled) {
  rules.features = {"gpu_resources"};
  ASSERT_EQ(PostApp("{'id':'a','cmd':'true','gpus':1}"), "ok");
  rules = {};
  rules.mesos_role = "other";
  EXPECT_EQ(PutApp("/a", "{'instances':0}"), "ok");
  EXPECT_EQ(PutApp("/a", "{'mem':1}"), "/gpus");
}

TEST_F(AppRequests, DeprecatedPortFieldsCanBeSentTwice) {
  for (const auto& [id, fields] :
       {std::pair("/a",
                  "'ipAddress':{'networkName':'n','discovery':{'ports':[{'"
                  "number':80,'name':'http'}]}}"),
        {"/b",
         "'container':{'docker':{'image':'i','network':'BRIDGE','portMappings':"
         "[{'containerPort':80}]}}"},
        {"/c", "'ports':[0]"}}) {
    const std::string body = absl::StrCat("{'cmd':'true',", fields, "}");
    ASSERT_EQ(PutApp(id, body), "ok");
    ASSERT_EQ(PutApp(id, body), "ok");
    EXPECT_TRUE(last_change().specs.empty()) << id;
  }
}

TEST_F(AppRequests, SendingTheSameDefinitionChangesNothing) {
  const std::string body = "{'id':'a','cmd':'true','ports':[0,0]}";
  ASSERT_EQ(PostApp(body), "ok");
  ASSERT_EQ(PutApp("/a", body, UpdateMode::kReplace), "ok");
  EXPECT_TRUE(last_change().specs.empty());
  EXPECT_TRUE(last_change().groups.empty());
}

TEST_F(AppRequests, AResidentAppChangesItsResourcesButKeepsItsVolumes) {
  rules.mesos_role = "db";
  const std::string body =
      "{'id':'a','cmd':'true','ports':[0],'requirePorts':true,"
      "'container':{'type':'MESOS','volumes':[{'containerPath':'data',"
      "'mode':'RW','persistent':{'size':1}}]}}";
  ASSERT_EQ(PostApp(body), "ok");
  ASSERT_EQ(PutApp("/a", body, UpdateMode::kReplace), "ok");
  EXPECT_TRUE(last_change().specs.empty());
  EXPECT_EQ(PutApp("/a", "{'cmd':'false','ports':[0]}"), "ok");
  EXPECT_EQ(PutApp("/a", "{'ports':[31000],'mem':1}"), "ok");
  EXPECT_EQ(PutApp("/a",
                   "{'container':{'type':'MESOS','volumes':[{'containerPath':'"
                   "typo','mode':'RW','persistent':{'size':1}}]}}"),
            "/");
  EXPECT_EQ(
      PutApps("[{'id':'a','container':{'type':'MESOS'}}]", UpdateMode::kMerge),
      "(0)");
}

TEST_F(AppRequests, ModesDifferInAbsentFieldsAndUnknownIds) {
  EXPECT_EQ(PutApp("/a", "{'cmd':'true'}", UpdateMode::kPatch), "NOT_FOUND");
  ASSERT_EQ(PutApp("/a", "{'cmd':'true','mem':1}"), "ok");
  ASSERT_EQ(PutApp("/a", "{'cpus':2}", UpdateMode::kPatch), "ok");
  EXPECT_EQ(Get("/a", "mem"), "1");
  ASSERT_EQ(PutApp("/a", "{'cmd':'true'}", UpdateMode::kReplace), "ok");
  EXPECT_EQ(Get("/a", "mem"), "128");
  EXPECT_EQ(PutApp("/a", "[]"), "/");
}

TEST_F(AppRequests, DeprecatedFieldsReplaceTheirStoredForm) {
  ASSERT_EQ(PostApp("{'id':'a','cmd':'true','uris':['x'],'ports':[1,2]}"),
            "ok");
  EXPECT_EQ(PutApp("/a", "{'uris':['y'],'ports':[3,4]}"), "ok");
  ASSERT_EQ(PutApp("/a",
                   "{'container':{'docker':{'image':'i','network':'BRIDGE',"
                   "'portMappings':[{'servicePort':9}]}}}"),
            "ok");
  EXPECT_EQ(ServicePorts(*catalog().FindSpec("/a")), std::vector<int>{9});
}

TEST_F(AppRequests, AVersionAloneRestoresThatVersion) {
  ASSERT_EQ(PostApp("{'id':'a','cmd':'old'}"), "ok");
  const std::string first = VersionBody();
  ASSERT_EQ(PutApp("/a", "{'cmd':'new'}"), "ok");
  EXPECT_EQ(PutApp("/a", "{'version':'2020-01-01T00:00:00Z'}"), "NOT_FOUND");
  EXPECT_EQ(PutApp("/a", "{'version':'yesterday'}"), "/version");
  EXPECT_EQ(PutApp("/a", "{'version':'x','mem':1}"), "/version");
  ASSERT_EQ(PutApp("/a", first), "ok");
  EXPECT_EQ(Get("/a", "cmd"), "'old'");
  EXPECT_TRUE(Restarted("/a"));
}

TEST_F(AppRequests, AnArrayIsAppliedWholeOrNotAtAll) {
  const UpdateMode mode = UpdateMode::kMerge;
  EXPECT_EQ(PutApps("[{'id':'a','cmd':'true'},{'id':'b'}]", mode), "(1)");
  EXPECT_EQ(PutApps("[{'id':'a','cmd':'aa'},{'id':'/a','cmd':'bb'}]", mode),
            "(1)/id");
  EXPECT_EQ(PutApps("[{'cmd':'true'}]", mode), "(0)/id");
  EXPECT_EQ(Ids(), "");
  EXPECT_EQ(PutApps("[{'id':'a','cmd':'aa'},{'id':'b','cmd':'bb'}]", mode),
            "ok");
  EXPECT_EQ(Ids(), "/a /b");
}

TEST_F(GroupRequests, ResolvesRelativeIdsAndDependencies) {
  ASSERT_EQ(PostGroup("{'id':'x/shop','groups':[{'id':'db','apps':[{'id':'a',"
                      "'cmd':'true'}]},{'id':'web','apps':[{'id':'b',"
                      "'cmd':'true','dependencies':['../db/a','/none']}]}]}"),
            "ok");
  EXPECT_EQ(Ids(), "/x/shop/db/a /x/shop/web/b");
  EXPECT_EQ(GroupIds(), "/ /x /x/shop /x/shop/db /x/shop/web");
  EXPECT_EQ(Get("/x/shop/web/b", "dependencies"), "['/none','/x/shop/db/a']");
  EXPECT_EQ(PostGroup("{'id':'x'}"), "ALREADY_EXISTS");
  EXPECT_EQ(PostGroup("{'id':'x/shop/db/a'}"), "ALREADY_EXISTS");
}

TEST_F(GroupRequests, ResolvesADependencyAgainstTheGroupThatListsIt) {
  ASSERT_EQ(PostGroup("{'id':'a','groups':[{'id':'b','dependencies':['../c'],"
                      "'apps':[{'id':'web','cmd':'true',"
                      "'dependencies':['../c/db','cache']}]}]}"),
            "ok");
  EXPECT_EQ(Get("/a/b/web", "dependencies"), "['/a/b/cache','/a/c/db']");
  EXPECT_EQ(catalog().FindGroup("/a/b")->dependencies,
            std::vector<std::string>{"/a/c"});
}

TEST_F(GroupRequests, ReportsPathsInsideTheTree) {
  EXPECT_EQ(PostGroup("{'id':'g','groups':[{'id':'h','apps':[{'id':'a',"
                      "'cmd':'true','cpus':0}]}]}"),
            "/groups(0)/apps(0)/cpus");
  EXPECT_EQ(PostGroup("{'id':'g','apps':[{'id':'/a','cmd':'true'}]}"),
            "/apps(0)/id");
  EXPECT_EQ(PostGroup("{'id':'g','apps':[{'id':'a','cmd':'true'}],"
                      "'groups':[{'id':'a'}]}"),
            "/groups(0)/id");
  EXPECT_EQ(PostGroup("{'id':'g:1'}"), "/id");
  EXPECT_EQ(PutGroup("/g", "{'id':'/other'}"), "/id");
  EXPECT_EQ(GroupIds(), "/");
}

TEST_F(GroupRequests, AGivenListReplacesTheStoredOne) {
  ASSERT_EQ(PostGroup("{'id':'g','apps':[{'id':'a','cmd':'aa'},{'id':'b',"
                      "'cmd':'bb'}],'groups':[{'id':'h','apps':[{'id':'c',"
                      "'cmd':'cc'}]}]}"),
            "ok");
  ASSERT_EQ(PostApp("{'id':'g-other','cmd':'true'}"), "ok");
  ASSERT_EQ(PutGroup("/g", "{'id':'g','apps':[{'id':'a','cmd':'aa'}]}"), "ok");
  EXPECT_EQ(Ids(), "/g-other /g/a /g/h/c");
  EXPECT_EQ(last_change().specs.size(), 1u);
  ASSERT_EQ(PutGroup("/g", "{'groups':[]}"), "ok");
  EXPECT_EQ(Ids(), "/g-other /g/a");
  ASSERT_EQ(Commit(DeleteGroup(context(), "/g")), "ok");
  EXPECT_EQ(Ids(), "/g-other");
  ASSERT_EQ(Commit(DeleteGroup(context(), "/")), "ok");
  EXPECT_EQ(Ids() + GroupIds(), "/");
}

TEST_F(GroupRequests, ScaleByRoundsUpWithoutRestarting) {
  ASSERT_EQ(PutApps("[{'id':'g/a','cmd':'aa','instances':30},"
                    "{'id':'g/h/b','cmd':'bb'},"
                    "{'id':'g/c','cmd':'cc','instances':0}]",
                    UpdateMode::kMerge),
            "ok");
  EXPECT_EQ(PutGroup("/g", "{'scaleBy':'1.5'}"), "/scaleBy");
  EXPECT_EQ(PutGroup("/g", "{'scaleBy':2,'id':'g'}"), "/scaleBy");
  EXPECT_EQ(PutGroup("/g", "{'scaleBy':1e308}"),
            "/g/a/instances /g/h/b/instances");
  EXPECT_EQ(PutGroup("/none", "{'scaleBy':2}"), "NOT_FOUND");
  ASSERT_EQ(PutGroup("/g", "{'scaleBy':0.1}"), "ok");
  EXPECT_EQ(Get("/g/a", "instances") + Get("/g/h/b", "instances") +
                Get("/g/c", "instances"),
            "310");
  EXPECT_FALSE(Restarted("/g/a"));
}

TEST_F(GroupRequests, AVersionRestoresOnlyThatGroup) {
  ASSERT_EQ(PostGroup("{'id':'g','apps':[{'id':'a','cmd':'old'}]}"), "ok");
  const std::string first = VersionBody();
  ASSERT_EQ(PutApp("/g/a", "{'cmd':'new'}"), "ok");
  ASSERT_EQ(PostApp("{'id':'g/h/b','cmd':'true'}"), "ok");
  ASSERT_EQ(PostApp("{'id':'outside','cmd':'true'}"), "ok");
  EXPECT_EQ(PutGroup("/g/h", first), "NOT_FOUND");
  ASSERT_EQ(PutGroup("/g", first), "ok");
  EXPECT_EQ(Ids(), "/g/a /outside");
  EXPECT_EQ(GroupIds(), "/ /g");
  EXPECT_EQ(Get("/g/a", "cmd"), "'old'");
}

TEST_F(GroupRequests, EnforceRoleSetsTheRoleOfNewMembers) {
  ASSERT_EQ(PostGroup("{'id':'team','enforceRole':true,'apps':[{'id':'a',"
                      "'cmd':'true'}]}"),
            "ok");
  EXPECT_EQ(Get("/team/a", "role"), "'team'");
  EXPECT_EQ(PostApp("{'id':'team/b','cmd':'true','role':'*'}"), "/role");
  EXPECT_EQ(PostGroup("{'id':'team/sub','enforceRole':true}"), "/enforceRole");
}

TEST(LabelSelector, MatchesAllConditions) {
  const auto matches = [](absl::string_view text) {
    return LabelSelector::Parse(text).value().Matches(
        {{"a", "x"}, {"b", "y z"}});
  };
  for (const char* text : {"", "a", "a==x", "a != y", "a in (y, x), b",
                           "a notin(y)", "b==y\\ z"}) {
    EXPECT_TRUE(matches(text)) << text;
  }
  for (const char* text : {"c", "c!=x", "a==y", "a,c", "a notin (x)"}) {
    EXPECT_FALSE(matches(text)) << text;
  }
  for (const char* text : {"a=x", "a,", "a in x", "a in (x", "==x", "a b"}) {
    EXPECT_FALSE(LabelSelector::Parse(text).ok()) << text;
  }
}

}  // namespace
}  // namespace quorate::marathon
