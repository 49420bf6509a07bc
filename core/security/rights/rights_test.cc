#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/security/rights/caller.h"
#include "core/security/rights/rules.h"

namespace quorate::rights {
namespace {

// Single quotes stand for double quotes.
absl::StatusOr<Rules> ParseRules(absl::string_view text) {
  return Rules::Parse(absl::StrReplaceAll(text, {{"'", "\""}}));
}

Caller As(std::optional<std::string> principal) {
  return Caller(std::make_shared<const Rules>(ParseRules(R"({
    'administer': ['admin'], 'read': ['auditor'], 'monitor': ['lb', 'admin'],
    'teams': {
      'shop': {'groups': ['/prod/shop'], 'jobs': ['shop-'],
               'read': ['bob'], 'deploy': ['alice'], 'users': ['shop'],
               'host_paths': ['/srv/shop'], 'secrets': ['shop'],
               'host_names': ['shop.test', '*.shop.test'],
               'docker_parameters': ['ulimit', 'cap-add=NET_ADMIN'],
               'privileges': ['docker']},
      'pay': {'groups': ['/prod/shop-pay'], 'administer': ['bob'],
              'users': ['root']}}})")
                                                  .value()),
                std::move(principal));
}

TEST(NetworkBounds, ATeamJoinsItsOwnNetworksAndTheListedOnes) {
  Bounds bounds;
  bounds.AllowNetworksOf("/shop");
  const auto allows = [&](const char* network) {
    Demands demands;
    demands.Add(Resource::kNetwork, network);
    return bounds.Refused(demands).empty();
  };
  for (const char* each : {"/shop", "/shop/back", "host", "calico"})
    EXPECT_TRUE(allows(each)) << each;
  for (const char* each : {"/shopping", "/edge"})
    EXPECT_FALSE(allows(each)) << each;
  EXPECT_FALSE(bounds.Allow(Resource::kNetwork, "/").ok());
  ASSERT_TRUE(bounds.Allow(Resource::kNetwork, "/edge").ok());
  for (const char* each : {"/shop", "/edge"}) EXPECT_TRUE(allows(each)) << each;
  for (const char* each : {"host", "calico"})
    EXPECT_FALSE(allows(each)) << each;

  ASSERT_TRUE(bounds.Allow(Resource::kDockerParameter, "net").ok());
  Demands parameter;
  parameter.AddDockerParameter("net", "/pay");
  EXPECT_EQ(bounds.Refused(parameter).size(), 1);
}

TEST(RightsTest, ARightEndsAtTheTeamsGroupsAndPrefixes) {
  const Caller alice = As("alice");
  for (const char* id : {"/prod/shop", "/prod/shop/a/b", "shop-report"}) {
    EXPECT_TRUE(alice.May(Right::kDeploy, id)) << id;
    EXPECT_FALSE(alice.May(Right::kAdminister, id)) << id;
  }
  for (const char* id :
       {"/", "/prod", "/prod/shop-pay", "/prod/shop2", "/shop-a", "shop", ""}) {
    EXPECT_FALSE(alice.May(Right::kMonitor, id)) << id;
  }
  EXPECT_TRUE(alice.Check(kReadBelow, "/prod").ok());
  EXPECT_FALSE(alice.Check(kReadBelow, "/pro").ok());
  EXPECT_FALSE(alice.Check(kReadId, "/prod").ok());
  EXPECT_FALSE(alice.Check(kMonitorAll).ok());
}

TEST(RightsTest, EachPrincipalHasItsHighestRight) {
  EXPECT_TRUE(As("admin").Check(kAdministerAll).ok());
  EXPECT_TRUE(As("auditor").Check(kReadId, "/any").ok());
  EXPECT_FALSE(As("auditor").Check(kDeploySome).ok());
  EXPECT_TRUE(As("lb").Check(kMonitorAll).ok());
  EXPECT_FALSE(As("lb").Check(kReadSome).ok());
  EXPECT_TRUE(As("bob").May(Right::kRead, "/prod/shop"));
  EXPECT_FALSE(As("bob").May(Right::kDeploy, "/prod/shop"));
  for (const Caller& stranger : {As("eve"), As(std::nullopt)}) {
    EXPECT_FALSE(stranger.Check(kMonitorSome).ok());
    EXPECT_TRUE(stranger.Check(kAnyone).ok());
  }
  EXPECT_TRUE(Caller(nullptr, "eve").Check(kAdministerAll).ok());
}

TEST(RightsTest, BoundsAllowWhatTheyListAndNothingThatResemblesIt) {
  using enum Resource;
  const struct {
    Resource resource;
    const char* value;
    bool allowed;
  } kCases[] = {{kUser, "shop", true},
                {kUser, "root", false},
                {kRole, "*", false},
                {kHostPath, "/srv/shop", true},
                {kHostPath, "/srv/shop/link", false},
                {kSecret, "/shop/db", true},
                {kSecret, "shop2/db", false},
                {kSecret, "shop/../pay/db", false},
                {kHostName, "a.b.shop.test", true},
                {kHostName, "myshop.test", false},
                {kDockerParameter, "ulimit=nofile=1:2", true},
                {kDockerParameter, "cap-add=NET_ADMIN", true},
                {kDockerParameter, "cap-add=ALL", false},
                {kPrivilege, "privileged", false}};
  for (const auto& [resource, value, allowed] : kCases) {
    Demands demands;
    demands.Add(resource, value);
    EXPECT_EQ(As("alice").CheckBounds("shop-a", demands).ok(), allowed)
        << value;
    EXPECT_TRUE(As("admin").CheckBounds("shop-a", demands).ok());
  }
}

TEST(RightsTest, TheBoundsAreThoseOfTheOwningTeam) {
  Demands root;
  root.Add(Resource::kUser, "root");
  EXPECT_TRUE(As("bob").CheckBounds("/prod/shop-pay/a", root).ok());
  EXPECT_FALSE(As("bob").CheckBounds("/prod/shop/a", {}).ok());
  EXPECT_EQ(As("alice").CheckBounds("/prod/shop/a", root).message(),
            "Not authorized: '/prod/shop/a' needs 'root' in \"users\" of the "
            "team shop; change the definition, or ask for that in --rights");
}

TEST(RightsTest, AMistakeIsRefusedWithItsPlace) {
  const std::pair<const char*, const char*> kCases[] = {
      {"{}", "no principal has any right"},
      {"{'administrer': []}", "did you mean \"administer\""},
      {"{'deploy': ['a']}", "unknown key"},
      {"{'read': ['a'], 'read': ['b']}", "appears twice"},
      {"{'read': [1]}", "read: expected a list"},
      {"{'read': ['*']}", "no wildcard"},
      {"{'read': ['a ']}", "has a blank"},
      {"{'teams': []}", "teams: expected an object"},
      {"{'teams': {'a': {'user': []}}}", "teams.a: unknown key"},
      {"{'teams': {'a': {'groups': ['shop']}}}", "teams.a.groups: 'shop'"},
      {"{'teams': {'a': {'groups': ['/']}}}", "below the root"},
      {"{'teams': {'a': {'groups': ['/a/']}}}", "below the root"},
      {"{'teams': {'a': {'jobs': ['a*']}}}", "teams.a.jobs"},
      {"{'teams': {'a': {'jobs': ['']}}}", "non-empty"},
      {"{'teams': {'a': {'host_paths': ['/a/../b']}}}", "absolute path"},
      {"{'teams': {'a': {'host_names': ['*']}}}", "host name"},
      {"{'teams': {'a': {'privileges': ['root']}}}", "one of docker, "},
      {"{'teams': {'a': {'privileges': ['containers'], 'users': ['a']}}}",
       "amount to root on the hosts"},
      {"{'teams': {'a': {'groups': ['/a', '/a-b']}, 'b': {'groups': '/a/b'}}}",
       "'/a' of the team a includes '/a/b' of the team b"},
      {"{'teams': {'a': {'jobs': ['shop']}, 'b': {'jobs': ['shopping-']}}}",
       "includes 'shopping-'"}};
  for (const auto& [text, expected] : kCases) {
    const std::string message(ParseRules(text).status().message());
    EXPECT_NE(message.find(expected), message.npos) << text << ": " << message;
  }
}

TEST(RightsTest, UsersThatDoNotSeparateTeamsAreWarnedOf) {
  const auto warnings = ParseRules(R"({'read': ['x'], 'teams': {
      'a': {'users': ['a', 'nobody']}, 'b': {'users': ['nobody', 'root']}}})")
                            ->Warnings();
  ASSERT_EQ(warnings.size(), 2u);
  EXPECT_TRUE(warnings[0].starts_with("the teams a and b share the user"));
  EXPECT_TRUE(warnings[1].starts_with("the team b may run tasks as root"));
}

TEST(SharesTest, GreedyTeamsLeaveEachOtherAPartAndTheBridgeAQuarter) {
  const auto rules = std::make_shared<const Rules>(
      Rules::Parse(R"({"monitor": ["bridge"], "administer": ["admin"],
          "read": ["auditor"], "teams": {"shop": {"read": ["sam", "sue"]},
          "pay": {"read": ["bob"]}}})")
          .value());
  std::map<budget::Party, size_t> held;
  size_t total = 0;
  const auto take_all = [&](const std::string& principal) {
    const budget::Party party = Caller(rules, principal).party();
    const size_t before = total;
    for (size_t& own = held[party]; party.MayTake(120, {own, total}); ++own) {
      ++total;
    }
    return total - before;
  };
  EXPECT_EQ(take_all("sam"), 60);
  EXPECT_EQ(take_all("sue"), 0);
  EXPECT_EQ(take_all("auditor"), 10);
  EXPECT_EQ(take_all("bob"), 10);
  EXPECT_EQ(take_all("bridge"), 40);
  EXPECT_EQ(take_all("admin"), 10);
  EXPECT_EQ(Caller().party().Share(120, {}), 120);
}

}  // namespace
}  // namespace quorate::rights
