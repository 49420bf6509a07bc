#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/catalog/dependencies.h"
#include "core/definitions/catalog/draft.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/requests/group_edits.h"
#include "core/definitions/testing/test_catalog.h"
#include "gtest/gtest.h"

namespace quorate::marathon {
namespace {

using Levels = std::map<std::string, int>;

class CatalogTest : public testing::Test, protected TestCatalog {
 protected:
  std::string Add(absl::string_view id, absl::string_view fields = "'mem':1") {
    return PostApp(absl::StrCat("{'id':'", id, "','cmd':'true',", fields, "}"));
  }
  std::vector<int> Ports(const std::string& id) const {
    return ServicePorts(*catalog().FindSpec(id));
  }
  Version next() const { return context().version; }
};

TEST_F(CatalogTest, AnIdNamesOneThing) {
  ASSERT_EQ(Add("g/a"), "ok");
  EXPECT_EQ(Add("g"), "/id");
  EXPECT_EQ(Add("g/a/b/c"), "/id");
  ASSERT_EQ(Commit(Remove(catalog(), "/g/a", next())), "ok");
  EXPECT_EQ(GroupIds(), "/ /g");
  EXPECT_EQ(Add("g"), "ok");
  EXPECT_EQ(GroupIds(), "/");
}

TEST_F(CatalogTest, AChangeHoldsOnlyTheAppAndItsAncestors) {
  ASSERT_EQ(Add("g/h/a"), "ok");
  ASSERT_EQ(Add("g/i/b"), "ok");
  ASSERT_EQ(Commit(Restart(catalog(), "/g/h/a", next())), "ok");
  EXPECT_TRUE(last_change().specs.at("/g/h/a").Restarts());
  EXPECT_EQ(last_change().specs.size(), 1u);
  EXPECT_EQ(last_change().groups.size(), 3u);
  EXPECT_EQ(catalog().FindGroup("/g")->version, last_change().version);
  EXPECT_LT(catalog().FindGroup("/g/i")->version, last_change().version);
}

TEST_F(CatalogTest, AssignsTheLowestFreeServicePortAndKeepsEarlierOnes) {
  rules.local_port_max = 10004;
  ASSERT_EQ(Add("a", "'ports':[0]"), "ok");
  ASSERT_EQ(Add("b", "'ports':[0,10001]"), "ok");
  ASSERT_EQ(Add("same-as-b", "'ports':[10001]"), "ok");
  EXPECT_EQ(Ports("/b"), (std::vector{10002, 10001}));
  ASSERT_EQ(Commit(Remove(catalog(), "/a", next())), "ok");
  ASSERT_EQ(Commit(Remove(catalog(), "/same-as-b", next())), "ok");
  ASSERT_EQ(PutApp("/b", "{'ports':[0,0,0]}"), "ok");
  EXPECT_EQ(Ports("/b"), (std::vector{10002, 10001, 10000}));
  EXPECT_EQ(Add("c", "'ports':[0,0]"), "/");
}

TEST(ServicePortIndexTest, SkipsWholeWords) {
  ServicePortIndex index;
  for (int port = 60; port < 200; ++port) index.Add(port);
  index.Add(65535);
  EXPECT_EQ(index.LowestUnused(59), 59);
  EXPECT_EQ(index.LowestUnused(60), 200);
  EXPECT_EQ(index.LowestUnused(65535), ServicePortIndex::kPorts);
}

TEST_F(CatalogTest, RejectsEveryWayToCloseACycle) {
  ASSERT_EQ(Add("x/a", "'dependencies':['/y']"), "ok");
  EXPECT_EQ(Add("y/b", "'dependencies':['/x/a']"), "/dependencies");
  EXPECT_EQ(Add("y/b", "'dependencies':['/y']"), "/dependencies");
  ASSERT_EQ(PutGroup("/y", "{'dependencies':['/x']}"), "ok");
  EXPECT_EQ(Add("y/deep/b"), "/dependencies");
  ASSERT_EQ(PutGroup("/y", "{'dependencies':[]}"), "ok");
  ASSERT_EQ(Add("y/deep/b"), "ok");
  EXPECT_EQ(PutGroup("/y", "{'dependencies':['/x']}"), "/dependencies");
}

TEST_F(CatalogTest, LevelsPassThroughGroupsAndUnchangedApps) {
  ASSERT_EQ(PostGroup("{'id':'web','dependencies':['/cache']}"), "ok");
  ASSERT_EQ(Add("web/a"), "ok");
  ASSERT_EQ(Add("cache", "'dependencies':['/db']"), "ok");
  ASSERT_EQ(Add("db/b"), "ok");
  EXPECT_EQ(
      DependencyLevels(
          catalog(), *Scale(catalog(), {{"/web/a", 2}, {"/db/b", 2}}, next())),
      (Levels{{"/db/b", 0}, {"/web/a", 1}}));
  EXPECT_EQ(DependencyLevels(catalog(), *DeleteGroup(context(), "/")),
            (Levels{{"/db/b", 0}, {"/cache", 1}, {"/web/a", 2}}));
}

TEST_F(CatalogTest, HandlesALongChainOfDependencies) {
  constexpr int kApps = 20000;
  Draft draft(catalog(), next());
  for (int i = 0; i < kApps; ++i) {
    RunSpec spec;
    spec.id = absl::StrCat("/a", i);
    spec.dependencies = {absl::StrCat("/a", i + 1)};
    ASSERT_TRUE(draft.Put(std::move(spec)).ok());
  }
  const absl::StatusOr<Change> change = std::move(draft).Finish();
  ASSERT_TRUE(change.ok());
  EXPECT_EQ(DependencyLevels(catalog(), *change).at("/a0"), kApps - 1);
}

TEST_F(CatalogTest, RevertKeepsOldInstancesUpToDate) {
  ASSERT_EQ(Add("g/a"), "ok");
  ASSERT_EQ(Add("g/gone"), "ok");
  const RunSpecPtr old = catalog().FindSpec("/g/a");
  ASSERT_EQ(PutGroup("/g",
                     "{'apps':[{'id':'a','cmd':'new'}],'groups':["
                     "{'id':'h','apps':[{'id':'b','cmd':'true'}]}]}"),
            "ok");
  const Change done = last_change();
  ASSERT_EQ(PutGroup("/g", "{'dependencies':['/later']}"), "ok");
  ASSERT_EQ(Commit(Revert(catalog(), done, next())), "ok");
  EXPECT_EQ(Ids(), "/g/a /g/gone");
  EXPECT_EQ(GroupIds(), "/ /g");
  EXPECT_EQ(catalog().FindGroup("/g")->dependencies.size(), 1u);
  const RunSpecPtr restored = catalog().FindSpec("/g/a");
  EXPECT_FALSE(ConfigDiffers(*restored, *old));
  EXPECT_EQ(restored->config, old->config);
  EXPECT_EQ(restored->version, last_change().version);
}

TEST_F(CatalogTest, RevertFailsIfTheIdHasBeenTaken) {
  ASSERT_EQ(Add("a"), "ok");
  ASSERT_EQ(Commit(Remove(catalog(), "/a", next())), "ok");
  const Change done = last_change();
  ASSERT_EQ(Add("a/b"), "ok");
  EXPECT_EQ(Commit(Revert(catalog(), done, next())), "/id");
}

}  // namespace
}  // namespace quorate::marathon
